// Package controlplane has the configuration of an address for the API server, and watches the API server
// of the node.
//
// The configuration is one file, the same on every control-plane node, and needs no API server
// (docs/adr/0091-address-of-the-api-server.md).
package controlplane

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/config"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// File is where the configuration is on each control-plane node.
const File = "/etc/fairlead/control-plane.yaml"

// Defaults of ports.
const (
	DefaultPort       = 6443
	DefaultGossipPort = 7947 // the speakers of the cluster use 7946
)

// Config describes the address. The JSON names are those in the file.
type Config struct {
	// Addresses lead to the API server. They and Nodes are of one IP family.
	Addresses []string `json:"addresses"`
	// Nodes are the addresses of all control-plane nodes.
	Nodes []string `json:"nodes"`
	// GossipKey has 32 random bytes in base64, which encrypt what the nodes tell each other.
	GossipKey string `json:"gossipKey"`

	Port       int      `json:"port,omitempty"`       // of the API servers; 6443 by default
	GossipPort int      `json:"gossipPort,omitempty"` // UDP and TCP; 7947 by default
	Interfaces []string `json:"interfaces,omitempty"` // as in an L2Advertisement
	BGPPeers   []Peer   `json:"bgpPeers,omitempty"`   // the address is announced to them, and not by layer 2

	// HealthCheckToken is a bearer token for /readyz of API servers that refuse anonymous requests. Its
	// account needs no permissions.
	HealthCheckToken string `json:"healthCheckToken,omitempty"`
}

// Peer is a router. The fields are those of a BGPPeer, and what a BGPPeer refers to.
type Peer struct {
	v1alpha1.BGPPeerSpec `json:",inline"`

	Password string                   `json:"password,omitempty"` // in place of passwordSecret
	BFD      *v1alpha1.BFDProfileSpec `json:"bfd,omitempty"`      // in place of bfdProfile
}

// Read reads the configuration from a file.
func Read(path string) (*Config, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err // it names the file
	}
	c, err := Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return c, nil
}

// Parse parses the configuration, and sets defaults. The error names the field and the fix.
func Parse(text []byte) (*Config, error) {
	var c Config
	if err := yaml.UnmarshalStrict(text, &c); err != nil {
		return nil, err
	}
	c.Port, c.GossipPort = cmp.Or(c.Port, DefaultPort), cmp.Or(c.GossipPort, DefaultGossipPort)
	if err := c.check(); err != nil {
		return nil, err
	}
	return &c, nil
}

func (c *Config) check() error {
	addresses, err := parseAll("addresses", c.Addresses)
	if err != nil {
		return err
	}
	nodes, err := parseAll("nodes", c.Nodes)
	if err != nil {
		return err
	}
	for _, a := range append(addresses, nodes...) {
		if lb.FamilyOf(a) != lb.FamilyOf(nodes[0]) {
			return fmt.Errorf("nodes, addresses: %s and %s are of different IP families; write addresses of one family", nodes[0], a)
		}
	}
	for _, a := range addresses {
		if slices.Contains(nodes, a) {
			return fmt.Errorf("addresses: %s is the address of a node; choose one that no host has", a)
		}
	}
	if len(c.Key()) != keySize {
		return errors.New("gossipKey: it is not 32 bytes in base64; write the output of: head -c 32 /dev/urandom | base64 (the same on all nodes)")
	}
	if strings.ContainsFunc(c.HealthCheckToken, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return errors.New("healthCheckToken: it has a line break, a space or another character that no token has; write the token alone")
	}
	for name, port := range map[string]int{"port": c.Port, "gossipPort": c.GossipPort} {
		if port < 1 || port > 65535 {
			return fmt.Errorf("%s: %d is not a port; write 1 to 65535", name, port)
		}
	}
	for i, p := range c.BGPPeers {
		if err := p.check(); err != nil {
			return fmt.Errorf("bgpPeers[%d].%w", i, err)
		}
	}
	return nil
}

func parseAll(field string, texts []string) ([]netip.Addr, error) {
	if len(texts) == 0 {
		return nil, fmt.Errorf("%s: there is none; write at least one address", field)
	}
	out := make([]netip.Addr, len(texts))
	for i, text := range texts {
		a, err := config.Address(text)
		if err != nil {
			return nil, fmt.Errorf("%s[%d]: %w", field, i, err)
		}
		if slices.Contains(out[:i], a) {
			return nil, fmt.Errorf("%s[%d]: %s is there twice; remove one", field, i, a)
		}
		out[i] = a
	}
	return out, nil
}

// check returns what the API server would refuse in a BGPPeer, as far as a session cannot start with it.
func (p *Peer) check() error {
	switch {
	case p.MyASN == 0:
		return errors.New("myASN: it is missing; write the AS number of the nodes")
	case (p.PeerASN == 0) == (p.DynamicASN == ""):
		return errors.New("peerASN: set either peerASN or dynamicASN")
	case len(p.NodeOverrides) > 0:
		return errors.New("nodeOverrides: each node has its own file; write the node's values into myASN, routerID and sourceAddress there")
	case p.DefaultGateway != "":
		return errors.New("defaultGateway: it is not supported for the API server's address; write peerAddress or interface")
	case p.ListenRange != "":
		return errors.New("listenRange: it is not supported for the API server's address; write peerAddress or interface")
	case p.RestartTime != nil && (p.RestartTime.Duration < time.Second || p.RestartTime.Duration > 4095*time.Second):
		return errors.New("restartTime: it is out of range; write 1s to 4095s")
	case (p.PeerAddress == "") == (p.Interface == ""):
		return errors.New("peerAddress: set either peerAddress or interface")
	case p.TCPAO != nil && (p.Password == "" || p.VRF != ""):
		return errors.New("tcpAO: it needs a key, and a router in the main routing table; write password, and leave vrf out")
	case p.PasswordSecret != nil:
		return errors.New("passwordSecret: no Secret can be read without the API server; write the password into password")
	case p.BFD != nil && p.BFD.Authentication != nil:
		return errors.New("bfd.authentication: no Secret can be read without the API server; leave it out")
	case p.BFDProfile != "":
		return errors.New("bfdProfile: no BFDProfile can be read without the API server; write its fields into bfd")
	}
	_, err := kube.BGPPeer(&v1alpha1.BGPPeer{Spec: p.BGPPeerSpec})
	return err
}

// Self returns the one of Nodes that is an address of this machine.
func (c *Config) Self(isLocal func(netip.Addr) bool) (netip.Addr, error) {
	for _, text := range c.Nodes {
		if a, err := config.Address(text); err == nil && isLocal(a) {
			return a, nil
		}
	}
	return netip.Addr{}, fmt.Errorf("nodes: this machine has none of the addresses %v; add its own, in the file of each node", c.Nodes)
}

// keySize is the length of the gossip key, for AES-256.
const keySize = 32

// Key returns the gossip key; nil if it is not base64.
func (c *Config) Key() []byte {
	key, err := base64.StdEncoding.DecodeString(c.GossipKey)
	if err != nil {
		return nil
	}
	return key
}

// With returns the configuration with further nodes.
func (c *Config) With(nodes []string) *Config {
	out := *c
	for _, n := range nodes {
		if !slices.Contains(out.Nodes, n) {
			out.Nodes = append(slices.Clip(out.Nodes), n)
		}
	}
	return &out
}

// CanBecome reports whether a speaker can continue with the next configuration: only nodes and the key
// differ.
func (c *Config) CanBecome(next *Config) bool {
	same := *next
	same.Nodes, same.GossipKey = c.Nodes, c.GossipKey
	return reflect.DeepEqual(&same, c)
}

// Endpoint returns the gossip endpoint of a node.
func (c *Config) Endpoint(node netip.Addr) netip.AddrPort {
	return netip.AddrPortFrom(node, uint16(c.GossipPort)) //nolint:gosec // check has limited it
}

package config

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

var dnsLabel = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`)

// MDNSName parses "grafana" or "grafana.local", and returns the former. Many resolvers do not look up
// names with more labels by mDNS.
func MDNSName(s string) (string, error) {
	name := strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(s), "."), ".local")
	if !dnsLabel.MatchString(name) {
		return "", fmt.Errorf(`%s is not a host name; write up to 63 letters, digits and "-", like "grafana"`, lb.Quote(s))
	}
	return name, nil
}

package lab

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Guest is a command that runs on another kernel than this machine's: User Mode Linux, which is an
// ordinary process. It has what many machines lack: IPVS, VRFs, VLANs, bonds, netem.
type Guest struct {
	Command []string
	Dir     string    // in which the command runs
	Env     []string  // in addition to PATH, HOME and TMPDIR
	Output  io.Writer // gets what the kernel and the command write
}

//go:embed guest.sh
var guestScript string

const (
	// guestMemory is in bytes. The machine's is used as far as the guest uses it.
	guestMemory = 4 << 30

	// guestLink is the guest's interface, which is plugged into the switch of the lab outside.
	guestLink = "vec0"

	// onOneProcessor runs its arguments on the last processor that it may use. Each system call in the guest
	// switches between two processes of this machine, which takes half as long again across processors.
	onOneProcessor = `taskset -c "$(sed -n 's/^Cpus_allowed_list:.*[^0-9]//p' /proc/self/status)" "$@"; exit $?`
)

// RunGuest boots the guest and returns when its command has ended. The lab has a control plane only;
// one that the command starts has the nodes, and uses that control plane, which would be slow in the
// guest. The guest reads the files of this machine, and writes to memory only.
func (l *Lab) RunGuest(ctx context.Context, g Guest) error {
	const port = "guest" // of the switch
	first, statusFile := filepath.Join(l.Dir, "guest"), filepath.Join(l.Dir, "guest-status")
	if err := os.WriteFile(first, []byte(g.script(l.Dir)), 0o700); err != nil {
		return err
	}
	if err := ipBatch(ctx, l.sw.NS, []string{"tuntap add " + port + " mode tap", "link set " + port + " master br0 up"}); err != nil {
		return err
	}
	// The guest's processes are processes of this machine, and would run on without their kernel. Here
	// they end with the first process of a namespace, the shell. The kernel cannot be that one: it would
	// survive a panic, as abort() does not end the first process.
	p, err := l.sw.start("kernel", l.sw.asFirst, "sh", "-c", onOneProcessor, "fairlead-lab-guest",
		"env", "TMPDIR="+memoryFolder(), "linux.uml", fmt.Sprintf("mem=%d", guestMemory),
		"root=/dev/root", "rootfstype=hostfs", "ro", "init="+first, "con=null", "con0=null,fd:1", "loglevel=3", "uml_dir="+l.Dir,
		guestLink+":transport=tap,ifname="+port)
	if err != nil {
		return err
	}
	if err := p.follow(ctx, g.Output); err != nil {
		return errors.Join(err, p.Kill())
	}
	status, err := os.ReadFile(statusFile)
	if err != nil {
		return fmt.Errorf("the guest's kernel ended before its command: %w", errors.Join(err, p.exit))
	}
	if s := strings.TrimSpace(string(status)); s != "0" {
		return fmt.Errorf("%s ended with status %s", filepath.Base(g.Command[0]), s)
	}
	return nil
}

// script is the guest's first program. The guest has the folder of this lab at another path.
func (g Guest) script(labDir string) string {
	var b strings.Builder
	b.WriteString("#!/bin/sh\n")
	env := append([]string{
		"PATH=/run/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/run/home", "TMPDIR=/run/tmp",
		controlPlaneEnv + "=/run/host",
	}, g.Env...)
	for _, v := range env {
		fmt.Fprintf(&b, "export %s\n", quote(v))
	}
	fmt.Fprintf(&b, "host=%s dir=%s\nset -- %s\n", quote(labDir), quote(g.Dir), commandLine(g.Command))
	return b.String() + guestScript
}

// commandLine returns the words for a shell.
func commandLine(argv []string) string {
	words := make([]string, len(argv))
	for i, word := range argv {
		words[i] = quote(word)
	}
	return strings.Join(words, " ")
}

// quote returns a word for a shell.
func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

// follow copies what the process writes, until it ends.
func (p *Process) follow(ctx context.Context, to io.Writer) error {
	log, err := os.Open(p.log)
	if err != nil {
		return err
	}
	defer log.Close()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for ended := false; ; {
		if _, err := io.Copy(to, log); err != nil || ended {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-p.done:
			ended = true
		case <-tick.C:
		}
	}
}

// controlPlaneEnv names the folder of the lab outside, in a guest.
const controlPlaneEnv = "FAIRLEAD_LAB_CONTROL_PLANE"

func controlPlaneOutside() string { return os.Getenv(controlPlaneEnv) }

// InGuest reports whether this process runs in a Guest.
func InGuest() bool { return controlPlaneOutside() != "" }

// StepClock steps the clock of a Guest, which all its hosts share. It refuses to step that of a machine.
func StepClock(by time.Duration) error {
	if cpu, _ := os.ReadFile("/proc/cpuinfo"); !bytes.Contains(cpu, []byte("User Mode Linux")) {
		return errors.New("lab: only the clock of a guest may be stepped")
	}
	_, err := run(context.Background(), "date", "--set", fmt.Sprintf("%+d seconds", int(by.Seconds())))
	return err
}

// joinOutside connects the switch with that of the lab outside, and takes over its users.
func (l *Lab) joinOutside(ctx context.Context) error {
	if _, err := run(ctx, "ip", "link", "set", guestLink, "netns", l.sw.NS); err != nil {
		return err
	}
	if err := ipBatch(ctx, l.sw.NS, []string{"link set " + guestLink + " master br0 up"}); err != nil {
		return err
	}
	for _, u := range users {
		name := filepath.Base(l.Kubeconfig(u.name))
		b, err := os.ReadFile(filepath.Join(controlPlaneOutside(), name))
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(l.Dir, name), b, 0o600); err != nil {
			return err
		}
	}
	return nil
}

package machines

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netns"
)

// Port returns the name of the interface in the lab's Network at the other end of a cable.
func (m *Machine) Port(segment Segment) string { return fmt.Sprintf("port%d-%d", m.number, segment) }

// Address returns the machine's address on a segment.
func (m *Machine) Address(segment Segment) string { return m.spec.Addresses[segment] }

// HasAddress reports whether the machine runs, is not paused, and has the IPv4 address. It starts no process.
func (m *Machine) HasAddress(address string) bool {
	routes, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/fib_trie", m.pid.Load())) // Without power, there is no such file.
	return !m.paused.Load() && strings.Contains(string(routes), "-- "+address+"\n")
}

// Dial connects from the machine's own network stack, so it works without a cable. The limit applies to the whole conversation.
func (m *Machine) Dial(address string, limit time.Duration) (net.Conn, error) {
	if m.paused.Load() {
		return nil, os.ErrDeadlineExceeded
	}
	ns, err := netns.GetFromPid(int(m.pid.Load()))
	if err != nil {
		return nil, err
	}
	defer func() { _ = ns.Close() }()
	return (&Network{ns: ns}).Dial(address, "", limit)
}

// segments returns the segments to which the machine has a cable.
func (m *Machine) segments() []Segment { return slices.Sorted(maps.Keys(m.spec.Addresses)) }

// addInterface creates and configures an interface of a running machine. The caller holds m.power.
func (m *Machine) addInterface(segment Segment) error {
	port, pid := m.Port(segment), m.pid.Load()
	script := fmt.Sprintf("ip link add %s type veth peer name eth%d address 02:00:00:00:0%[2]d:0%d netns %d\n", port, segment, m.number, pid)
	script += fmt.Sprintf("ip link set %s master br%d\n", port, segment)
	if m.spec.Manager == NoManager {
		inside := fmt.Sprintf("ip addr add %s/24 brd + dev eth%d; ip link set eth%[2]d up", m.Address(segment), segment)
		if segment == ClientNet && m.spec.Gateway != "" {
			inside += "; ip route add default via " + m.spec.Gateway
		}
		script += fmt.Sprintf("nsenter -t %d -n sh -ec '%s'", pid, inside)
	}
	if err := m.lab.Shell(script); err != nil {
		return err
	}
	return m.setPort(segment, !m.pulled[segment])
}

// RecreateInterface does what reloading a driver or restarting a network manager does.
func (m *Machine) RecreateInterface(segment Segment) error {
	m.power.Lock()
	defer m.power.Unlock()
	if !m.On() {
		return nil
	}
	if err := m.lab.Shell("ip link del " + m.Port(segment)); err != nil {
		return err
	}
	return m.addInterface(segment)
}

// PullCable pulls a cable or plugs it in. A pulled cable stays so when the machine reboots.
func (m *Machine) PullCable(segment Segment, pulled bool) error {
	if m.Address(segment) == "" {
		return fmt.Errorf("%s has no eth%d", m.Name(), segment)
	}
	m.power.Lock()
	defer m.power.Unlock()
	m.pulled[segment] = pulled
	if !m.On() {
		return nil
	}
	return m.setPort(segment, !pulled)
}

func (m *Machine) removeCables() error {
	var ports string
	for _, segment := range m.segments() {
		ports += " " + m.Port(segment)
	}
	err := m.lab.Shell("for p in" + ports + "; do ip link set $p down; done; for p in" + ports + "; do ip link del $p; done")
	if m.spec.Manager != NoManager {
		err = errors.Join(err, m.setPort(ReplicationNet, false))
	}
	return err
}

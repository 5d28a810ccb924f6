package sandbox

import (
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const initUnit = "init.scope"

// listeners uses ss, because the tables in /proc/net show neither IPV6_V6ONLY nor the interface of a socket.
func listeners(ctx context.Context) ([]Claim, error) {
	program, err := exec.LookPath("ss")
	if err != nil {
		program = "/usr/sbin/ss" // The PATH of cron lacks this directory.
	}
	text, err := exec.CommandContext(ctx, program, "-Hlnptux").Output()
	if err != nil {
		return nil, fmt.Errorf("ss of iproute2 is needed: %w", err)
	}
	claims := parseListeners(string(text))
	for i := range claims {
		c := &claims[i]
		if c.Holder = holderOf(c.Holder.PID); c.Holder.Unit == initUnit && c.Kind != unixSocket {
			c.Holder.Unit = socketUnit(ctx, parseBinding(c.Name))
		}
	}
	return claims, nil
}

// socketUnit returns the unit for which systemd listens on a port.
func socketUnit(ctx context.Context, b binding) string {
	text, _ := exec.CommandContext(ctx, "systemctl", "list-sockets", "--no-legend", "--full").Output()
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) >= 2 && b.overlaps(parseBinding(f[0])) {
			return f[1]
		}
	}
	return initUnit
}

var (
	portLine   = regexp.MustCompile(`^(tcp|udp) +\S+ +\d+ +\d+ +(\S+:\d+) `)
	socketLine = regexp.MustCompile(`^u_\w+ +\S+ +\d+ +\d+ +([/@].*?) +-?\d+ +\* `)
	userPID    = regexp.MustCompile(`",pid=(\d+),`)
)

// parseListeners reads the output of ss. Of the processes that share a socket, it takes the one with the lowest PID.
func parseListeners(text string) (claims []Claim) {
	for line := range strings.Lines(text) {
		var c Claim
		if m := portLine.FindStringSubmatch(line); m != nil {
			c = Claim{Kind: map[string]claimKind{"tcp": tcpPort, "udp": udpPort}[m[1]], Name: m[2]}
		} else if m := socketLine.FindStringSubmatch(line); m != nil {
			c = Claim{Kind: unixSocket, Name: m[1]}
		} else {
			continue
		}
		for _, m := range userPID.FindAllStringSubmatch(line, -1) {
			if pid, _ := strconv.Atoi(m[1]); c.Holder.PID == 0 || pid < c.Holder.PID {
				c.Holder.PID = pid
			}
		}
		claims = append(claims, c)
	}
	return claims
}

// binding is the local end of a TCP or UDP socket.
type binding struct {
	ip           netip.Addr // It is the zero value for all addresses of both families, which ss shows as "*".
	device, port string
}

func parseBinding(text string) (b binding) {
	if i := strings.LastIndexByte(text, ':'); i >= 0 {
		address, device, _ := strings.Cut(strings.NewReplacer("[", "", "]", "").Replace(text[:i]), "%")
		ip, _ := netip.ParseAddr(address)
		b = binding{ip.Unmap(), device, text[i+1:]}
	}
	return b
}

// sharedPorts are those of SSDP, WS-Discovery and mDNS, on which several programs receive the same multicasts.
var sharedPorts = []string{"1900", "3702", "5353"}

func (b binding) isMulticast() bool {
	return b.ip.IsMulticast() || slices.Contains(sharedPorts, b.port)
}

// overlaps ignores SO_REUSEPORT and SO_REUSEADDR: two programs that share a port take each other's requests.
func (b binding) overlaps(o binding) bool {
	switch {
	case b.port != o.port, b.device != "" && o.device != "" && b.device != o.device:
		return false
	case !b.ip.IsValid(), !o.ip.IsValid():
		return true
	}
	return b.ip.Is4() == o.ip.Is4() && (b.ip == o.ip || b.ip.IsUnspecified() || o.ip.IsUnspecified())
}

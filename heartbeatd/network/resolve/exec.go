package resolve

import (
	"net/netip"
	"os"
	"slices"
	"strings"
)

// envName holds one line for each name: network, host and addresses, separated by spaces.
// The daemon does not pass variables that begin with HEARTBEATD_ to scripts.
const envName = "HEARTBEATD_RESOLVED"

// maxEncoded stays below the kernel's limit for one variable (128 KiB), beyond which exec
// fails. Names that do not fit are looked up again after the exec.
const maxEncoded = 96 << 10

// KeepAcrossExec loads what this process had resolved before it executed itself again. From
// then on it keeps the environment up to date, so that any exec with os.Environ passes the cache on.
func (c *Cache) KeepAcrossExec() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.decode(os.Getenv(envName))
	c.changed = func(encoded string) { _ = os.Setenv(envName, encoded) } // fails only for a NUL, which encode omits
	c.publish()
}

func (c *Cache) publish() {
	if c.changed != nil {
		c.changed(c.encode())
	}
}

// encode includes names without addresses: the next incarnation must not wait for those either.
func (c *Cache) encode() string {
	var lines []string
	size := 0
	for n, e := range c.entries {
		words := []string{n.network, n.host}
		for _, a := range e.addrs {
			words = append(words, a.String())
		}
		line := strings.Join(words, " ")
		if strings.ContainsAny(line, "\x00\n") || size+len(line) >= maxEncoded {
			continue
		}
		size += len(line) + 1
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// decode adds the names that the cache does not have yet. It skips what it cannot read.
func (c *Cache) decode(encoded string) {
	for line := range strings.Lines(encoded) {
		words := strings.Fields(line)
		if len(words) < 2 {
			continue
		}
		n := name{words[0], words[1]}
		if c.entries[n] != nil {
			continue
		}
		e := &entry{err: noAnswer(n.host)}
		for _, w := range words[2:] {
			if a, err := netip.ParseAddr(w); err == nil && inFamily(n.network, a) && len(e.addrs) < maxAddresses {
				e.addrs = append(e.addrs, a)
			}
		}
		c.entries[n] = e
	}
}

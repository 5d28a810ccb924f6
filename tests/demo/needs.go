//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"example.org/classicha.git/tests/lab"
)

// need is a program of the distribution that the demo uses.
type need struct{ file, pkg, why string }

var needs = []need{
	{"/usr/sbin/apache2", "apache2", "the web server"},
	{"/etc/init.d/apache2", "apache2", "the web server"},
	{"/usr/sbin/ip", "iproute2", "the resource scripts use it to set virtual IPs"},
	{"/usr/bin/nsenter", "util-linux", "to start programs inside the two machines"},
}

// pairNeeds are those of the whole article.
var pairNeeds = []need{
	{"/etc/init.d/redis-server", "redis-server", "the database"},
	{"/usr/sbin/mkfs.ext3", "e2fsprogs", "the file system"},
}

// prepare checks what the demo needs.
func prepare(real, pair bool) error {
	if os.Geteuid() != 0 {
		return errors.New(`root is needed.
It builds two machines out of network, mount, UTS, IPC and PID namespaces on this one, with
virtual Ethernet and a pseudo-terminal as the serial line, and runs a real web server in them.
The servers are installed in a cache directory, not on the host. Try: sudo make demo`)
	}
	all := needs
	if pair {
		all = slices.Concat(needs, pairNeeds)
	}
	if still := missing(all); len(still) > 0 {
		return fmt.Errorf("run the demo with \"make demo\", which provides these packages: %s", strings.Join(still, ", "))
	}
	if why := lab.Missing(); why != "" {
		return errors.New(why)
	}
	if why := lab.RealMissing(); real && why != "" {
		return errors.New(why)
	}
	return nil
}

// missing are the packages whose files are not there, and what for.
func missing(all []need) (out []string) {
	for _, n := range all {
		text := fmt.Sprintf("%s (%s)", n.pkg, n.why)
		if _, err := os.Stat(n.file); err != nil && !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	return out
}

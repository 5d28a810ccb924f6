package sandbox

import (
	"strings"
	"testing"
)

func TestPortConflicts(t *testing.T) {
	parse := func(text string) []Claim {
		protocol, address, _ := strings.Cut(text, " ")
		return parseListeners(protocol + " LISTEN 0 1 " + address + ` *:* users:(("a",pid=9,fd=3))`)
	}
	for pair, want := range map[[2]string]bool{
		{"tcp 0.0.0.0:80", "tcp 192.0.2.1:80"}:          true,
		{"tcp 0.0.0.0:80", "tcp 0.0.0.0:81"}:            false,
		{"tcp 0.0.0.0:80", "udp 0.0.0.0:80"}:            false,
		{"tcp 192.0.2.2:80", "tcp 192.0.2.1:80"}:        false,
		{"tcp *:80", "tcp 192.0.2.1:80"}:                true,
		{"tcp [::]:80", "tcp 0.0.0.0:80"}:               false,
		{"tcp [::]:80", "tcp [fe80::1]%eth0:80"}:        true,
		{"tcp [::ffff:127.0.0.1]:80", "tcp 0.0.0.0:80"}: true,
		{"udp 127.0.0.53%lo:53", "udp 0.0.0.0:53"}:      true,
		{"udp 0.0.0.0%eth0:67", "udp *%eth1:67"}:        false,
	} {
		for i := range pair {
			if why, _ := (host{held: parse(pair[i])}).obstacle(parse(pair[1-i])[0]); (why != "") != want {
				t.Errorf("%s beside %s: got %q", pair[1-i], pair[i], why)
			}
		}
	}
}

func TestRunningDependencyIsNoConflict(t *testing.T) {
	c := Claim{Kind: tcpPort, Name: "*:6379", Holder: holder{Unit: "redis.service"}}
	h := host{held: []Claim{c}}
	for unit, want := range map[string]bool{"redis.service": false, "other.service": true, "": true} {
		c.Holder.Unit = unit
		if why, _ := h.obstacle(c); (why != "") != want {
			t.Errorf("unit %q: got %q", unit, why)
		}
	}
}

func FuzzClaims(f *testing.F) {
	f.Add("u_str LISTEN 0 1 /run/a b 12 * 0\nudp UNCONN 0 0 [::]:53 [::]:*\nlock:\t1: POSIX  ADVISORY  WRITE 7 00:1a:3 0 EOF\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, c := range parseListeners(text) {
			if b := parseBinding(c.Name); c.Kind == "" || c.Name == "" || !b.overlaps(b) {
				t.Errorf("got %+v", c)
			}
		}
		for _, l := range parseLocks(text) {
			if !l.Exclusive && l.excludes(l) {
				t.Errorf("the shared lock %+v excludes itself", l)
			}
		}
	})
}

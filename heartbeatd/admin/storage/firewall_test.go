package storage

import (
	"strings"
	"testing"
)

func TestFirewallRemedy(t *testing.T) {
	for rules, want := range map[string]string{
		" 22/tcp":                       "",
		"ufw any":                       "",
		"ufw 694/udp 7788-7799/tcp":     "",
		"ufw 694/tcp 7790-7799/tcp":     "ufw allow 694/udp && ufw allow 7789/tcp",
		"firewalld 1-1024/udp 7788/tcp": "firewall-cmd --permanent --add-port=7789/tcp && firewall-cmd --reload",
	} {
		words := strings.Split(rules, " ")
		if _, got := (Firewall{Name: words[0], Admits: words[1:]}).Obstacle(Port{694, "udp"}, Port{7789, "tcp"}); strings.TrimPrefix(got, "run there: ") != want {
			t.Errorf("%s: got %q, want %q", rules, got, want)
		}
	}
}

func FuzzFirewallRule(f *testing.F) {
	f.Add("600-700/udp")
	f.Fuzz(func(t *testing.T, rule string) {
		if (Port{694, "udp"}).isIn(rule) && rule != "any" && !strings.HasSuffix(rule, "/udp") {
			t.Errorf("%q admits UDP", rule)
		}
	})
}

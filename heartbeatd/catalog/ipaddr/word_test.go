package ipaddr

import (
	"net/netip"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	ip := netip.MustParseAddr
	for _, c := range []struct {
		script, args string
		want         Word
	}{
		{"IPaddr2", "10.0.0.5", Word{Text: "10.0.0.5", IP: ip("10.0.0.5")}},
		{"IPaddr2", "10.0.0.5/24/eth0:3/10.0.0.127", Word{"10.0.0.5", ip("10.0.0.5"), 24, "eth0", "eth0:3", ip("10.0.0.127")}},
		{"IPaddr2", "10.0.0.5/255.255.240.0/10.0.15.255", Word{Text: "10.0.0.5", IP: ip("10.0.0.5"), Bits: 20, Broadcast: ip("10.0.15.255")}},
		{"IPaddr2", "fd00::0:5//eth0", Word{Text: "fd00::0:5", IP: ip("fd00::5"), Interface: "eth0"}},
		{"IPv6addr", "fd00 5/64/eth0", Word{Text: "fd00::5", IP: ip("fd00::5"), Bits: 64, Interface: "eth0"}},
	} {
		if got, ok := Parse(c.script, strings.Fields(c.args)); !ok || got != c.want {
			t.Errorf("%s %s: %+v %v, want %+v", c.script, c.args, got, ok, c.want)
		}
	}
	// The script judges what is wrong, and what ip(8) might read in another way.
	for _, word := range []string{
		"", "x", "10.0.0", "10.0.0.5/33", "10.0.0.5/0", "10.0.0.5/024", "10.0.0.5/+4", "10.0.0.5/255.0.255.0", "010.0.0.5", "127.0.0.1", "::1", "0.0.0.0",
		"10.0.0.5/24/eth0/+", "10.0.0.5/24/eth0/10.0.0.7/more", "10.0.0.5/24/eth0:longer-than-fifteen", "10.0.0.5/24/:0", "fd00::5%eth0/64", "::ffff:10.0.0.5/32",
	} {
		if got, ok := Parse("IPaddr2", []string{word}); ok {
			t.Errorf("%q was taken for %+v", word, got)
		}
	}
}

func TestPlace(t *testing.T) {
	routes := []Route{{0, "wan", true}, {16, "far", true}, {24, "near", false}, {24, "second", false}, {8, "wide", false}, {32, "host", false}, {25, "lo", false}}
	for _, c := range []struct {
		script, word, want string
		routes             int // the first ones are left out
	}{
		{"IPaddr2", "10.1.1.5", "10.1.1.5/24 near", 0},
		{"IPaddr2", "10.1.1.5/28", "10.1.1.5/28 near", 0},
		{"IPaddr2", "10.1.1.5//second", "10.1.1.5/24 second", 0},
		{"IPaddr2", "10.1.1.5//other", "10.1.1.5/32 other", 0},
		{"IPaddr2", "10.1.1.5", "10.1.1.5/8 wide", 4},
		{"IPaddr2", "10.1.1.5", "", 5},
		{"IPaddr", "10.1.1.5/28", "10.1.1.5/28 near", 0},
	} {
		w, _ := Parse(c.script, []string{c.word})
		w, ok := w.Place(Scripts[c.script], routes[c.routes:])
		if got := w.CIDR() + " " + w.Interface; ok != (c.want != "") || ok && got != c.want {
			t.Errorf("%s %s: %s %v, want %q", c.script, c.word, got, ok, c.want)
		}
	}
	gateways := routes[:2]
	for script, want := range map[string]bool{"IPaddr": true, "IPaddr2": false} {
		w, _ := Parse(script, []string{"10.1.1.5/30"})
		if w, ok := w.Place(Scripts[script], gateways); ok != want || ok && w.Interface != "far" {
			t.Errorf("%s by a gateway: %+v %v, want %v", script, w, ok, want)
		}
	}
}

func TestNextLabel(t *testing.T) {
	have := []Address{{Interface: "eth0", Label: "eth0"}, {Interface: "eth0", Label: "eth0:0"}, {Interface: "eth1", Label: "eth0:1"}, {Interface: "eth0", Label: "eth0:2"}}
	for word, want := range map[string]string{
		"10.0.0.5/24/eth0": "eth0:1", "10.0.0.5/24/eth0:9": "eth0:9", "10.0.0.5/24/enp0s31f6.1234": "", "fd00::5/64/eth0": "",
	} {
		w, _ := Parse("IPaddr", []string{word})
		if got := w.NextLabel(have).Label; got != want {
			t.Errorf("%s: label %q, want %q", word, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, s := range []string{"10.0.0.5/24/eth0:3/10.0.0.127", "fd00::5/64/eth0", "10.0.0.5/255.255.0.0/10.0.255.255", "10.0.0.5//"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		w, ok := Parse("IPaddr2", []string{s})
		if !ok {
			return
		}
		if !strings.HasPrefix(s, w.Text) || !w.IP.IsValid() || w.Bits < 0 || w.Bits > w.IP.BitLen() || len(w.Label) > 15 ||
			strings.ContainsAny(w.Interface, "/:") || w.Label != "" && !strings.HasPrefix(w.Label, w.Interface+":") {
			t.Errorf("%q was read as %+v", s, w)
		}
	})
}

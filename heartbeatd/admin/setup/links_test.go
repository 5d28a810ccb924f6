package setup

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestLinksWithoutIPv4(t *testing.T) {
	a := twoNodes(t)
	a.Links6 = []string{"eth0"}
	pairOf(t, a.SetAddress("none"), a.SetGateway("2001:db8::1"), a.Set("udpport 695"), a.Check())
	_, found, text := load(a)
	if want := "\nmcast6 eth0 ff02::1 695 1 1\nbcast eth1\n"; found.Worst() >= config.Warn || !strings.Contains(text, want) || !strings.Contains(text, "\nping6 2001:db8::1\n") {
		t.Errorf("findings: %+v\n%s", found, text)
	}
	pairOf(t, a.Set("ucast6 eth0 2001:db8::12"))
	if _, _, text := load(a); strings.Contains(text, "mcast6") {
		t.Errorf("the operator's links must replace the default ones:\n%s", text)
	}
}

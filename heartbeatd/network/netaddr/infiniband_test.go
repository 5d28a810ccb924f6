package netaddr

import (
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

func TestInfiniBandIsAnnouncedWithIpoibarping(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	ib := &net.Interface{Name: "ib0", HardwareAddr: make(net.HardwareAddr, infinibandAddressSize)}
	ip := netip.MustParseAddr("192.0.2.3")
	var s speaker
	if err := s.both(ib, ip, nil); err == nil || !strings.Contains(err.Error(), "install ipoibarping") {
		t.Errorf("without the program: %v", err)
	}
	if err := os.WriteFile(dir+"/ipoibarping", []byte("#!/bin/sh\necho \"$*\" >\"$0.args\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := s.both(ib, ip, nil); err != nil {
		t.Fatal(err)
	}
	var args []byte
	testkit.Eventually(t, "ipoibarping runs", func() bool {
		args, _ = os.ReadFile(dir + "/ipoibarping.args")
		return len(args) > 0
	})
	if want := "-q -c 1 -U -I ib0 192.0.2.3\n"; string(args) != want {
		t.Errorf("ipoibarping got %q, want %q", args, want)
	}
}

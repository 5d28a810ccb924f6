package drbdadm

import (
	"fmt"
	"strings"
	"testing"
)

const singleHost = `resource r0 {
  disk { fencing resource-only; }
  handlers { fence-peer "fence-it"; }
  on alpha { device minor 0; disk /dev/sda1; meta-disk internal; address 127.0.0.1:7788; }
}
`

func TestSingleHost(t *testing.T) {
	for _, command := range []string{"up r0", "adjust r0", "adjust-with-progress all"} {
		b := newBench(t, singleHost)
		code := b.do(command)
		if ran := fmt.Sprint(b.ran); code != 0 || b.err.String() != "" || strings.Contains(ran, "connect") || !strings.Contains(ran, "--fencing=resource-only") {
			t.Errorf("%s exits with %d after %s\n%s", command, code, ran, &b.err)
		}
	}
}

// A peer that was only deleted from drbd.conf must still be fenced.
func TestSingleHostFencesOnlyAPeerOfTheDaemon(t *testing.T) {
	for address, want := range map[string]int{"": peerUnreachable, "127.0.0.2": 0} {
		t.Setenv("DRBD_PEER_ADDRESS", address)
		b := newBench(t, singleHost)
		if code := b.do("fence-peer r0"); code != want || (len(b.ran) == 0) != (address == "") {
			t.Errorf("with the peer %q, fence-peer exits with %d after %q", address, code, b.ran)
		}
	}
}

package media

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestLinkIsKeptWithoutAFreeDescriptor(t *testing.T) {
	index, err := ifIndex("lo")
	var limit unix.Rlimit
	if err != nil || unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil || unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Max: limit.Max}) != nil {
		t.Fatal("the limit of descriptors cannot be lowered", err)
	}
	verdict := sameInterface("lo", index)
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if verdict != nil {
		t.Errorf("the link is given up: %v", verdict)
	}
	if sameInterface("no-such-nic", index) == nil {
		t.Error("a missing interface is not noticed")
	}
}

package nstest

import (
	"fmt"
	"os"
	"runtime"
	"syscall"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Alone is the TestMain of a package whose tests ask for addresses and names of a cluster that does not exist: they run
// in a network namespace with a loopback interface and nothing else, so that no question leaves the machine. Without root
// there is none, and the probes that need root are not sent.
func Alone(m *testing.M) {
	const mark = "NSTEST_ALONE"
	switch {
	case os.Getenv(mark) != "":
		lo, err := netlink.LinkByName("lo")
		if err == nil {
			err = netlink.LinkSetUp(lo)
		}
		if err != nil {
			fail(err)
		}
	case os.Geteuid() == 0:
		runtime.LockOSThread() // the namespace is that of the thread, which stays alone after exec
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			fail(err)
		}
		fail(syscall.Exec("/proc/self/exe", os.Args, append(os.Environ(), mark+"=1")))
	}
	os.Exit(m.Run())
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "a network namespace for the tests:", err)
	os.Exit(1)
}

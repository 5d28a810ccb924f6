// Package failover is the end-to-end test of "make test". It needs no packages, and no root where users may create
// user namespaces.
package failover

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab/pair"
)

const (
	virtualIP = "192.168.77.100"

	// roleEnv tells a copy of the test program that it runs in the new namespaces, as the "probe" or as the "test".
	roleEnv = "FAILOVER_TEST_ROLE"
)

func TestMain(m *testing.M) {
	if os.Getenv(roleEnv) == "probe" {
		if err := probe(); err != nil {
			fmt.Print(err)
			os.Exit(1)
		}
		return
	}
	defer pair.Cleanup()
	m.Run()
}

func TestVirtualIPFailsOverAndBack(t *testing.T) {
	if os.Getenv(roleEnv) == "" {
		rerunInNamespaces(t)
		return
	}
	p := pair.NewOnHost(t, pair.Config{
		Roles: [2]string{"ours", "ours"}, Deadtime: "4", Initdead: "30",
		Resources: "node1 IPaddr2::" + virtualIP + "/24/eth0 LabRsc::a\nnode2 LabRsc::b\n",
	})
	expect := func(place pair.Place) {
		t.Helper()
		p.Expect(place, testkit.Timeout)
		testkit.Eventually(t, place.OfA+" answers at the virtual IP", func() bool {
			name, err := p.Get(t.Context(), virtualIP+":80", time.Second)
			return err == nil && strings.TrimSpace(name) == place.OfA
		})
	}
	p.Start(p.A, p.B)
	p.Must(p.A.ServeName("80"))
	p.Must(p.B.ServeName("80"))
	expect(pair.Home)

	p.Cut(p.A)
	expect(pair.AllB)

	p.Start(p.A)
	p.Must(p.A.ServeName("80"))
	expect(pair.Home)
}

// rerunInNamespaces runs the test again in a process that may create the nodes' namespaces.
func rerunInNamespaces(t *testing.T) {
	t.Helper()
	testkit.NeedPrograms(t, "nsenter", "bash")
	if out, err := inNamespaces(t, "probe").CombinedOutput(); err != nil {
		t.Skipf("this needs root or user namespaces, with veth, bridges and mounts: %v: %s", err, out)
	}
	cmd := inNamespaces(t, "test", "-test.v", "-test.timeout=8m", "-test.run=^"+t.Name()+"$")
	// The copy must not call Go, which would take the user for root.
	programs := t.TempDir()
	for _, name := range []string{"heartbeatd", "drbdd"} {
		if err := os.Symlink(testkit.Program(t, name), filepath.Join(programs, name)); err != nil {
			t.Fatal(err)
		}
	}
	cmd.Env = append(cmd.Env, testkit.ProgramsEnv+"="+programs)
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Fatalf("%v\n%s", err, out)
	}
}

// inNamespaces prepares a copy of the test program that is root in its own network namespace.
func inNamespaces(t *testing.T, role string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", args...)
	cmd.Env = append(os.Environ(), roleEnv+"="+role)
	attr := &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	if role == "probe" {
		attr.Cloneflags |= syscall.CLONE_NEWPID
	}
	if os.Geteuid() != 0 {
		attr.Cloneflags |= syscall.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	cmd.SysProcAttr = attr
	return cmd
}

// probe tries what a lab needs from the kernel. A container or AppArmor may allow a namespace and forbid its use.
// The probe does not build a lab, so that a fault of the lab fails the test instead of skipping it.
func probe() error {
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make the mounts private: %w", err)
	}
	for kind, dir := range map[string]string{"proc": "/proc", "sysfs": "/sys"} {
		if err := syscall.Mount(kind, dir, kind, syscall.MS_RDONLY, ""); err != nil {
			return fmt.Errorf("mount %s: %w", dir, err)
		}
	}
	for _, link := range []netlink.Link{
		&netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: "br0"}},
		&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "eth0"}, PeerName: "eth1"},
	} {
		if err := netlink.LinkAdd(link); err != nil {
			return fmt.Errorf("create a %s: %w", link.Type(), err)
		}
	}
	return nil
}

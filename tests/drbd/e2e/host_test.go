package e2e

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// TestPlannedEndIsNoError: whoever takes a resource down on purpose leaves no warnings in the log
// of either machine.
func TestPlannedEndIsNoError(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{})
	size := func(n *rig.Node) int { return len(logOf(t, n)) }
	a, b := size(r.A), size(r.B)
	r.B.Do("drbdadm", "down", "r0")
	r.A.Expect(alone, soon)
	r.B.Do("drbdadm", "up", "r0")
	r.A.Expect(primary, soon)
	r.A.Do("drbdadm", "secondary", "r0")
	r.A.Do("drbdadm", "down", "r0")
	r.B.Expect("WFConnection Secondary/Unknown UpToDate/*", soon)
	bad := regexp.MustCompile(`(?m)^.*(WARN|ERROR|CRIT).*$`)
	for n, from := range map[*rig.Node]int{r.A: a, r.B: b} {
		for _, l := range bad.FindAllString(logOf(t, n)[from:], -1) {
			t.Errorf("%s: %s", n.Name(), l)
		}
	}
}

// logOf is the log of a machine's drbdd.
func logOf(t *testing.T, n *rig.Node) string {
	t.Helper()
	b, err := os.ReadFile(n.LogPath("drbd.log"))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// TestCopyToASecondary: a copy to the device fails where this node is Secondary, and what is in its place all
// the same does not keep the node from taking over.
func TestCopyToASecondary(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{})
	r.B.Fails(1, []string{"No such device or address"}, "dd", "if=/dev/zero", "of=/dev/drbd0", "bs=1M", "count=3")
	r.B.Do("test", "-b", "/dev/drbd0", "-a", "-b", "/dev/drbd/by-res/r0", "-a", "-b", "/dev/drbd/by-disk/sda1")
	r.Step("an image is moved there, and to the other names of the device")
	r.B.Do("sh", "-c", "echo image >/run/image; mv /run/image /dev/drbd0; rm -r /dev/drbd; mkdir -p /dev/drbd/by-res /dev/drbd/by-disk/sda1; echo image >/dev/drbd/by-res/r0")
	r.A.Do("drbdadm", "secondary", "r0")
	said := r.B.Do("drbdadm", "primary", "r0")
	r.B.Do("dd", "if=/dev/zero", "of=/dev/drbd/by-res/r0", "bs=4k", "count=1", "oflag=direct")
	for _, aside := range []string{"/dev/drbd0", "/dev/drbd/by-res/r0", "/dev/drbd/by-disk/sda1"} {
		r.B.Do("ls", aside+".aside1")
		if log := logOf(t, r.B); !strings.Contains(log+said, aside+" was a") {
			t.Errorf("%s was moved silently", aside)
		}
	}
	r.B.Do("grep", "-q", "image", "/dev/drbd0.aside1", "/dev/drbd/by-res/r0.aside1")
	r.B.Do("sh", "-c", "rm /dev/drbd/by-res/r0 && drbdadm adjust r0 && test -b /dev/drbd/by-res/r0")
	r.Step("down: nothing of ours is left")
	r.B.Do("drbdadm", "down", "r0")
	r.B.Fails(1, nil, "test", "-e", "/dev/drbd0", "-o", "-L", "/dev/drbd/by-res/r0")
}

// TestHandlerThatWentWithDrbdUtils: a snapshot program that is not there any more costs no sync, and the log names it.
func TestHandlerThatWentWithDrbdUtils(t *testing.T) {
	need(t)
	t.Parallel()
	c := strings.Replace(conf("", ""), "resource r0 {", "resource r0 {\n  handlers { before-resync-target \"/usr/lib/drbd/no-snapshot.sh -p 15\"; }", 1)
	r := synced(t, rig.Options{Conf: c})
	r.B.Do("drbdadm", "disconnect", "r0")
	r.A.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=64k", "count=20", "oflag=direct", "status=none")
	r.B.Do("drbdadm", "connect", "r0")
	r.B.Expect(secondary, syncLimit)
	if want := "the program of the handler before-resync-target does not exist: /usr/lib/drbd/no-snapshot.sh; the resync starts without it"; !strings.Contains(logOf(t, r.B), want) {
		t.Errorf("the log of %s does not say %q", r.B.Name(), want)
	}
}

func TestRegularFileAsBackingDisk(t *testing.T) {
	need(t)
	t.Parallel()
	r := rig.New(t, rig.Options{Disks: rig.FileDisks(mib), Conf: strings.ReplaceAll(conf("", ""), "/dev/sda1", "/var/lib/drbd/image")})
	r.A.Start()
	r.A.Do("sh", "-ec", `truncate -s 16M /var/lib/drbd/image; drbdadm create-md r0; drbdadm up r0; drbdadm primary --force r0
		echo written | dd of=/dev/drbd0 conv=fsync; drbdadm down r0; drbdadm up r0; drbdadm primary r0; head -c 8 /dev/drbd0 | grep written`)
}

package kernel

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

// TestLayers tests the layers that servers have: the distribution's LVM without a filter, a busy mount and a bond.
// The test boots a virtual machine and runs itself there.
func TestLayers(t *testing.T) {
	const programsEnv = "LAYERS_TEST_PROGRAMS"
	program, heartbeatd, inGuest := strings.Cut(os.Getenv(programsEnv), ":")
	if !inGuest {
		dir := onTrixie(t)
		runSelfInGuest(t, dir, programsEnv+"="+testkit.Program(t, "drbdd")+":"+testkit.Program(t, "heartbeatd"),
			"bonding", "dummy", "dm_mod", "dm_thin_pool", "dm_snapshot")
		return
	}
	script(t, `rm -f /lib/udev/rules.d/65-drbd.rules /etc/drbd.conf /etc/drbdd.cf
		$1 --install DESTDIR=/run/stage && cp -a --remove-destination /run/stage/usr/sbin /usr/ && cp -a /run/stage/etc/udev /etc/`, program)
	script(t, `mkdir -p /run/lock /etc/ha.d; cp -a ../../resource.d ../../etc/ha.d/shellfuncs /etc/ha.d/
		/lib/systemd/systemd-udevd --daemon >/dev/null 2>&1; udevadm control --ping
		echo 'global { thin_check_executable="" }' >/etc/lvm/lvm.conf
		for n in 98 99; do truncate -s 64M /run/disk$n; losetup /dev/loop$n /run/disk$n; done
		echo "$1" >/etc/drbd.conf; drbdadm -- --force create-md r0
		vgcreate -q --setautoactivation n my /dev/loop98; lvcreate -q -an -Zn -L4M -n vg my`, fmt.Sprintf(udevConf, "/dev/loop99"))
	t.Run("LVM on a mirror", testLVMOnAMirror)
	t.Run("LVM on ublk", func(t *testing.T) {
		startPrimary(t, "ublk")
		expectLVM(t, "my-vg start", "Success")
		expectLVM(t, "my-vg stop", "Success")
	})
	t.Run("LVM on the backing disk", func(t *testing.T) {
		expectLVM(t, "my-vg start", "is the backing disk")
		script(t, "echo error >/etc/drbd.conf")
		expectLVM(t, "my-vg start", "is the backing disk")
		expectLVM(t, "my start", "Success")
	})
	t.Run("bond", func(t *testing.T) { testBond(t, heartbeatd) })
	t.Run("busy mount", func(t *testing.T) {
		script(t, `mkfs.ext4 -q /dev/my/vg; fs="/etc/ha.d/resource.d/Filesystem /dev/my/vg /run/m ext4"
			mount --make-shared /run; $fs start; : >/run/m/file
			timeout 100 unshare -m --propagation slave sh -c 'while :; do (exec sleep 100 </run/m/file); done' >/dev/null 2>&1 &
			trap "kill $!" EXIT
			until fuser -s /run/m/file; do sleep 0.1; done
			$fs stop; /etc/ha.d/resource.d/LVM my stop`)
	})
}

func testLVMOnAMirror(t *testing.T) {
	startPrimary(t, "fuse")
	script(t, `on="-q --devices /dev/drbd0"; vgcreate $on my-vg /dev/drbd0
		lvcreate $on -L4M -n the-data my-vg; lvcreate $on -L4M -n logs my-vg; lvcreate $on -s -L4M -n before my-vg/logs
		lvcreate $on -L8M -T my-vg/pool -V8M -n thin; lvchange $on -an my-vg/the-data`)
	expectLVM(t, "my status", "stopped")
	expectLVM(t, "my start", "Success")
	expectLVM(t, "my-vg start", "Success")
	script(t, "[ -b /dev/my-vg/the-data ]")

	// A snapshot that is removed while its origin is in use would miss writes.
	expectLVM(t, "my-vg stop 3</dev/my-vg/logs", "cannot deactivate")
	script(t, "dmsetup info my--vg-before")
	expectLVM(t, "my-vg stop", "Success")

	script(t, `echo 'devices { global_filter = [ "r|/dev/loop.*|" ] }' >/etc/lvm/lvmlocal.conf`)
	expectLVM(t, "my-vg start", "Success")
	script(t, `rm /etc/lvm/lvmlocal.conf; dmsetup create stacked --table '0 8 linear /dev/my-vg/thin 0'; drbdadm detach --force r0`)
	expectLVM(t, "my-vg status", "Running OK")
	expectLVM(t, "my-vg stop", "Success")
	expectLVM(t, "my-vg status", "stopped")
	if left := script(t, "dmsetup info -c --noheadings -o name"); left != "my-vg" {
		t.Errorf("the mappings are %q, want only the volume vg of the group my", left)
	}
}

func testBond(t *testing.T, heartbeatd string) {
	script(t, `ip link add pair type bond mode active-backup miimon 100
		for port in leg0 leg1; do ip link add $port type dummy; ip link set $port master pair; done
		ip addr add 192.0.2.1/24 brd + dev pair; ip link set pair up
		cd /etc/ha.d; ln -s $1 /run/hb_mon
		printf 'node kernel1 absent\nbcast pair\nauto_failback off\nlogfile /run/ha-log\n' >ha.cf
		printf 'auth 1\n1 sha1 0f1e2d3c4b5a69788796a5b4c3d2e1f0\n' >authkeys; chmod 600 authkeys
		echo 'kernel1 Delay::0' >haresources; echo 'proofs yes' >haext.cf
		$1`, heartbeatd)
	const warns = "/run/hb_mon -1 | grep 'port leg1 of pair on kernel1 has no link'"
	script(t, "ip link set leg1 carrier off; until "+warns+"; do sleep 2; done")
	script(t, "ip link set leg1 carrier on; while "+warns+"; do sleep 2; done")
}

func expectLVM(t *testing.T, args, want string) {
	t.Helper()
	if out, err := tryScript("/etc/ha.d/resource.d/LVM " + args); !strings.Contains(out, want) {
		t.Errorf("LVM %s: %v\n%s\nwant %q", args, err, out, want)
	}
}

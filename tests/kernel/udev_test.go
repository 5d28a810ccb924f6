package kernel

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
)

// udevProgramEnv names the drbdd to install. It is set only inside the virtual machine.
const udevProgramEnv = "UDEV_TEST_DRBDD"

// TestUdev installs drbdd beside the distribution's udev, LVM, mdadm, bcache-tools and systemd. With each front end, a
// promotion must activate nothing that is on the device, and the device must keep its names, owner and mode.
// The test boots a virtual machine and runs itself there.
func TestUdev(t *testing.T) {
	if program := os.Getenv(udevProgramEnv); program != "" {
		testUdevInGuest(t, program)
		return
	}
	dir := onTrixie(t)
	runSelfInGuest(t, dir, udevProgramEnv+"="+testkit.Program(t, "drbdd"), "dm_mod", "raid1", "bcache")
}

// udevContents is what a guest or an iSCSI initiator may put on its disk. Each command takes the device as $1.
var udevContents = []struct {
	name, create string
	active       string // Succeeds if udev has acted on the contents.
	release      string
}{
	{
		"LVM", "vgcreate -q guestvg $1 && lvcreate -q -an -Zn -L4M -n root guestvg && rm -f /run/lvm/*_online/* /run/lvm/pvs_lookup/*",
		"dmsetup info guestvg-root", "dmsetup remove --retry guestvg-root; rm -f /run/lvm/*_online/* /run/lvm/pvs_lookup/*",
	},
	{
		"mdadm", "mdadm --create /dev/md9 --run --level=1 --metadata=1.2 --bitmap=none --raid-devices=2 $1 missing && udevadm settle && mdadm --stop /dev/md9",
		"grep ^md /proc/mdstat", "mdadm --stop --scan",
	},
	{"btrfs", "mkfs.btrfs -q -K --mixed $1", "udevadm info $1 | grep ID_BTRFS_READY", ""},
	{
		"bcache", "make-bcache -B $1",
		"ls -d /sys/block/bcache*", "echo 1 >/sys/block/bcache0/bcache/stop; while [ -e /sys/block/bcache0 ]; do sleep 0.1; done",
	},
	{"ext4", "mkfs.ext4 -q -E nodiscard -L guest $1", "ls /dev/disk/by-label/guest || ls /dev/disk/by-uuid/*", ""},
}

const udevConf = `global { cmd-timeout-short 120; }
resource r0 {
	device /dev/drbd0; disk %s; meta-disk internal;
	on kernel1 { address 127.0.0.1:7788; }
	on absent { address 127.0.0.1:7789; }
}
`

func testUdevInGuest(t *testing.T, program string) {
	// The files of the guest are a copy in memory. drbd-utils is removed from it as its package manager would.
	script(t, `rm -f /lib/udev/rules.d/65-drbd.rules /etc/drbd.conf /etc/drbdd.cf
		$1 --install DESTDIR=/run/stage && cp -a --remove-destination /run/stage/usr/sbin /usr/ && cp -a /run/stage/etc/udev /etc/`, program)
	// Newer releases of udev probe ublk devices as they probe loop devices.
	script(t, `mkdir -p /run/udev/rules.d /run/lock
		for f in 60-block.rules 60-persistent-storage.rules; do sed 's/"loop\*|/"loop*|ublkb*|/' /lib/udev/rules.d/$f >/run/udev/rules.d/$f; done
		/lib/systemd/systemd-udevd --daemon >/dev/null 2>&1; udevadm control --ping`)
	// The backing device is invisible to udev and LVM, as the manual requires.
	script(t, `echo 'KERNEL=="loop99", ENV{UDEV_DISABLE_PERSISTENT_STORAGE_RULES_FLAG}="1", ENV{DM_UDEV_DISABLE_OTHER_RULES_FLAG}="1"' >/run/udev/rules.d/10-disk.rules
		udevadm control --reload
		echo 'devices { global_filter = [ "r|^/dev/loop99$|" ] }' >/etc/lvm/lvm.conf
		truncate -s 40M /run/disk; losetup /dev/loop99 /run/disk
		echo "$1" >/etc/drbd.conf; drbdadm -- --force create-md r0`, fmt.Sprintf(udevConf, "/dev/loop99"))

	frontEnds := []string{"fuse", "ublk"}
	for _, frontEnd := range frontEnds {
		t.Run(frontEnd, func(t *testing.T) {
			startPrimary(t, frontEnd)
			testPartitionIsNotProbed(t)
			testNothingIsActivated(t)
		})
	}
	t.Run("views", testViewsAreNotProbed)
	t.Run("other loop devices", testOtherLoopDevices)
	t.Run("backing disk", testBackingDiskIsRecognized)
	// This comes last: with a systemd running, LVM's rule would ask it to activate volume groups.
	systemctl := startSystemd(t)
	for _, frontEnd := range frontEnds {
		t.Run(frontEnd+" in fstab", func(t *testing.T) {
			startPrimary(t, frontEnd)
			script(t, "mkfs.ext4 -q -F -E nodiscard /dev/drbd0")
			for _, unit := range []string{"run-node.mount", "run-link.mount"} {
				script(t, systemctl+" start $1 && "+systemctl+" stop $1", unit)
			}
		})
	}
}

// startPrimary starts drbdd and promotes r0 until the end of the test.
func startPrimary(t *testing.T, frontEnd string, settings ...string) {
	t.Helper()
	daemon := exec.Command("drbdd", "--front-end="+frontEnd, "--helper=none", "--mlock=no", "--logfile=/run/drbdd.log")
	daemon.Args = append(daemon.Args, settings...)
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if out, err := tryScript("udevadm settle; drbdadm down r0"); err != nil || t.Failed() {
			log, _ := os.ReadFile("/run/drbdd.log")
			t.Errorf("down: %v %s\nlog of drbdd:\n%s", err, out, log[max(0, len(log)-2000):])
		}
		_ = daemon.Process.Signal(syscall.SIGTERM)
		_ = daemon.Wait()
	})
	script(t, "until drbdsetup events2 --now; do sleep 0.2; done; drbdadm up r0; drbdadm primary --force r0; udevadm settle")
	expectDiskNode(t)
}

func testNothingIsActivated(t *testing.T) {
	t.Helper()
	for _, c := range udevContents {
		script(t, "dd if=/dev/zero of=$1 bs=1M count=2 conv=fsync; set -- $(udevadm info -rq name /dev/drbd/by-res/r0); "+c.create, "/dev/drbd0")
		script(t, "udevadm settle; drbdsetup secondary 0")
		expectDiskNode(t)
		// Keep the contents for testOtherLoopDevices, without the metadata at the end of the disk.
		script(t, "head -c $2 /run/disk >/run/$1.img", c.name, strconv.Itoa(udevDeviceSize))
		script(t, "drbdsetup primary 0; udevadm settle")
		expectDiskNode(t)
		// "udevadm trigger" is what package upgrades and the boot do.
		script(t, "for a in add change; do udevadm trigger --settle -c $a /dev/drbd/by-res/r0; done")
		if out, err := tryScript(c.active, "/dev/drbd/by-res/r0"); err == nil {
			t.Errorf("%s: udev has acted on the contents of the device: %s", c.name, out)
			_, _ = tryScript(c.release)
		}
	}
	script(t, `for link in by-res/r0 by-disk/loop99; do [ $(stat -Lc %r /dev/drbd/$link) = $(stat -c %r /dev/drbd0) ]; done`)
	// "mount LABEL=" and the Filesystem script still find the device, because libblkid scans where udev has no link.
	script(t, `[ $(stat -Lc %r "$(blkid -L guest)") = $(stat -c %r /dev/drbd0) ]`)
	// With another dev-dir, udev makes the links. An earlier release has left such links too, and udev removes them with the next event.
	script(t, `loop=$(udevadm info -rq name /dev/drbd0); mv /dev/drbd0 /dev/elsewhere; rm -r /dev/drbd
		udevadm trigger --settle $loop; found=$(readlink -f /dev/drbd/by-res/r0); mv /dev/elsewhere /dev/drbd0; [ $found = $loop ]
		udevadm trigger --settle $loop; [ $(readlink -f /dev/drbd/by-res/r0) = /dev/drbd0 ]`)
}

// testViewsAreNotProbed opens views of a volume group and of a file system.
func testViewsAreNotProbed(t *testing.T) {
	startPrimary(t, "fuse", "--snapshot-store=r0 /run/r0.snap 16M")
	for _, c := range udevContents {
		if c.name != "LVM" && c.name != "ext4" {
			continue
		}
		script(t, "dd if=/dev/zero of=$1 bs=1M count=2 conv=fsync; set -- $(udevadm info -rq name /dev/drbd/by-res/r0); "+c.create, "/dev/drbd0")
		view := script(t, "drbdadm view r0 now")
		script(t, "blkid -p $1; udevadm settle; udevadm trigger --settle -c add $1", view)
		if out, err := tryScript(c.active, view); err == nil {
			t.Errorf("%s: udev has acted on the contents of a view: %s", c.name, out)
			_, _ = tryScript(c.release)
		}
		script(t, "drbdadm view-close r0 $1", view)
	}
}

// testPartitionIsNotProbed adds a partition by hand, as partx and partprobe do.
func testPartitionIsNotProbed(t *testing.T) {
	t.Helper()
	device := script(t, "udevadm info -rq name /dev/drbd/by-res/r0")
	testkit.AddPartition(t, device, 1, 2048, 16384)
	script(t, "mkfs.ext4 -q -E nodiscard -L partition ${1}p1; udevadm trigger --settle ${1}p1", device)
	if _, err := os.Lstat("/dev/disk/by-label/partition"); err == nil {
		t.Error("udev has probed a partition of the device")
	}
	testkit.DeletePartition(t, device, 1)
}

// udevDeviceSize is the disk of 40 MiB without its metadata.
const udevDeviceSize = 40<<20 - 40<<10

// testOtherLoopDevices shows that the rules leave other devices alone, and that the checks of udevContents can detect an activation.
func testOtherLoopDevices(t *testing.T) {
	for _, c := range udevContents {
		// losetup causes only a change event, which the rules of newer mdadm releases ignore.
		device := script(t, "d=$(losetup -f --show /run/$1.img); udevadm settle; udevadm trigger --settle -c add $d; echo $d", c.name)
		if out, err := tryScript(c.active, device); err != nil {
			t.Errorf("%s: udev has ignored an ordinary loop device: %v %s", c.name, err, out)
		}
		script(t, c.release+"\nudevadm settle; losetup -d $1; udevadm settle", device)
	}
}

// testBackingDiskIsRecognized gives udev a disk whose super block has one of drbdd's additional fields.
func testBackingDiskIsRecognized(t *testing.T) {
	for _, c := range udevContents {
		if c.name != "LVM" && c.name != "ext4" {
			continue
		}
		device := script(t, `{ cat /run/$1.img; tail -c 40K /run/disk; } >/run/backing.img
			printf x | dd of=/run/backing.img bs=1 seek=$((40 * 1024 * 1024 - 4096 + 112)) conv=notrunc status=none
			losetup -f --show /run/backing.img; udevadm settle`, c.name)
		if out, err := tryScript(c.active, device); err == nil {
			t.Errorf("%s: udev has acted on the contents of a backing disk: %s", c.name, out)
			_, _ = tryScript(c.release)
		}
		script(t, "udevadm info $1 | grep ID_FS_TYPE=drbd; losetup -d $1; udevadm settle", device)
	}
}

// expectDiskNode checks that /dev/drbd0 has the owner and mode of any other disk.
func expectDiskNode(t *testing.T) {
	t.Helper()
	group, err := user.LookupGroup("disk")
	if err != nil {
		t.Fatal(err)
	}
	var st syscall.Stat_t
	if err := syscall.Stat("/dev/drbd0", &st); err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprintf("%d:%d %o", st.Uid, st.Gid, st.Mode&0o777), "0:"+group.Gid+" 660"; got != want {
		t.Errorf("/dev/drbd0 has owner and mode %s, want %s", got, want)
	}
}

// startSystemd starts a systemd that has no units but those of an fstab, and returns its systemctl command.
func startSystemd(t *testing.T) string {
	t.Helper()
	script(t, `mkdir -p /run/units /run/generators
		ln -s /lib/systemd/system-generators/systemd-fstab-generator /run/generators/
		echo '[Unit]' >/run/units/default.target
		printf '%s ext4 noauto,x-systemd.device-timeout=20 0 0\n' '/dev/drbd0 /run/node' '/dev/drbd/by-res/r0 /run/link' >/etc/fstab`)
	cmd := exec.Command("sh", "-c", "mount -t proc proc /proc && exec /lib/systemd/systemd --log-target=console")
	cmd.Env = append(os.Environ(), "container=lab", "SYSTEMD_UNIT_PATH=/run/units:/run/systemd/generator", "SYSTEMD_GENERATOR_PATH=/run/generators")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS, Unshareflags: syscall.CLONE_NEWNS}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	systemctl := fmt.Sprintf("nsenter -t %d -m -p systemctl", cmd.Process.Pid)
	script(t, "until "+systemctl+" is-active default.target; do sleep 0.5; done")
	return systemctl
}

// script runs shell commands that must succeed, and returns their output.
func script(t *testing.T, text string, args ...string) string {
	t.Helper()
	out, err := tryScript(text, args...)
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", text, args, err, out)
	}
	return out
}

func tryScript(text string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-ec", text, "sh"}, args...)...)
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

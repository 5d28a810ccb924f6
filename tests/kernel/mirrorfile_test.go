package kernel

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/blockdev/disk/disktest"
	"example.org/classicha.git/drbdd/blockdev/export"
	"example.org/classicha.git/tests/kernel/vm"
	"example.org/classicha.git/tests/kit/testkit"
)

// These scripts run in the guest. /system has the mirror's file, drbdd with its log, and the swap space.
const (
	createSystem = `mkfs.$1 -q $2 /dev/vda; mkdir -p /system; mount /dev/vda /system
		dd if=/dev/zero of=/system/swap bs=1M count=32 status=none; chmod 600 /system/swap; mkswap -q /system/swap
		fallocate -l 256M /system/r0.img; cp $3 /system/drbdd; mkdir /system/files; sync`
	startMirror = `rm -f /etc/drbdd.cf; mkdir -p /run/lock /mirror; echo "$2" >/etc/drbd.conf
		for name in drbdadm drbdsetup drbdsetup-84 drbdmeta; do ln -sf /system/drbdd /usr/sbin/$name; done
		setsid /system/drbdd --front-end=$1 --helper=none --logfile=/system/log >/dev/null 2>&1 </dev/null &
		for _ in $(seq 100); do ! drbdsetup events2 --now 2>/dev/null || break; sleep 0.2; done`
	createMirror = `drbdadm -- --force create-md r0; drbdadm up r0; drbdadm primary --force r0; mkfs.ext4 -q /dev/drbd0; mount /dev/drbd0 /mirror`
	// The huge pages leave 64 MiB, which the dirty pages of both file systems may fill. kswapd gets hardly any CPU time, so
	// each task that needs memory must reclaim it.
	startLoad = `swapon /system/swap; sync; echo 3 >/proc/sys/vm/drop_caches; echo 90 >/proc/sys/vm/dirty_ratio; echo 80 >/proc/sys/vm/dirty_background_ratio
		awk '/^MemAvailable/ { print int($2 / 2048) - 32 }' /proc/meminfo >/proc/sys/vm/nr_hugepages
		chrt --idle -p 0 $(pgrep kswapd0); echo 0 >/run/acknowledged
		repeat() { setsid sh -c "i=0; while :; do i=\$((i + 1)); $1; done" >/dev/null 2>&1 </dev/null & }
		repeat 'echo $i >>/mirror/commits && sync /mirror/commits /mirror && echo $i >>/run/acknowledged'
		repeat 'dd if=/dev/zero of=/mirror/bulk bs=1M count=160 conv=notrunc'
		repeat 'dd if=/dev/zero of=/system/bulk bs=1M count=128'
		repeat 'for n in $(seq 50); do echo $i >/system/files/$n.$((i % 20)); done; sync -f /system'
		repeat 'echo 1000 >/proc/self/oom_score_adj; dd if=/dev/zero of=/dev/null bs=40M count=2'`
	// awaitProgress ends when both the commits and the direct reclaim have come far enough.
	awaitProgress = `number() { awk -v name=$1 '$1 == name { print $2 }' /proc/vmstat; }
		commits=$(($(tail -n 1 /run/acknowledged) + 3)) scanned=$(($(number pgscan_direct) + 30000))
		end=$(($(date +%s) + 90))
		until [ "$(tail -n 1 /run/acknowledged)" -ge $commits ] && [ "$(number pgscan_direct)" -ge $scanned ]; do
			sleep 1
			[ "$(date +%s)" -ge $end ] || continue
			echo "$(tail -n 1 /run/acknowledged) of $commits commits, $(number pgscan_direct) of $scanned pages"; head -n 24 /proc/meminfo; tail /system/log
			for task in $(grep -ls '^State:.D' /proc/*/task/*/status); do cat ${task%/*}/comm; head -n 12 ${task%/*}/stack; done
			exit 1
		done
		! grep -e '-> Failed' /system/log || exit 1
		tail -n 1 /run/acknowledged`
	recoverMirror = `drbdadm up r0; drbdadm primary r0; mount /dev/drbd0 /mirror; seq $1 | cmp -n $(seq $1 | wc -c) - /mirror/commits
		umount /mirror; e2fsck -fn /dev/drbd0; drbdadm down r0
		[ $(($(stat -c '%b * %B - %s' /system/r0.img))) -ge 0 ] || { echo the file has holes; exit 1; }`
)

// TestMirrorInAFile writes to a mirror and to the file system that has its file while memory is short, and then cuts the power
// of a disk with a write cache. A deadlock shows as a script that does not end.
func TestMirrorInAFile(t *testing.T) {
	dir := onTrixie(t)
	image, err := vm.BuildSharedOn(t.Context(), vm.Trixie, dir, t.Logf, "virtio_blk", "ext4", "xfs")
	if err != nil {
		t.Fatal(err)
	}
	for _, system := range [][2]string{{"ext4", "-F"}, {"xfs", "-f"}} {
		for _, frontEnd := range []string{"fuse", "ublk"} {
			t.Run(system[0]+" and "+frontEnd, func(t *testing.T) {
				m, disk := machineWithCache(t, image, dir)
				conf := fmt.Sprintf(udevConf, "/system/r0.img")
				runScript(t, m, createSystem, system[0], system[1], testkit.Program(t, "drbdd"))
				runScript(t, m, startMirror, frontEnd, conf)
				runScript(t, m, createMirror)
				runScript(t, m, startLoad)
				acknowledged := ""
				for range 4 {
					began := time.Now()
					acknowledged = runScript(t, m, awaitProgress)
					t.Logf("%s commits after another %.0f s", acknowledged, time.Since(began).Seconds())
				}
				t.Logf("the power cut: %+v", disk.PowerCut(1))
				m.Kill()
				disk.PowerOn()
				if err := m.Boot(); err != nil {
					t.Fatal(err)
				}
				runScript(t, m, "mkdir -p /system; mount /dev/vda /system")
				runScript(t, m, startMirror, frontEnd, conf)
				runScript(t, m, recoverMirror, acknowledged)
			})
		}
	}
}

// machineWithCache boots a machine whose disk loses at random what was not flushed.
func machineWithCache(t *testing.T, image *vm.Image, dir string) (*vm.Machine, *disktest.Disk) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	file, err := os.CreateTemp(dir, "disk")
	check(err)
	disk := disktest.New(768<<20, disktest.Options{Seed: 1, File: file, CacheSize: 16 << 20, BlockSize: 512, Atomic: 4096, Workers: 4})
	socket := filepath.Join(dir, "nbd")
	server, err := export.Listen(disk, export.Options{Path: socket, Name: "disk"})
	check(err)
	network, err := vm.NewNetwork()
	check(err)
	m := vm.NewMachine(image, network, 1, dir)
	t.Cleanup(func() {
		m.Kill()
		network.Close()
		_, _, _ = server.Abort(context.Background()), file.Close(), os.Remove(file.Name())
	})
	m.AddNBDDisk(socket)
	check(m.Boot())
	return m, disk
}

func runScript(t *testing.T, m *vm.Machine, text string, args ...string) string {
	t.Helper()
	r, err := m.Run(3*time.Minute, append([]string{"sh", "-ec", text, "sh"}, args...)...)
	if err != nil || r.Code != 0 {
		t.Fatalf("%s\nexit code %d, %v\n%s", text, r.Code, err, r.Out)
	}
	return strings.TrimSpace(r.Out)
}

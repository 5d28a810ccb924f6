package install

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
)

// TestHostsARM64Formats runs the tests of the wire and disk formats, whose recordings and golden files come from amd64.
func TestHostsARM64Formats(t *testing.T) {
	needRecipes(t)
	onHost(t, `GOARCH=arm64 go test -exec qemu-aarch64 ./drbdd/wire/... ./drbdd/metadata ./drbdd/metadata/v09 ./drbdd/metadata/lastknown \
		./drbdd/metadata/chunksum ./drbdd/snapshot/snapstore ./heartbeatd/wire/message ./heartbeatd/wire/seal`)
}

// armNode is an emulated machine in the place of serv-b. It has its own kernel, and no systemd.
type armNode struct {
	*fresh
	powerOff func()
}

func bootARM(f *fresh) armNode {
	dir := f.t.TempDir()
	onHost(f.t, `mkdir -p "$dir/root/etc"; (cd "$etc"; cp -a ha.d drbd.conf passwd group "$dir/root/etc"); sh tests/install/testdata/arm64.sh "$dir"`,
		"dir="+dir, "etc="+f.Machine("serv-a").Path("/etc"))
	noError(f.t, f.Shell("ip tuntap add arm mode tap && ip link set arm master br0 up"))
	qemu := exec.CommandContext(f.t.Context(), "qemu-system-aarch64", strings.Fields(`-M virt -cpu cortex-a72 -smp 2 -m 1536 -nodefaults -display none
		-serial file:console -kernel vmlinuz -initrd initramfs -append quiet -drive file=disk,format=raw,if=virtio
		-netdev tap,id=net,ifname=arm,script=no,downscript=no -device virtio-net-pci,netdev=net,romfile=`)...)
	qemu.Dir, qemu.Stderr = dir, os.Stderr
	noError(f.t, f.Inside(qemu.Start))
	n := armNode{f, sync.OnceFunc(func() { _, _ = qemu.Process.Kill(), qemu.Wait() })}
	f.t.Cleanup(func() {
		if n.powerOff(); f.t.Failed() {
			console, _ := os.ReadFile(dir + "/console")
			f.t.Logf("the console of the arm64 node:\n%s", console)
		}
	})
	return n
}

// must waits for the node's shell, and ends the test unless the script succeeds.
func (n armNode) must(script string) {
	n.t.Helper()
	var conn net.Conn
	noError(n.t, testkit.Wait(2*time.Minute, "the arm64 node answers", func() bool {
		return n.Inside(func() (err error) {
			conn, err = new(net.Dialer).DialContext(n.t.Context(), "tcp", "192.0.2.12:2000")
			return err
		}) == nil
	}))
	defer func() { _ = conn.Close() }()
	noError(n.t, conn.SetDeadline(time.Now().Add(blockLimit)))
	_, err := fmt.Fprintf(conn, "(set -e\n%s\n) >/tmp/out 2>&1 </dev/null; code=$?; cat /tmp/out; echo exit $code; exit\n", script)
	noError(n.t, err)
	for lines := bufio.NewScanner(conn); lines.Scan(); n.t.Log("arm64:", lines.Text()) {
		if lines.Text() == "exit 0" {
			return
		}
	}
	n.t.Fatalf("the arm64 node has failed in: %s", script)
}

// TestHostsARM64Failover fails an encrypted mirror over from amd64 to arm64, and back.
func TestHostsARM64Failover(t *testing.T) {
	needRecipes(t)
	needSystemd(t)
	f := &fresh{machines.NewSite(t, freshImage(t), machines.SiteOptions{DiskSize: 64 << 20}), t}
	defer f.Report("arm64")
	noError(t, f.Machine("serv-b").PowerOff())
	f.expect("serv-a", `hb init -y --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 --vip=192.0.2.10/24 --drbd=/dev/sdb:/srv \
		--encrypt=yes --timings=slow --set='bcast eth0' >/dev/null`, 0, "")
	arm := bootARM(f)
	arm.must("/sumfile.test") // These tests of a format execute themselves, which needs an arm64 kernel.
	until := func(condition string) string {
		return "timeout 180 sh -c 'until " + condition + "; do sleep 2; done'\n"
	}
	inSync, serves := until("drbdadm dstate r0 | grep UpToDate/UpToDate"), until("ip address | grep 192.0.2.10/")
	const write = "(cd /srv; head -c 4M /dev/urandom >$(uname -m); sha256sum $(uname -m) >>sums; sync -f .)\n"
	const check = "(cd /srv; sha256sum -c sums)\n"

	f.expect("serv-a", `set -e; drbdadm create-md r0; systemctl enable drbd heartbeat; systemctl enable --now drbdd; drbdadm up r0`, 0, "")
	arm.must("drbdadm create-md r0; /etc/init.d/drbd start")
	f.expect("serv-a", "set -e; drbdadm primary --force r0; mkfs.ext4 -q /dev/drbd0\n"+inSync+"drbdadm secondary r0; systemctl start heartbeat", 0, "")
	arm.must("/etc/init.d/heartbeat start")
	f.expect("serv-a", "set -e; "+serves+write+inSync+until(`hb mon -1 | grep "(encrypted)"`)+"hb mon -1", 0, "UpToDate/UpToDate, encrypted")

	noError(t, f.Machine("serv-a").PowerOff())
	arm.must(serves + check + write)
	noError(t, f.Machine("serv-a").PowerOn())
	f.Machine("serv-a").AwaitBoot(t)
	f.expect("serv-a", "set -e; "+inSync+"drbdadm scrub r0 --wait\n"+until(`hb mon -s | grep "2 of 2 nodes active"`), 0, "")
	arm.powerOff()
	f.expect("serv-a", "set -e; "+serves+check, 0, "x86_64: OK\naarch64: OK")
}

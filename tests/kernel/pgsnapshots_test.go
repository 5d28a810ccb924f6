package kernel

import (
	"fmt"
	"os"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/pgsnap"
	"example.org/classicha.git/tests/kernel/vm"
)

// TestSnapshotsOfKernelPrimary runs pgbench on the kernel's DRBD, and recovers PostgreSQL from snapshots that drbdd
// takes as its Secondary.
func TestSnapshotsOfKernelPrimary(t *testing.T) {
	prepare(t)
	image, err := vm.BuildSharedOn(t.Context(), vm.Trixie, onTrixie(t), t.Logf, "drbd", "virtio_blk")
	if err != nil {
		t.Fatal(err)
	}
	p := newWorldFrom(t, image, pgsnap.DiskSize).bare(t, options{net: []string{"--ping-timeout=100", "--socket-check-timeout=15", "--ko-count=0"}})
	p.o.kill()
	p.o.args = []string{"--snapshot-store=r0 " + p.o.dir + "/r0.snap 256M"}
	p.o.fuse = true
	p.o.start(t)
	t.Cleanup(func() { _, _, _ = p.o.setup(setupLimit, "down", "r0") }) // this closes a view that a failure has left
	primary := func(text string) string {
		r, err := p.w.m.Run(15*time.Minute, "sh", "-ec", text)
		if err != nil || r.Code != 0 {
			t.Fatalf("on the Primary: exit code %d, %v\n%s", r.Code, err, r.Out)
		}
		return r.Out
	}
	conf := fmt.Sprintf(udevConf, p.o.img) // drbdadm needs only the resource's name from it
	if err := os.WriteFile(p.o.dir+"/drbd.conf", []byte(conf), 0o600); err != nil {
		t.Fatal(err)
	}
	private := fmt.Sprintf(`mount -t tmpfs run /run; hostname kernel1
		drbdadm() { DRBDD_SOCKET=%[1]s/ctl %[2]s drbdadm -c %[1]s/drbd.conf "$@"; }
		`, p.o.dir, lab.drbdd)
	standby := func(text string) string {
		return mustRun(t, "unshare", "--mount", "--uts", "--ipc", "sh", "-ec", private+text)
	}
	pgsnap.Create(standby, p.o.img) // this would take minutes in an emulated machine
	mustRun(t, "dd", "if="+p.o.img, "of="+p.k.img, "bs=1M", "conv=notrunc,sparse,fsync")
	primary("mkdir -p /run/lock")
	for _, s := range p.sides() {
		mustMeta(t, s, "create-md", "--force")
		p.attach(s)
	}
	p.connectBoth("Inconsistent/Inconsistent")
	must(t, p.k, "new-current-uuid", "0", "--clear-bitmap")
	state(t, p.o, stateLimit, "Connected", "", "UpToDate/UpToDate")
	must(t, p.k, "primary", "0")

	pgsnap.Run(t, pgsnap.Count(t, 3), primary, standby)
}

package e2e

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/lab/manual"
)

// TestSnapshotGuide runs the commands of docs/how-to/snapshots.md and docs/compat/classic.md. The machines have a smaller store than the guide's,
// other directories, and no systemd.
func TestSnapshotGuide(t *testing.T) {
	need(t, "mkfs.ext4", "restic", "qemu-img", "qemu-io", "nbdinfo", "nbdcopy")
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("connect-int 1;", ""), Etc: map[string]string{"/etc/restic.password": "test\n"}})
	blocks, err := manual.Read("../../../docs/how-to/snapshots.md", "sh")
	r.Must(err)
	blocks = slices.DeleteFunc(blocks, func(b manual.Block) bool { return b.Heading == "Without ssh" }) // tests/pair runs the rollback.
	more, err := manual.Read("../../../docs/compat/classic.md", "sh")
	r.Must(err)
	blocks = slices.Concat(blocks[:2], more[:2], blocks[2:], more[2:]) // The backups precede the loss of the file.
	backup := t.TempDir()
	local := strings.NewReplacer(" 256M", " 48M", "/backup", backup, "/var/lib/drbdd", "/run/store", "/srv/data", "/run/data",
		"export RESTIC_", "export RESTIC_CACHE_DIR=/run/cache RESTIC_",
		// This reports how much the script has read.
		"increment monday'", "increment monday && drbdadm views r0 --json >/run/views.json'")
	mountNew(r.A, "mkfs.ext4 -q -b 4096 -E nodiscard,lazy_itable_init=0")
	shell(r.A, "cd /run/data; echo figures >report.txt; head -c 20M /dev/urandom >table; sync -f .")
	size := r.A.DeviceSize(0)
	disk := func() []byte {
		b := make([]byte, size)
		_, err := r.B.Disks["sda1"].ReadAt(b, 0)
		r.Must(err)
		return b
	}
	monday := disk()
	var tuesday []byte
	events := map[string]func(){
		"":                      func() {},
		"report.txt is deleted": func() { shell(r.A, "rm /run/data/report.txt; sync -f /run/data") },
		"a day of writes": func() {
			shell(r.A, `cd /run/data
				for i in $(seq 40); do dd if=/dev/urandom of=table bs=8k count=1 seek=$((i * 53)) conv=notrunc status=none; done
				dd if=/dev/zero of=table bs=1M count=2 seek=18 conv=notrunc status=none
				mount -o remount,ro /run/data`)
			tuesday = disk()
		},
		"the data is destroyed": func() {
			shell(r.B, `drbdadm view r0 tuesday --nbd --exec 'nbdcopy "$DRBD_VIEW_DEVICE" '$1/raw`, backup)
			r.B.Fails(0, []string{"hole,zero", "data"}, "drbdadm", "view", "r0", "tuesday", "--nbd", "--exec", `nbdinfo --map "$DRBD_VIEW_DEVICE"`)
			shell(r.A, "mount -o remount,rw /run/data; head -c 30M /dev/urandom >/run/data/table")
		},
	}
	for _, b := range blocks {
		events[b.After]()
		for _, name := range b.Nodes {
			n := map[string]*rig.Node{"serv-a": r.A, "serv-b": r.B}[name]
			_, err := b.Run(soon, func(args ...string) (string, int) { return runGuideBlock(r, n, local.Replace(args[len(args)-1])) })
			r.Must(err)
		}
	}

	restored := shell(r.B, `cd $1; cat report.txt; tar -xOf r0.tar.gz ./report.txt
		restic -q --no-cache -r restic -p /etc/restic.password dump latest /report.txt
		qemu-img convert -O raw tuesday.qcow2 restored`, backup)
	if restored != "figures\nfigures\nfigures" {
		t.Errorf("the view, tar and restic have restored %q", restored)
	}
	for _, name := range []string{"raw", "restored"} {
		if got, err := os.ReadFile(backup + "/" + name); err != nil || !bytes.Equal(got, tuesday) {
			t.Errorf("the image %q differs from the disk at the time of the snapshot (%v)", name, err)
		}
	}
	var listed struct {
		Views []struct {
			Read int `json:"read_bytes"`
		}
	}
	r.Must(json.Unmarshal([]byte(shell(r.B, "cat /run/views.json")), &listed))
	read, changed := listed.Views[0].Read, changedChunkBytes(monday, tuesday)
	t.Logf("the increment has read %d KiB for %d KiB of changed chunks", read>>10, changed>>10)
	if read == 0 || read > changed*12/10 {
		t.Error("the increment must read at most 1.2 times the changed chunks")
	}
}

// runGuideBlock runs commands, and stands in for systemd where they restart drbdd.
func runGuideBlock(r *rig.Rig, n *rig.Node, text string) (string, int) {
	if before, after, ok := strings.Cut(text, "systemctl restart drbdd\n"); ok {
		shell(n, strings.ReplaceAll(before, "/etc/drbdd.cf", "/run/added.cf"))
		var words []string
		for line := range strings.SplitSeq(shell(n, "cat /run/added.cf"), "\n") {
			words = append(words, "'--"+strings.Replace(line, " ", "=", 1)+"'")
		}
		replaceDaemon(r, n, words...)
		text = after
	}
	res := n.Run("sh", "-ec", text)
	return res.Out, res.Code
}

// changedChunkBytes adds up the chunks of 64 KiB in which two images differ.
func changedChunkBytes(a, b []byte) (n int) {
	for off := 0; off < len(a); off += 64 << 10 {
		if end := min(off+64<<10, len(a)); !bytes.Equal(a[off:end], b[off:end]) {
			n += end - off
		}
	}
	return n
}

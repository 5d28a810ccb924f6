package disk

import (
	"os/exec"
	"testing"

	"example.org/classicha.git/tests/kit/sickfs"
	"example.org/classicha.git/tests/kit/testkit"
)

func TestDeletedCopyLeavesTheSectorSize(t *testing.T) {
	testkit.NeedPrograms(t, "mkfs.xfs")
	dir, image := sickfs.Tmpfs(t, t.TempDir()).Dir+"/xfs", t.TempDir()+"/image"
	sh := func(script string) {
		t.Helper()
		if out, err := exec.Command("sh", "-ec", script, dir, image).CombinedOutput(); err != nil { //nolint:gosec,noctx // The unmount must outlast the test's context.
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	sh(`mkdir "$0"; truncate -s 300M "$1"; mkfs.xfs -q -s size=512 "$1"; mount -o loop "$1" "$0"`)
	defer sh(`umount "$0"`)
	sh(`head -c 1M /dev/zero >"$0/disk"; cp --reflink "$0/disk" "$0/copy"; rm "$0/copy"`)
	d, err := Open(dir+"/disk", Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = d.Close() }()
	if size := d.Info().BlockSize; size != 512 {
		t.Errorf("the sectors have %d bytes", size)
	}
}

package views

import (
	"os/exec"
	"testing"
)

func TestProbe(t *testing.T) {
	for _, program := range []string{"mkfs.ext4", "debugfs"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	for script, mountable := range map[string]bool{
		"true":            false,
		"mkfs.ext2 -q $0": true,
		"mkfs.ext4 -q $0": true,
		"mkfs.ext4 -q $0; debugfs -w -R 'ssv journal_inum 0' $0": false, // as with an external journal
	} {
		image := t.TempDir() + "/image"
		if out, err := exec.Command("sh", "-ec", "truncate -s 8M $0; "+script, image).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		if fs, err := ProbeFileSystem(image); (err == nil) != mountable {
			t.Errorf("after %s: got %v, %v", script, fs, err)
		}
	}
}

func FuzzIdentify(f *testing.F) {
	f.Add([]byte("XFSB"))
	f.Add(append(make([]byte, extMagic), 0x53, 0xef))
	f.Fuzz(func(t *testing.T, head []byte) {
		if fs, err := identify(head); (err == nil) != (fs.Type != "") {
			t.Errorf("got %v, %v", fs, err)
		}
	})
}

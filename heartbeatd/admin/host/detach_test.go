package host

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// The test runs itself as a verb whose directory, input, output and one more file are on the file system of a group.
func TestAVerbLetsGoOfAGroupsFileSystem(t *testing.T) {
	if mount := os.Getenv("GROUP_MOUNT"); mount != "" {
		ctx, finish, err := detach([]string{withoutLinks(mount)})
		_ = unix.Kill(os.Getpid(), unix.SIGTERM) // sudo passes this on.
		time.Sleep(50 * time.Millisecond)
		links, _ := filepath.Glob("/proc/self/fd/*")
		for _, link := range append(links, "/proc/self/cwd") {
			if path, _ := os.Readlink(link); strings.Contains(path, "/mounted") {
				fmt.Println("still uses", path)
			}
		}
		fmt.Println("ends with", err, ctx.Err())
		finish()
		os.Exit(0)
	}
	dir := t.TempDir()
	self, _ := os.Executable()
	cmd := exec.Command("sh", "-ec", `mkdir mounted; ln -s mounted link; cd link; : >in; exec "$0" -test.run="$1" <in >out 2>&1 9>lock`, self, t.Name())
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "GROUP_MOUNT="+dir+"/link/")
	err := cmd.Run()
	if out, _ := os.ReadFile(dir + "/mounted/out"); err != nil || string(out) != "ends with <nil> <nil>\n" {
		t.Errorf("%v: %s", err, out)
	}
}

func TestOutputOutlivesItsReader(t *testing.T) {
	r, w, _ := os.Pipe()
	defer func() { _ = w.Close() }()
	_ = r.Close()
	log := filepath.Join(t.TempDir(), "log")
	_, err := fmt.Fprint(lasting{w, log}, "Done.")
	if text, _ := os.ReadFile(log); err != nil || string(text) != "Done." {
		t.Errorf("%q, %v", text, err)
	}
}

func FuzzParts(f *testing.F) {
	f.Add("a\nb c\n")
	f.Fuzz(func(t *testing.T, text string) {
		const boundary = "Zq7"
		parts := parseParts("greeting\n"+boundary+" text a b\n"+text, boundary)
		if !strings.Contains(text, boundary) && (len(parts) != 1 || parts[0] != Part{"text", "a b", text}) {
			t.Errorf("%q is read as %q", text, parts)
		}
	})
}

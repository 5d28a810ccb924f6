package devnode

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/mounts"
)

// TestWhatIsInTheWay: whatever somebody put in the place of a device, the device gets its place, the thing
// stays, and the log says where.
func TestWhatIsInTheWay(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root: block device nodes")
	}
	for kind, put := range map[string]func(path string) error{
		"a file of 5 bytes": func(p string) error { return os.WriteFile(p, []byte("image"), 0o600) },
		"a directory":       func(p string) error { return os.MkdirAll(p+"/data", 0o700) },
		"a symbolic link":   func(p string) error { return os.Symlink("/dev/nosuch", p) },
		"a character device": func(p string) error {
			return unix.Mknod(p, unix.S_IFCHR|0o600, int(unix.Mkdev(1, 3)))
		},
		"a pipe or socket": func(p string) error { return unix.Mkfifo(p, 0o600) },
		"":                 func(p string) error { return unix.Mknod(p, unix.S_IFBLK|0o600, int(unix.Mkdev(147, 0))) },
	} {
		t.Run(kind, func(t *testing.T) {
			node := filepath.Join(t.TempDir(), "drbd0")
			said := ""
			log := func(f string, a ...any) { said += fmt.Sprintf(f, a...) }
			for i := 1; i < 3; i++ { // twice: what was moved before stays, too
				if err := put(node); err != nil {
					t.Fatal(err)
				}
				want, _ := os.Lstat(node)
				if err := Reserve(node, log); err != nil {
					t.Fatal(err)
				}
				if _, err := os.OpenFile(node, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600); !errors.Is(err, unix.ENXIO) {
					t.Errorf("open of the reserved node: %v", err)
				}
				aside := fmt.Sprintf("%s.aside%d", node, i)
				got, err := os.Lstat(aside)
				if kind == "" {
					if err == nil || said != "" {
						t.Errorf("a stale node was kept: %v %s", got, said)
					}
				} else if err != nil || !os.SameFile(got, want) || !strings.Contains(said, kind) || !strings.Contains(said, aside) {
					t.Errorf("%v; the log says %q", err, said)
				}
				Unreserve(node)
				if _, err := os.Lstat(node); !errors.Is(err, os.ErrNotExist) {
					t.Errorf("after Unreserve: %v", err)
				}
			}
		})
	}
}

func TestMatchMounts(t *testing.T) {
	const text = `24 30 0:22 / /sys rw,relatime - sysfs sysfs rw
61 30 7:3 / /srv/with\040blank rw,relatime shared:1 - ext4 /dev/loop3 rw
62 30 0:55 /sub /data rw - btrfs /dev/drbd0 rw
63 30 7:30 / /other rw - ext4 /dev/loop30 rw
broken line
`
	h := matchMounts(mounts.Parse(text), unix.Mkdev(7, 3), func(s string) bool { return s == "/dev/drbd0" })
	if len(h) != 2 || h[0].String() != "ext4 mounted on /srv/with blank" || h[1].String() != "btrfs mounted on /data" {
		t.Errorf("got %v", h)
	}
}

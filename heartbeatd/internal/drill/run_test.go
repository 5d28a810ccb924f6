package drill

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
	"example.org/classicha.git/heartbeatd/internal/drill/drillstate"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == StageOption {
		os.Exit(Stage(os.Args[2:]))
	}
	os.Exit(m.Run())
}

// crashedDisk makes a file system that was copied while it was mounted and had a deleted file open. A mock drbdadm offers
// the copy as a view.
const crashedDisk = `mkdir "$1/resource.d" "$1/data"; cp ../../../resource.d/Filesystem ../../../resource.d/hafuncs "$1/resource.d"; cd "$1"
truncate -s 300M disk; mkfs.$2 -q -L data disk
unshare -m sh -ec 'mount -o loop disk data; echo row >data/table; exec 3>data/gone; echo x >&3; rm data/gone
	sync data/table data; cp --sparse=always disk copy'
cat >resource.d/app <<END
#!/bin/sh
grep -q row "$1/data/table" && echo running
END
cat >drbdadm <<END
#!/bin/sh
case \$1 in
dstate) echo UpToDate/UpToDate ;;
view) echo '{"volumes":[{"volume":0,"minor":7,"device":"'\$VIEW'"}]}'; cat; exit \$VIEW_EXIT ;;
esac
END
chmod +x drbdadm resource.d/*; losetup --find --show copy`

func TestRunOnACrashedFileSystem(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("root is needed")
	}
	for _, fsType := range []string{"ext4", "xfs"} {
		t.Run(fsType, func(t *testing.T) {
			if _, err := output(t.Context(), "sh", "-c", "grep -w $0 /proc/filesystems && command -v mkfs.$0", fsType); err != nil {
				t.Skip("the kernel and mkfs must support", fsType)
			}
			dir := t.TempDir()
			loop, err := output(t.Context(), "sh", "-ec", crashedDisk, "sh", dir, fsType)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _, _ = output(t.Context(), "losetup", "-d", loop) }()
			t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
			t.Setenv("VIEW", loop)
			group := fmt.Sprintf("a drbddisk::r0 Filesystem::-Ldata::%s/data app\n", dir)
			c, _ := config.Load(configtest.Files("bcast eth0\nnode a b\n", "auth 1\n1 crc\n", group), config.Env{Hostname: "b"})
			job := Plan(c, 0)
			job.Lock, job.HaDir = drillstate.LockIn(dir), dir
			for exit, want := range []drillstate.Outcome{drillstate.Passed, drillstate.NotRun} {
				t.Setenv("VIEW_EXIT", fmt.Sprint(exit))
				var lines []string
				got := Run(t.Context(), job, func(context.Context) string { return "" }, func(line string) { lines = append(lines, line) })
				if text := strings.Join(lines, "\n"); got.Outcome != want || !strings.Contains(text, "ok    fsck of /dev/drbd7") {
					t.Errorf("when drbdadm exits with %d: got %+v, want %s\n%s", exit, got, want, text)
				}
			}
		})
	}
}

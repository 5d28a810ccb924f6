package drill

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
	"example.org/classicha.git/heartbeatd/service/drillstate"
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
[ -z "$3" ] || { unshare -m sh -ec 'mount -o loop copy data; umount data'; debugfs -w -R "$3" copy >&2; }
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
	for _, test := range []struct {
		mkfs, change, viewExit string
		want                   drillstate.Outcome
	}{
		{"xfs", "", "0", drillstate.Passed},
		{"ext4 -O orphan_file,fast_commit", "", "0", drillstate.Passed},
		{"ext4", "ssv free_blocks_count 7", "1", drillstate.NotRun},
		{"ext4", "clri <2>", "0", drillstate.Failed},
		{"ext4", "clri /lost+found", "0", drillstate.Failed},
	} {
		t.Run(strings.Fields(test.mkfs)[0], func(t *testing.T) {
			fsType := strings.Fields(test.mkfs)[0]
			if _, err := output(t.Context(), "sh", "-c", "grep -w $0 /proc/filesystems && command -v mkfs.$0 && command -v ss", fsType); err != nil {
				t.Skip("ss is needed, and the kernel and mkfs must support", fsType)
			}
			dir := t.TempDir()
			loop, err := output(t.Context(), "sh", "-ec", crashedDisk, "sh", dir, test.mkfs, test.change)
			if err != nil && strings.Contains(err.Error(), "Invalid filesystem option") {
				t.Skip("e2fsprogs 1.47 is needed")
			}
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _, _ = output(t.Context(), "losetup", "-d", loop) }()
			t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
			t.Setenv("VIEW", loop)
			t.Setenv("VIEW_EXIT", test.viewExit)
			got, text := drillOf(t, dir, fmt.Sprintf("drbddisk::r0 Filesystem::-Ldata::%s/data app", dir))
			if got.Outcome != test.want || strings.Contains(text, "ok    fsck of /dev/drbd7") == (test.want == drillstate.Failed) {
				t.Errorf("%+v: got %+v\n%s", test, got, text)
			}
		})
	}
}

func TestACommandRunsBetweenTheMountAndTheStart(t *testing.T) {
	if _, err := output(t.Context(), "sh", "-c", "command -v mkfs.ext4 && command -v ss"); err != nil || os.Geteuid() != 0 {
		t.Skip("root, mkfs.ext4 and ss are needed")
	}
	dir := t.TempDir()
	loop, err := output(t.Context(), "sh", "-ec", crashedDisk, "sh", dir, "ext4", "")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = output(t.Context(), "losetup", "-d", loop) }()
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	t.Setenv("VIEW", loop)
	mirrored := fmt.Sprintf("drbddisk::r0 Filesystem::-Ldata::%s/data app", dir)
	for _, test := range []struct {
		group, command, viewExit, prints string
		want                             drillstate.Outcome
	}{
		{mirrored, `cat data/table; echo '{"Kind":"finished"}' >&2; touch left; sleep 600 &`, "0", `\| row\n.*\| \{"Kind".*\nok +the command: \d.*\nok +start of app`, drillstate.Passed},
		{mirrored, "exit 7", "0", "FAIL +the command: exit status 7 after", drillstate.Failed},
		{mirrored, "exit 7", "1", "copy of r0 has failed", drillstate.NotRun},
		{"Filesystem::/dev/sdz::/mnt::ext4 app", "true", "0", "the command was not run", drillstate.NotRun},
		{mirrored, "rm data/table", "0", "FAIL +start of app", drillstate.Failed},
	} {
		t.Setenv("VIEW_EXIT", test.viewExit)
		got, text := rehearsalOf(t, dir, test.group, Rehearsal{Command: test.command, Dir: dir})
		_, err := os.Stat(dir + "/left")
		if got.Outcome != test.want || !regexp.MustCompile(test.prints).MatchString(text+got.Reason) || err == nil {
			t.Errorf("%+v: got %+v\n%s", test, got, text)
		}
	}
}

func drillOf(t *testing.T, dir, group string) (result drillstate.Result, printed string) {
	return rehearsalOf(t, dir, group, Rehearsal{})
}

func rehearsalOf(t *testing.T, dir, group string, before Rehearsal) (result drillstate.Result, printed string) {
	c, _ := config.Load(configtest.Files("bcast eth0\nnode a b\n", "auth 1\n1 crc\n", "a "+group+"\n"), config.Env{Hostname: "b"})
	job := Plan(c, 0)
	job.Lock, job.HaDir, job.Before = drillstate.LockIn(dir), dir, before
	result = Run(t.Context(), job, func(context.Context) string { return "" }, func(line string) { printed += line + "\n" })
	return result, printed
}

package mounts

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

const rootLine = "30 1 8:1 / / rw - ext4 /dev/sda1 rw\n"

func TestParse(t *testing.T) {
	long := strings.Repeat("/layer", 20000)
	for name, c := range map[string]struct{ line, want string }{
		"escapes":         {`61 30 7:3 / /a\040b\011c\012d\134e rw shared:1 master:2 - ext4 /dev/my\040disk\043 rw`, "7:3|/a b\tc\nd\\e|ext4|/dev/my disk#"},
		"final escape":    {`61 30 7:3 / /a\040 rw - ext4 /dev/drbd0 rw`, "7:3|/a |ext4|/dev/drbd0"},
		"deleted root":    {`61 30 7:3 /dir//deleted /srv rw - ext4 /dev/drbd0 rw`, "7:3|/srv|ext4|/dev/drbd0"},
		"empty source":    {`61 30 0:40 / /srv rw - tmpfs  rw`, "0:40|/srv|tmpfs|"},
		"dash as source":  {`61 30 0:40 / /srv rw - fuse.drbdd - rw`, "0:40|/srv|fuse.drbdd|-"},
		"long options":    {"61 30 0:41 / /srv rw - overlay overlay lowerdir=" + long, "0:41|/srv|overlay|overlay"},
		"long everything": {"61 30 7:3 " + long + " " + long + " rw - ext4 " + long + " " + long, "7:3|" + long[:maxField] + "|ext4|" + long[:maxField]},
		"malformed":       {"broken line", ""},
	} {
		var got []string
		for _, m := range Parse(rootLine + c.line + "\n" + rootLine) {
			got = append(got, fmt.Sprintf("%d:%d|%s|%s|%s", m.Major, m.Minor, m.Mountpoint, m.FSType, m.Source))
		}
		const root = "8:1|/|ext4|/dev/sda1"
		want := slices.DeleteFunc([]string{root, c.want, root}, func(s string) bool { return s == "" })
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %.80q, want %.80q", name, got, want)
		}
	}
}

func TestRead(t *testing.T) {
	for _, proc := range []string{Self, fmt.Sprintf("/proc/%d", os.Getpid())} {
		table, err := Read(proc)
		if !slices.ContainsFunc(table, func(m *Mount) bool { return m.Mountpoint == "/proc" && m.FSType == "proc" }) {
			t.Errorf("the %d mounts of %s do not include /proc (error: %v)", len(table), proc, err)
		}
	}
	if _, err := Read("/proc/0"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a process that does not exist gives the error %v", err)
	}
}

// FuzzParse checks that no text hides the mount on the line after it.
func FuzzParse(f *testing.F) {
	f.Add(rootLine)
	f.Add(`1 2 3 4 \0 6 - - - -`)
	f.Fuzz(func(t *testing.T, text string) {
		table := Parse(text + "\n" + rootLine)
		if len(table) == 0 || table[len(table)-1].Source != "/dev/sda1" {
			t.Errorf("the mount after %q is missing", text)
		}
	})
}

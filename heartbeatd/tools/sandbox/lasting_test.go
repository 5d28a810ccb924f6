package sandbox

import (
	"errors"
	"os"
	"slices"
	"testing"

	"example.org/classicha.git/internal/mounts"
)

const fstab = `UUID=1 / ext4 defaults 0 1
/dev/sdb /data\040set/ xfs nofail
/dev/sdc /backup ext4 rw,noauto
/dev/sdd /media/usb ext4 x-systemd.automount
#/dev/sde /old ext4 defaults
`

func TestDiskThatIsMountedForAWhileGetsNoOverlay(t *testing.T) {
	want := map[string]bool{
		"8:1 / / rw - ext4":              true,
		"8:1 /x /bind rw - ext4":         true,
		"8:2 / /var rw - ext4":           true,
		`8:16 / /data\040set rw - xfs`:   true,
		"8:32 / /backup rw - ext4":       false,
		"8:48 / /media/usb rw - ext4":    false,
		"8:64 / /old rw - ext4":          false,
		"8:80 / /mnt/programs rw - ext4": true,
		"8:96 / /var/backups rw - ext4":  false,
		"0:30 / /var/log/app rw - tmpfs": true,
	}
	var table []*mounts.Mount
	for line := range want {
		table = append(table, mounts.Parse("2 1 "+line+" source rw")...)
	}
	l := lasting{atBoot: parseFstab(fstab), named: []string{"/mnt/programs/bin/app"}}
	for line, included := range want {
		if got := l.includes(mounts.Parse("2 1 " + line + " source rw")[0], table); got != included {
			t.Errorf("%s: got %t", line, got)
		}
	}
}

func TestMountPointThatIsALink(t *testing.T) {
	etc := t.TempDir()
	table := "/dev/sdb " + etc + "/absolute ext4\n/dev/sdc " + etc + "/relative ext4\n"
	err := errors.Join(os.Symlink("/data/", etc+"/absolute"), os.Symlink("disks/c", etc+"/relative"), os.WriteFile(etc+"/fstab", []byte(table), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := mountedAtBoot(etc), []string{"/data", etc + "/disks/c"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

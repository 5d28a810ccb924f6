package audit

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// superblocks says where ext2, ext3 and ext4, and XFS, keep their magic number, UUID and label.
var superblocks = []struct {
	magic                             string
	magicAt, uuidAt, labelAt, labelTo int
}{
	{"\x53\xef", 1080, 1128, 1144, 1160},
	{"XFSB", 0, 32, 108, 120},
}

// aliases returns further names of a mirror's devices. Their links may be missing on a standby, so the UUID and the
// label are read from the backing disk.
func (a *audit) aliases(m mirror) (names []string) {
	for _, disk := range m.Disks {
		names = append(names, "/dev/drbd/by-disk/"+strings.TrimPrefix(disk, "/dev/"))
		f, err := os.OpenFile(a.Root+a.device(disk), os.O_RDONLY|unix.O_NONBLOCK, 0)
		if err != nil {
			continue
		}
		b := make([]byte, 2048)
		_, err = f.ReadAt(b, 0)
		_ = f.Close()
		for _, s := range superblocks {
			if err != nil || !strings.HasPrefix(string(b[s.magicAt:]), s.magic) {
				continue
			}
			id := b[s.uuidAt:]
			names = append(names, fmt.Sprintf("UUID=%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:16]))
			if label, _, _ := strings.Cut(string(b[s.labelAt:s.labelTo]), "\x00"); label != "" {
				names = append(names, "LABEL="+label)
			}
		}
	}
	return names
}

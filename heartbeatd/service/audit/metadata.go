package audit

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/wording"
)

// checkMetadata reports the mirrors that cannot attach their disk.
func (a *audit) checkMetadata() {
	for _, m := range a.mirrors {
		if m.Stacked { // Its disk can be read only where the lower resource is Primary.
			continue
		}
		missing := func(disk string) {
			if !strings.HasPrefix(disk, "/dev/") { // The verbs create a file only after they have checked the configuration.
				a.add(config.Fail, m.by.Pos, `mount its file system, correct drbd.conf, or create it with "hb disk replace"`,
					"the file %s does not exist on %s, so the DRBD resource %s "+NoMetadata, disk, a.Name, m.Name)
				return
			}
			a.add(config.Fail, m.by.Pos, "attach the disk, or correct drbd.conf", "the disk %s of the DRBD resource %s does not exist on %s", disk, m.Name, a.Name)
		}
		for _, disk := range m.Disks { // A mirror that is up does not read drbd.conf until the next boot.
			if path.IsAbs(disk) && !a.exists(disk) {
				missing(disk)
			}
			a.checkBackingFile(m, disk)
		}
		for _, area := range m.Metadata {
			super, err := readSuper(a.Root+a.device(area.Device), area.Index)
			switch {
			case errors.Is(err, fs.ErrNotExist):
				missing(area.Device)
			case super != nil && super.Seal != (metadata.Seal{}) && slices.Contains(m.Disks, area.Device):
				a.add(config.Info, m.by.Pos, "never mount it directly, or convert it; see LIMITS in drbdd(8)",
					"%s on %s keeps the metadata format of 0.3.0 for its snapshots, so util-linux 2.40 and later takes it for a plain file system", area.Device, a.Name)
			case super != nil || a.Attached(m.Name): // The metadata of an attached disk that has grown is not yet at its end.
			case err != nil:
				a.add(config.Info, m.by.Pos, rootHint(err), "cannot tell whether %s has DRBD metadata on %s: %v", area.Device, a.Name, wording.Pathless(err))
			default:
				a.add(config.Fail, m.by.Pos, "for a new mirror, run hb init --apply or drbdadm create-md "+m.Name+"; if the disk was enlarged, run drbdadm up "+m.Name+" instead",
					"%s "+NoMetadata+" on %s, so the resource %s cannot attach its disk", area.Device, a.Name, m.Name)
			}
		}
	}
}

// readSuper returns a superblock of DRBD 8 or 9, or nil. Of the latter it has only the magic number. index is that of drbdmeta.
func readSuper(device, index string) (*metadata.Superblock, error) {
	x, err := metadata.ParseIndex(index)
	if err != nil {
		return nil, err
	}
	f, err := os.OpenFile(device, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, err
	}
	offset := x.SuperOffset(size)
	if offset < 0 || offset+metadata.SuperSize > size {
		return nil, nil
	}
	// DRBD writes around the page cache, which may still hold an older block.
	_ = unix.Fadvise(int(f.Fd()), offset, metadata.SuperSize, unix.FADV_DONTNEED)
	block := make([]byte, metadata.SuperSize)
	if _, err := f.ReadAt(block, offset); err != nil {
		return nil, err
	}
	if s, err := metadata.ParseSuperblock(block); err == nil || errors.Is(err, metadata.ErrV09) {
		return &s, nil
	}
	return nil, nil
}

// rootHint is the remedy for an error that kept the audit from looking.
func rootHint(err error) string {
	switch {
	case errors.Is(err, errNotMounted):
		return "run hb check on the active node"
	case errors.Is(err, fs.ErrPermission) && os.Geteuid() != 0:
		return "run hb check as root"
	}
	return ""
}

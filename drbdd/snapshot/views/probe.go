package views

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
)

// FileSystem says how to mount a view without affecting the mirrored device or the host.
type FileSystem struct{ Type, Options string }

var (
	// XFS refuses a second mount with the same UUID, so a view without nouuid would make a failover fail.
	XFS = FileSystem{"xfs", "nouuid"}
	// Ext4 also mounts ext2 and ext3. The option overrides errors=panic in the super block, because a view may fail.
	Ext4 = FileSystem{"ext4", "errors=remount-ro"}
)

// Fields of the ext4 super block, as offsets into the device.
const (
	extMagic        = 1024 + 0x38
	extCompat       = 1024 + 0x5c
	extJournalInode = 1024 + 0xe0
	extHasJournal   = 0x4
	probeSize       = 2048
)

// ProbeFileSystem identifies the file system on a device.
func ProbeFileSystem(device string) (FileSystem, error) {
	f, err := os.Open(device)
	if err != nil {
		return FileSystem{}, err
	}
	defer func() { _ = f.Close() }()
	head, err := io.ReadAll(io.LimitReader(f, probeSize))
	if err != nil {
		return FileSystem{}, err
	}
	return identify(head)
}

func identify(head []byte) (FileSystem, error) {
	le := binary.LittleEndian
	switch {
	case bytes.HasPrefix(head, []byte("XFSB")):
		return XFS, nil
	case len(head) < probeSize || le.Uint16(head[extMagic:]) != 0xef53:
		return FileSystem{}, errors.New("it has no ext2, ext3, ext4 or XFS file system")
	case le.Uint32(head[extCompat:])&extHasJournal != 0 && le.Uint32(head[extJournalInode:]) == 0:
		return FileSystem{}, errors.New("its file system has an external journal, and a mount would write to the real one")
	}
	return Ext4, nil
}

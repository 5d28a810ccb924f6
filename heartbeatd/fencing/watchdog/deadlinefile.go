package watchdog

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"os"
	"time"

	"example.org/classicha.git/internal/proc"
)

// deadlineFile holds one deadlineRecord. Without a file, it does nothing.
type deadlineFile struct{ f *os.File }

type deadlineRecord struct {
	Device   uint32        // This is the checksum of the device's path.
	Deadline time.Duration // It counts from the boot. Zero means that there is none.
	Fixed    time.Duration
}

// sinceBoot is replaced in tests.
var sinceBoot = proc.Uptime

func openDeadlineFile(path string) deadlineFile {
	f, _ := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600) // The daemon reports an unusable directory.
	return deadlineFile{f}
}

func (d deadlineFile) write(device string, within, fixed time.Duration) {
	r := deadlineRecord{Device: crc32.ChecksumIEEE([]byte(device)), Fixed: fixed}
	if within > 0 {
		r.Deadline = sinceBoot() + within
	}
	_ = binary.Write(io.NewOffsetWriter(d.f, 0), binary.LittleEndian, r)
}

// read returns the time that is left, which is 0 only if there is no deadline.
func (d deadlineFile) read(device string) (left, fixed time.Duration) {
	var r deadlineRecord
	if binary.Read(d.f, binary.LittleEndian, &r) != nil || r.Device != crc32.ChecksumIEEE([]byte(device)) {
		return 0, 0
	}
	if r.Deadline == 0 {
		return 0, r.Fixed
	}
	return max(r.Deadline-sinceBoot(), time.Nanosecond), r.Fixed
}

func (d deadlineFile) close() { _ = d.f.Close() }

package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path/filepath"
	"time"

	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/writer"
)

// A detach stores the checksums of the blocks that a mount changes, so that the next attach notices a backing disk that
// was written past the mirror.

const (
	sampleSize = 4096
	// fingerprintLimit is how long a detach waits for a disk that may have begun to hang.
	fingerprintLimit = 3 * time.Second
)

// superBlocks are the places of the super block: ext4 and XFS, btrfs, then the first partition or logical volume, and the
// data of LUKS 1 and 2.
var superBlocks = [...]int64{0, 64 << 10, 1 << 20, 2 << 20, 16 << 20}

// fingerprint is the content of drbd-minor-N.fingerprint.
type fingerprint struct {
	// Token is the ChecksumToken of the last attach. Every attach by any release replaces it, and DRBD erases it.
	Token uint64 `json:"token"`
	Size  int64  `json:"size"` // The data had this many bytes.
	// Sums has the CRC-32 of each of the superBlocks within that size.
	Sums []uint32 `json:"sums"`
}

func (v *volume) fingerprintFile() durable.File {
	return durable.File{Path: filepath.Join(v.r.s.set.StateDir, fmt.Sprintf("drbd-minor-%d.fingerprint", v.minor)), Mode: 0o600}
}

func sample(disk io.ReaderAt, size int64) (sums []uint32, err error) {
	block := make([]byte, sampleSize)
	for _, at := range superBlocks {
		if at+sampleSize > size {
			break
		}
		if _, err := disk.ReadAt(block, at); err != nil {
			return nil, err
		}
		sums = append(sums, crc32.ChecksumIEEE(block))
	}
	return sums, nil
}

// differsFrom ignores a later block that has become zero, because some disks erase a discarded block when they like.
func (f fingerprint) differsFrom(sums []uint32) bool {
	zeroes := crc32.ChecksumIEEE(make([]byte, sampleSize))
	for i, sum := range sums[:min(len(sums), len(f.Sums))] {
		if sum != f.Sums[i] && (i == 0 || sum != zeroes) {
			return true
		}
	}
	return false
}

// closeDisk closes a disk that the core has released. It is called in the loop.
func (v *volume) closeDisk(st *store) {
	if st.sums == nil || st.closed != nil || v.evicted.Load() != nil { // There is no state directory, or the disk is faulty.
		go st.close()
		return
	}
	v.r.s.sumTasks.add(v.minor, func() {
		f, sampled := fingerprint{Token: st.sums.Token, Size: st.usable}, make(chan []uint32, 1)
		go func() {
			var sums []uint32
			if st.data.Sync() == nil { // A power cut could change what is only in the cache.
				sums, _ = sample(st.data, f.Size)
			}
			st.close()
			sampled <- sums
		}()
		select {
		case f.Sums = <-sampled:
		case <-time.After(fingerprintLimit):
		}
		if f.Sums == nil {
			return
		}
		data, _ := json.Marshal(f) // It has only numbers.
		if err := writer.Write(v.fingerprintFile(), append(data, '\n')); err != nil {
			v.r.s.logf(replica.Warn, v, "the next attach cannot notice direct writes to the backing disk: %v", err)
		}
	})
}

// awaitClosed returns when other programs can open the disk that was detached last.
func (v *volume) awaitClosed(ctx context.Context) {
	select {
	case <-v.r.s.sumTasks.add(v.minor, func() {}):
	case <-time.After(fingerprintLimit):
	case <-ctx.Done():
	}
}

// checkFingerprint marks a disk that was written since its detach, and consumes the fingerprint.
func (v *volume) checkFingerprint(st *store, at *replica.Attach) error {
	if v.r.s.set.StateDir == "" {
		return nil
	}
	<-v.r.s.sumTasks.add(v.minor, func() {})
	file := v.fingerprintFile()
	data, err := infile.Read(file.Path, infile.State)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var f fingerprint
	if json.Unmarshal(data, &f) == nil && f.Token != 0 && f.Token == at.Super.ChecksumToken && f.Size <= st.usable && at.Super.Flags.DState() != "Inconsistent" {
		// A block that cannot be read must not keep the disk from the attach that repairs it.
		if sums, _ := sample(st.data, f.Size); f.differsFrom(sums) {
			at.Super.WrittenDirectly()
			if err := (&mdio.Store{Dev: st.meta, Layout: at.Layout}).WriteSuper(at.Super); err != nil {
				return err
			}
			v.r.s.logf(replica.Warn, v, "%s was written directly while it was detached; it is now Outdated, and needs a full resync", st.where.device)
		}
	}
	_ = writer.Remove(file) // If it stays, it has the token of an earlier attach.
	return nil
}

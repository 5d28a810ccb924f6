package daemon

import (
	"errors"
	"testing"

	"example.org/classicha.git/drbdd/blockdev/disk/disktest"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

func TestBackingReader(t *testing.T) {
	d := disktest.New(1<<20, disktest.Options{})
	defer func() { _ = d.Close() }()
	d.Bad(0, 512, true, false, nil)
	r := backingReader{disk: d, lost: snapstore.Ranges{{Off: 4096, Len: 4096}}, repair: func(_, _ int64) { d.Mend() }}
	if _, err := r.ReadAt(make([]byte, 4096), 0); err != nil {
		t.Errorf("the read of a repaired sector failed: %v", err)
	}
	if _, err := r.ReadAt(make([]byte, 8192), 0); !errors.Is(err, snapstore.ErrUnreadable) {
		t.Errorf("the read of a lost block returned %v", err)
	}
}

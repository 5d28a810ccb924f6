package snapshots

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// This file has the snapshots of standby drills. A drill can be repeated, so its snapshot gives way to everything else.
// A resource without a store gets a temporary one, which exists only during a drill. Nothing in it outlives the process,
// so it needs neither a seal nor a flush, and the mirror does not depend on its file system between drills.

const (
	drillPrefix = "drill-"
	// temporaryDelay is the longest time for which a write waits for a temporary store.
	temporaryDelay = time.Second
	// A temporary store grows as needed, up to a quarter of the free space.
	minTemporary, maxTemporary = 32 << 20, 4 << 30
)

// NewTemporary makes the Manager of a resource that has no store. It serves only TakeForDrill, and needs no call of Run.
func NewTemporary(host Host) *Manager {
	m := New(snapconfig.Config{Path: filepath.Join(host.StateDir, drillPrefix+host.Resource), WhenFull: snapconfig.Drop}, host)
	m.temporary, m.openFile = true, func() (storeFile, error) { return openTemporary(m.config.Path, host.DevDir) }
	return m
}

// TakeForDrill is Take for a view that a full store drops before any other snapshot, even with when-full=hold.
func (m *Manager) TakeForDrill(ctx context.Context) (string, error) {
	name, err := m.Take(ctx, drillPrefix+strings.ToLower(rand.Text()[:8]), View)
	if err != nil {
		m.closeIfUnused()
	}
	return name, err
}

func isDrill(name, reason string) bool { return reason == View && strings.HasPrefix(name, drillPrefix) }

// Release deletes the snapshot of a view. If another view pins it, that view deletes it. If the store is closed, the next
// attach does.
func (m *Manager) Release(name string) {
	_ = m.Delete(name)
	m.closeIfUnused()
}

func (m *Manager) closeIfUnused() {
	if s := m.current.Load(); m.temporary && s.alive() && len(s.store.List()) == 0 {
		s.close()
	}
}

func (s *session) formatTemporary() error {
	var fs unix.Statfs_t
	err := s.watch(func() error { return unix.Statfs(s.m.host.StateDir, &fs) })
	if err != nil {
		return err
	}
	free := int64(fs.Bavail * uint64(fs.Bsize))
	if free/4 < minTemporary {
		return fmt.Errorf("a drill needs %d MiB of free space in %s, which has %d MiB", 4*minTemporary>>20, s.m.host.StateDir, free>>20)
	}
	s.store, err = snapstore.Format(watchedFile{s}, min(free/4, maxTemporary)>>20<<20, s.options())
	return err
}

// temporaryFile has no name, so the kernel frees its space however the daemon ends.
type temporaryFile struct{ *osFile }

func openTemporary(path, devDir string) (storeFile, error) {
	_ = os.Mkdir(filepath.Dir(path), 0o755) // CreateTemp reports what matters.
	if err := checkLocation(path, devDir); err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(filepath.Dir(path), "."+drillPrefix)
	if err != nil {
		return nil, err
	}
	return temporaryFile{&osFile{f: f}}, os.Remove(f.Name())
}

func (t temporaryFile) WriteAt(p []byte, off int64) (int, error) { return t.f.WriteAt(p, off) }
func (temporaryFile) Sync() error                                { return nil }

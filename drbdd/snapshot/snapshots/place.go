package snapshots

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/mounts"
	"example.org/classicha.git/internal/writer"
)

// This file records where a store was last used. Otherwise a mistyped path or a missing mount would get a new store,
// whose seal invalidates the snapshots of the real one.

// place is the content of the record (snapshot-store 9).
type place struct {
	Path  string `json:"path"` // without symbolic links
	Mount string `json:"mount"`
}

func placeOf(path string) (place, error) {
	p := place{Path: resolved(path)}
	table, err := mounts.Read(mounts.Self)
	if m := mounts.Holding(table, p.Path); m != nil {
		p.Mount = m.Mountpoint
	}
	return p, err
}

func (h Host) placeFile() durable.File {
	return durable.File{Path: filepath.Join(h.StateDir, "drbd-resource-"+url.PathEscape(h.Resource)+".store"), Mode: 0o600}
}

// recordPlace does not wait for the result, because the store works without the record.
func (h Host) recordPlace(p place) {
	if data, err := json.Marshal(p); err == nil && h.StateDir != "" {
		writer.Reserve(h.placeFile())
		writer.Submit(writer.Request{Op: writer.OpWrite, File: h.placeFile(), Data: append(data, '\n')})
	}
}

func (h Host) lastPlace() (p place, ok bool) {
	if h.StateDir == "" {
		return p, false
	}
	data, err := infile.Read(h.placeFile().Path, infile.State)
	ok = err == nil && json.Unmarshal(data, &p) == nil && filepath.IsAbs(p.Path)
	return p, ok
}

// checkMounted refuses to create a file below the empty mount point of the store's file system.
func (h Host) checkMounted(now place) error {
	if _, err := os.Stat(now.Path); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if last, ok := h.lastPlace(); ok && now.Path == last.Path && !strings.HasPrefix(now.Mount, last.Mount) {
		return fmt.Errorf("%s is not mounted; mount it, or create an empty file to start a new store", last.Mount)
	}
	return nil
}

// KeepLastStore returns a Manager for the store that was last used, if that has valid snapshots of the disk which the
// configured file lacks. Otherwise it returns m, which must not be in use yet.
func (m *Manager) KeepLastStore(at *replica.Attach) *Manager {
	vol, seal := at.Vol, at.Super.Seal
	found := make(chan string, 1)
	go func() {
		defer close(found)
		last, ok := m.host.lastPlace()
		if ok && last.Path != m.config.Path && !bytes.Equal(m.host.head(last.Path), m.host.head(m.config.Path)) &&
			peekSealRecord(last.Path, m.host.DevDir).accepts(vol, seal) && hasSnapshots(last.Path) {
			found <- last.Path
		}
	}()
	config := m.config
	select {
	case config.Path = <-found:
	case <-time.After(longestHang):
		return m
	}
	if config.Path == "" {
		return m
	}
	kept := New(config, m.host)
	kept.health.misassigned = fmt.Sprintf("drbdd.cf names the store %s, but the snapshots of %s are in %s, which stays in use; "+
		"correct snapshot-store or delete the snapshots, and restart drbdd", m.config.Path, m.host.Resource, config.Path)
	m.host.Log(replica.Error, "snapshots: "+kept.health.misassigned)
	return kept
}

// head returns the part of a file that has the headers, which change with each update of a store. It tells a current
// copy of a store from an older one with the same seal.
func (h Host) head(path string) []byte {
	if checkPath(path, h.DevDir) != nil {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	data, _ := io.ReadAll(io.LimitReader(f, 64<<10))
	return data
}

func hasSnapshots(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	store, err := snapstore.Open(unchangedFile{f}, snapstore.Options{})
	return err == nil && len(store.List()) > 0
}

// unchangedFile discards the writes of a store's recovery.
type unchangedFile struct{ io.ReaderAt }

func (unchangedFile) WriteAt(p []byte, _ int64) (int, error) { return len(p), nil }
func (unchangedFile) Sync() error                            { return nil }

package reload

import (
	"os"
	"path/filepath"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

// Stamps has the modification time of each configuration file that exists.
type Stamps = map[string]time.Time

var fileNames = []string{config.AuthkeysName, config.HACfName, config.ExtName, config.HaresourcesName}

// ReadStamps returns the present stamps of the files in dir.
func ReadStamps(dir string) Stamps {
	stamps := Stamps{}
	for _, name := range fileNames {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil {
			stamps[name] = info.ModTime()
		}
	}
	return stamps
}

// Tracker knows which files have changed since they were loaded. It is safe for concurrent use, and does no I/O.
type Tracker struct {
	mu           sync.Mutex
	loaded, seen Stamps
}

// Loaded records that the files with these stamps are in use.
func (t *Tracker) Loaded(stamps Stamps) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.loaded, t.seen = stamps, stamps
}

// Seen records the stamps of the files on disk, and returns the names of those that are not in use.
func (t *Tracker) Seen(stamps Stamps) []string {
	t.mu.Lock()
	t.seen = stamps
	t.mu.Unlock()
	changed, _ := t.Status()
	return changed
}

// Status returns the names of the files that await a reload, and the time of the newest file in use.
func (t *Tracker) Status() (changed []string, newest time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range fileNames {
		if !t.loaded[name].Equal(t.seen[name]) {
			changed = append(changed, name)
		}
		if t.loaded[name].After(newest) {
			newest = t.loaded[name]
		}
	}
	return changed, newest
}

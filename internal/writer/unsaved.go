package writer

import (
	"context"
	"io/fs"
	"maps"
	"slices"
	"sync"

	"example.org/classicha.git/internal/infile"
)

// unsaved holds the requests of Keep that are not known to be on disk, by path.
var unsaved = struct {
	sync.Mutex
	byPath map[string]*kept
}{byPath: map[string]*kept{}}

type kept struct {
	Request
	failed bool // its last attempt has ended with an error
}

// Keep is Submit for a write or removal that must take effect sooner or later. Until it has succeeded or a newer request
// has replaced it, ReadFile returns its content, a Watch of its directory repeats it, and Unsaved lists it.
func Keep(r Request) <-chan error {
	k := &kept{Request: r}
	unsaved.Lock()
	unsaved.byPath[r.File.Path] = k
	unsaved.Unlock()
	result := make(chan error, 1)
	dispatch(r, func(err error) {
		saved(k, err)
		result <- err
	})
	return result
}

// KeepAndWait is Keep that waits at most Timeout for the result.
func KeepAndWait(r Request) error {
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	return await(ctx, r, Keep(r))
}

func saved(r *kept, err error) {
	unsaved.Lock()
	defer unsaved.Unlock()
	if r.failed = err != nil; !r.failed && unsaved.byPath[r.File.Path] == r {
		delete(unsaved.byPath, r.File.Path)
	}
}

// forget drops the unsaved request that r replaces.
func forget(r Request) {
	if r.changes() {
		unsaved.Lock()
		defer unsaved.Unlock()
		delete(unsaved.byPath, r.File.Path)
	}
}

// retry submits the failed requests again. It holds the lock meanwhile, so that none overtakes a newer request.
// A request that is still waiting is left alone: its copy would replace it, and its caller would get ErrReplaced.
func retry() {
	unsaved.Lock()
	defer unsaved.Unlock()
	for _, r := range unsaved.byPath {
		if r.failed {
			r.failed = false
			dispatch(r.Request, func(err error) { go saved(r, err) })
		}
	}
}

// Unsaved lists what a daemon that restarts in place must pass to Keep again afterwards.
func Unsaved() (list []Request) {
	unsaved.Lock()
	defer unsaved.Unlock()
	for _, path := range slices.Sorted(maps.Keys(unsaved.byPath)) {
		list = append(list, unsaved.byPath[path].Request)
	}
	return list
}

// Pending returns what ReadFile would, if the newest content of the file is not on disk yet.
func Pending(path string) (data []byte, pending bool, err error) {
	unsaved.Lock()
	defer unsaved.Unlock()
	switch r := unsaved.byPath[path]; {
	case r == nil:
		return nil, false, nil
	case r.Op == OpRemove:
		return nil, true, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
	default:
		return slices.Clone(r.Data), true, nil
	}
}

// ReadFile returns the newest content of a state file, whether or not that has reached the disk.
func ReadFile(path string) ([]byte, error) {
	if data, pending, err := Pending(path); pending {
		return data, err
	}
	return infile.Read(path, infile.State)
}

package views

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// maxViews bounds the locked memory that the views of one resource take.
const maxViews = 16

// Set holds the open views of one resource. The zero Set is empty.
type Set struct {
	mu      sync.Mutex // never held during I/O
	views   []*View
	opening int
	sweeps  int // calls of EndAll
}

// Open opens a view.
func (s *Set) Open(spec Spec) (*View, error) {
	sweeps, err := s.reserve()
	if err != nil {
		return nil, err
	}
	v := &View{spec: spec, opened: time.Now().Truncate(time.Second), done: make(chan struct{})}
	// The ID is random, so that after a restart of the daemon an old ID or path does not name another view.
	v.Description = Description{ID: fmt.Sprintf("%08x", rand.Uint32()), Snapshot: spec.Source.Name, Since: spec.Since, Source: spec.Source, Warnings: spec.Warnings}
	err = v.open()

	s.mu.Lock()
	s.opening--
	if err == nil && s.sweeps != sweeps {
		err = fmt.Errorf("the resource was stopped while the view of %s was being opened", v.Snapshot)
	}
	if err == nil {
		s.views = append(s.views, v)
	}
	s.mu.Unlock()
	if err != nil {
		v.release()
		return nil, err
	}
	return v, nil
}

func (s *Set) reserve() (sweeps int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.live())+s.opening >= maxViews {
		return 0, fmt.Errorf("%d views are already open; close one with drbdadm view-close", maxViews)
	}
	s.opening++
	return s.sweeps, nil
}

// live forgets the views that are gone and returns the others. The caller holds mu.
func (s *Set) live() []*View {
	s.views = slices.DeleteFunc(s.views, func(v *View) bool {
		select {
		case <-v.done:
			return true
		default:
			return false
		}
	})
	return s.views
}

// List returns the views, oldest first.
func (s *Set) List() []*View {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.live())
}

// Find returns the view with this ID or device, or nil.
func (s *Set) Find(name string) *View {
	for _, v := range s.List() {
		if v.ID == name || slices.Contains(v.Paths(), name) {
			return v
		}
	}
	return nil
}

// EndAll ends all views, including those being opened, and waits until they are gone or ctx ends.
func (s *Set) EndAll(ctx context.Context, cause string) {
	s.mu.Lock()
	s.sweeps++
	s.mu.Unlock()
	list := s.List()
	for _, v := range list {
		v.spec.Warn("closing view %s of snapshot %s: %s", v.ID, v.Snapshot, cause)
		v.End(cause)
	}
	for _, v := range list {
		select {
		case <-v.done:
		case <-ctx.Done():
		}
	}
}

package writer

import (
	"errors"
	"io/fs"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"example.org/classicha.git/internal/durable"
)

// checkWait is how long a Checker waits before it takes a file system to be hanging.
const checkWait = time.Second

// Checker finds out quickly whether directories can be written right now. The zero value is ready for use.
type Checker struct {
	mu   sync.Mutex
	late map[string]<-chan error // by directory: the result of a trial that did not finish in time
}

// Check returns ErrHangs, or the error of a full, read-only or failing file system, or nil. It waits for a hanging file
// system only once.
func (c *Checker) Check(dir string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if late := c.late[dir]; late != nil && len(late) == 0 {
		return ErrHangs
	}
	delete(c.late, dir)
	result := Submit(Request{Op: opQuickTry, File: durable.File{Path: filepath.Join(dir, trialName+"2")}})
	t := time.NewTimer(checkWait)
	defer t.Stop()
	select {
	case err := <-result:
		if errno, ok := errors.AsType[syscall.Errno](err); ok && !errors.Is(errno, fs.ErrPermission) && !errors.Is(errno, fs.ErrNotExist) {
			return errno
		}
		return nil
	case <-t.C:
		if c.late == nil {
			c.late = map[string]<-chan error{}
		}
		c.late[dir] = result
		return ErrHangs
	}
}

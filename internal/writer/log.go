package writer

import (
	"bytes"
	"io/fs"
	"os"
	"sync"
	"time"

	"example.org/classicha.git/internal/durable"
)

// Stderr is the Path of a Log that stands for the daemon's standard error. Use it only if StderrIsFile.
const Stderr = "-"

// logWait is how long a Log waits for a line before it takes the file system to be hanging.
const logWait = 500 * time.Millisecond

// StderrIsFile reports whether standard error is redirected to a regular file, which can hang as any log file can.
func StderrIsFile() bool {
	st, err := os.Stderr.Stat()
	return err == nil && st.Mode().IsRegular()
}

// Log is a file that lines are appended to. It follows a rotation by itself. While the file system hangs, Write does not
// wait: up to 1 MiB of lines are queued and written later, and further lines are refused.
type Log struct {
	Path     string
	Mode     fs.FileMode // of a new file
	Owner    *Owner      // nil leaves the owner as it is
	RotateAt int64       // see Request; zero means never

	mu   sync.Mutex
	late <-chan error // the result of the last request, if that has not been received yet
}

// Write appends p.
func (l *Log) Write(p []byte) (int, error) {
	if err := l.send(opAppend, bytes.Clone(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// StartSync has the lines so far written to the disk. It neither waits nor reports a failure.
func (l *Log) StartSync() { Submit(Request{Op: opSyncLog, File: durable.File{Path: l.Path}}) }

// Close closes the file. The next Write opens it again.
func (l *Log) Close() { _ = l.send(opCloseLog, nil) }

func (l *Log) send(op Op, data []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	hangs := l.late != nil && len(l.late) == 0
	l.late = Submit(Request{Op: op, File: durable.File{Path: l.Path, Mode: l.Mode}, Data: data, Owner: l.Owner, RotateAt: l.RotateAt})
	if hangs {
		return nil
	}
	t := time.NewTimer(logWait)
	defer t.Stop()
	select {
	case err := <-l.late:
		l.late = nil
		return err
	case <-t.C:
		return nil
	}
}

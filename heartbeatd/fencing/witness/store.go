package witness

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/writer"

	"golang.org/x/sys/unix"
)

const (
	// trialEvery is how often an unchanged file is written again, to find a sick disk before a vote needs it.
	trialEvery = 5 * time.Second
	// hangsAfter is how long a write may take before it is reported.
	hangsAfter = 2 * time.Second
	// writeWait is how long an answer waits for the write of its vote.
	writeWait = 100 * time.Millisecond
	// maxHolder bounds what is read from a file: a node's name has at most 255 bytes.
	maxHolder = 512
)

// store writes the holder of one cluster's vote in the background. The witness votes even if that fails, because it never
// trusts the file alone (see quorum.Recovering).
type store struct {
	path string

	mu      sync.Mutex // guards the rest
	holder  string     // what the file should hold
	began   time.Time  // of the last write
	running chan struct{}
	problem string // found by the last write
}

// save has holder written. It waits briefly if the holder has changed and the disk is not known to hang.
func (s *store) save(holder string) {
	s.mu.Lock()
	changed := holder != s.holder
	s.holder = holder
	if s.running == nil && (changed || time.Since(s.began) >= trialEvery) {
		s.began, s.running = time.Now(), make(chan struct{})
		go s.write()
	}
	s.mu.Unlock()
	if changed {
		s.wait(writeWait)
	}
}

// wait returns when the write in progress has ended, or has taken the given time.
func (s *store) wait(limit time.Duration) {
	s.mu.Lock()
	running, left := s.running, time.Until(s.began.Add(limit))
	s.mu.Unlock()
	if running != nil {
		select {
		case <-running:
		case <-time.After(left):
		}
	}
}

func (s *store) write() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for current := false; !current; {
		holder := s.holder
		s.mu.Unlock()
		problem := writeHolder(s.path, holder)
		s.mu.Lock()
		s.problem, current = problem, holder == s.holder
	}
	close(s.running)
	s.running = nil
}

// trouble says what is wrong with the disk, or returns "".
func (s *store) trouble() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running != nil && time.Since(s.began) >= hangsAfter {
		return "a write hangs"
	}
	return s.problem
}

// writeHolder returns what is wrong with the disk, in words that are short and do not change from one write to the next.
func writeHolder(path, holder string) (problem string) {
	file := durable.File{Path: path, Mode: 0o644}
	<-writer.Submit(writer.Request{Op: writer.OpReserve, File: file}) //nolint:errcheck // The write reports the same failures.
	if err := <-writer.Submit(writer.Request{Op: writer.OpWrite, File: file, Data: []byte(holder + "\n")}); err != nil {
		if errno := unix.Errno(0); errors.As(err, &errno) {
			return errno.Error()
		}
		return "a write failed"
	}
	var st unix.Statfs_t
	if unix.Statfs(filepath.Dir(path), &st) == nil && st.Blocks > 0 && st.Bavail == 0 {
		return unix.ENOSPC.Error()
	}
	return ""
}

// readHolder reads a file that names the holder of a vote. An empty name means that the vote is free.
func readHolder(path string) (string, error) {
	b, err := infile.Read(path, maxHolder)
	if err != nil {
		return "", err
	}
	holder := strings.TrimSpace(string(b))
	if len(b) == 0 || strings.ContainsFunc(holder, func(r rune) bool { return r <= ' ' }) {
		return "", fmt.Errorf("%s is empty or damaged", path)
	}
	return holder, nil
}

// A copy of the holder in a tmpfs outlives the process, but neither a reboot nor a backup. If it agrees with the file, only
// the process was restarted, and the witness can vote at once.

// remember updates the copy. If that fails, no older copy may remain.
func remember(path, holder string) {
	if path == "" {
		return
	}
	_ = os.Remove(path)
	_ = os.WriteFile(path, []byte(holder+"\n"), 0o644) // A failure leaves no file or an empty one.
}

// remembered reports whether the copy names holder.
func remembered(path, holder string) bool {
	copied, err := readHolder(path)
	return err == nil && copied == holder && unix.Access(filepath.Dir(path), unix.W_OK) == nil
}

// memoryDir creates dir and returns it if it is in a tmpfs. Otherwise it returns "".
func memoryDir(dir string) string {
	var st unix.Statfs_t
	if os.MkdirAll(dir, 0o755) != nil || unix.Statfs(dir, &st) != nil || st.Type != unix.TMPFS_MAGIC {
		return ""
	}
	return dir
}

// reader runs functions that read a disk, one at a time, without hanging with the disk.
type reader struct{ running chan struct{} }

// within runs read and reports whether it has ended in time. If not, the caller must not touch what read writes. While an
// earlier call still hangs, within returns false at once.
func (r *reader) within(limit time.Duration, read func()) bool {
	if r.running != nil {
		select {
		case <-r.running:
		default:
			return false
		}
	}
	done := make(chan struct{})
	r.running = done
	go func() { read(); close(done) }()
	select {
	case <-done:
		return true
	case <-time.After(limit):
		return false
	}
}

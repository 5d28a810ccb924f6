// Package writer performs the file writes of a daemon, so that a sick file system cannot hold the daemon up.
//
// A thread that writes to a frozen or dead file system enters state D. No signal ends it, and its process can then neither
// exit nor execute itself again. After Start, all writes therefore happen in a child process. Without Start they happen in
// goroutines, which is enough for commands and tests.
//
// Requests for one file are carried out in the order of their submission. While one hangs, only the newest later request
// for that file waits behind it. Requests for different files do not wait for each other.
package writer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.org/classicha.git/internal/durable"
)

// Op is an operation on a file.
type Op string

// The operations. Those on state files are the methods of durable.File.
const (
	OpWrite   Op = "write"
	OpRemove  Op = "remove"
	OpReserve Op = "reserve"

	OpReadAt  Op = "read"
	OpWriteAt Op = "update"

	opTrial    Op = "trial"
	opQuickTry Op = "quick trial"
	opAppend   Op = "append"
	opSyncLog  Op = "sync"
	opCloseLog Op = "close"
)

// Request is one operation. Its JSON form is passed from one release to the next in a restart in place.
type Request struct {
	Op    Op
	File  durable.File
	Data  []byte `json:",omitempty"`
	Owner *Owner `json:",omitempty"` // of a log file
	// RotateAt is the size at which a log file is renamed to its name plus ".1". Such a file is not kept open.
	// With an Owner, both parts get that owner and the mode, even if they exist.
	RotateAt int64 `json:",omitempty"`

	Offset   int64  `json:",omitempty"` // OpReadAt and OpWriteAt begin at this byte.
	KeepFree bool   `json:",omitempty"` // OpWrite and OpWriteAt fail instead of using the last free space.
	Sync     bool   `json:",omitempty"` // OpWriteAt also syncs the file.
	Into     []byte `json:"-"`          // OpReadAt fills it, and owns it until the result arrives.
}

// Owner is the user and group that a log file is given to.
type Owner struct{ UID, GID int }

// Timeout is how long a healthy file system may take for a write.
const Timeout = 5 * time.Second

// ErrHangs is the result of a request that did not finish in time. The request may still take effect later, unless a newer
// one for the same file replaces it.
var ErrHangs = errors.New("the file system does not respond")

// ErrReplaced is the result of a request that was still waiting when a newer one for the same file arrived.
var ErrReplaced = errors.New("a newer request has replaced it")

// Submit queues a request and never waits. The channel receives the result.
func Submit(r Request) <-chan error {
	forget(r)
	result := make(chan error, 1)
	dispatch(r, func(err error) { result <- err })
	return result
}

// Do submits a request and waits until it has finished or ctx has ended.
func Do(ctx context.Context, r Request) error { return await(ctx, r, Submit(r)) }

// Settle waits at most limit until all submitted requests have finished.
func Settle(limit time.Duration) {
	for end := time.Now().Add(limit); unfinished.Load() > 0 && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}

func await(ctx context.Context, r Request, result <-chan error) error {
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return fmt.Errorf("%s %s: %w", r.Op, r.File.Path, ErrHangs)
	}
}

// Write replaces the content of a state file, and waits at most Timeout until the content is on disk.
func Write(f durable.File, data []byte) error {
	return doInTime(Request{Op: OpWrite, File: f, Data: data})
}

// Remove deletes a state file, and waits at most Timeout until that is on disk.
func Remove(f durable.File) error { return doInTime(Request{Op: OpRemove, File: f}) }

// Reserve preallocates the space of state files in the background. A Watch reports a disk that has no space for them.
func Reserve(files ...durable.File) {
	for _, f := range files {
		Submit(Request{Op: OpReserve, File: f})
	}
}

func doInTime(r Request) error {
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	return Do(ctx, r)
}

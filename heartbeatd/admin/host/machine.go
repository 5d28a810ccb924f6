package host

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/timeline"
)

// Machine is what every verb needs from a host.
type Machine interface {
	// Ping fails if the host does not answer.
	Ping(ctx context.Context) error
	// NodeName returns the name that heartbeat would use there.
	NodeName(ctx context.Context) (string, error)
	// Software returns the cluster manager that is installed.
	Software(ctx context.Context) (Software, error)
	// ReadText returns a text file, or "" if it does not exist. A missing final newline may be added.
	ReadText(ctx context.Context, path string) (string, error)
	// WritePrivate replaces a file that only root can read, atomically and durably.
	WritePrivate(ctx context.Context, path, text string) error
	// AppendRecord adds lines to the event record, whether heartbeat runs or not.
	AppendRecord(ctx context.Context, lines string) error
	// LockHolder describes the verb that still has the host's lock after waiting, or returns "".
	LockHolder(ctx context.Context, wait time.Duration) (string, error)
	// StepRunning reports whether a request that changes the host is still running.
	StepRunning(ctx context.Context) (bool, error)
}

func (m *machine) Ping(ctx context.Context) error {
	_, err := m.read(ctx, "machine.true")
	return err
}

func (m *machine) NodeName(ctx context.Context) (string, error) {
	name, err := m.read(ctx, "machine.node_name", config.NodeinfoName)
	return strings.TrimSpace(name), err
}

func (m *machine) ReadText(ctx context.Context, path string) (string, error) {
	return m.read(ctx, "machine.read_text", path)
}

// ReadText starts no process, because every hb status calls it. It returns when ctx ends, even if the disk hangs.
func (l *local) ReadText(ctx context.Context, path string) (string, error) {
	var data []byte
	done := make(chan error, 1)
	go func() {
		var err error
		data, err = os.ReadFile(path)
		done <- err
	}()
	select {
	case err := <-done:
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil
		}
		return string(data), err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func (m *machine) WritePrivate(ctx context.Context, path, text string) error {
	_, err := m.call(ctx, request{function: "machine.write_private", args: []string{path, config.StateDir}, inputs: []string{text}, changes: true})
	return err
}

func (m *machine) AppendRecord(ctx context.Context, lines string) error {
	_, err := m.call(ctx, request{function: "machine.append_record", args: []string{config.StateDir + "/" + timeline.RecordName}, inputs: []string{lines}})
	return err
}

func (m *machine) LockHolder(ctx context.Context, wait time.Duration) (string, error) {
	holder, err := m.read(ctx, "machine.lock_holder", strconv.Itoa(int(wait/time.Second)))
	return strings.TrimSpace(holder), err
}

func (m *machine) StepRunning(ctx context.Context) (bool, error) {
	out, err := m.read(ctx, "machine.step_running")
	return err == nil && out != "", err
}

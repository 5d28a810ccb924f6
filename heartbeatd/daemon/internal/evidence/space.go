package evidence

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/node/syncflags"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/proc"
)

// freezeLook is how long a child runs before it is suspected of waiting for a thaw.
const freezeLook = 200 * time.Millisecond

// mount has at most one child for each mode, so that they do not pile up on a file system that hangs.
type mount struct {
	mu       sync.Mutex
	children map[string]*child
	watch    syncflags.Watch // FollowNewFiles sets it before the first child.
}

type child struct {
	began  time.Time
	frozen atomic.Bool
	done   chan struct{}
	result proof.Space // It is valid once done is closed.
}

// child returns the running child for a directory, or starts one. It is never killed, because no signal ends a write that hangs.
func (h *Host) child(ctx context.Context, dir, mode string) *child {
	m := h.mounts[dir]
	m.mu.Lock()
	defer m.mu.Unlock()
	if c := m.children[mode]; c != nil {
		return c
	}
	c := &child{began: time.Now(), done: make(chan struct{})}
	m.children[mode] = c
	go func() { // Nobody waits for this goroutine, because its process may never end.
		c.result = h.run(context.WithoutCancel(ctx), c, dir, mode)
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.children, mode)
		close(c.done)
	}()
	return c
}

func (h *Host) run(ctx context.Context, c *child, dir, mode string) (s proof.Space) {
	args := []string{mode, dir, h.ShutdownNotes}
	var files []*os.File
	if lines := h.plan.Synced[dir]; len(lines) > 0 && (mode != modeRead || !h.plan.Enabled) {
		text, _ := json.Marshal(lines)
		args, files = append(args, string(text)), []*os.File{h.mounts[dir].watch.File}
	}
	r := proc.Run(ctx, proc.Command{
		Path: "/proc/self/exe", Args: args, Dir: "/", MaxOutput: 8192,
		Start: func(cmd *exec.Cmd) error {
			cmd.Args[0], cmd.ExtraFiles = processName, files
			return h.start(cmd)
		},
		WatchEvery: freezeLook, Watch: func(pid int) { c.frozen.Store(awaitsThaw(pid)) },
	})
	err := r.Failure()
	if err == nil {
		err = json.Unmarshal([]byte(r.Stdout), &s)
	}
	if err != nil {
		return proof.Space{Error: err.Error()}
	}
	return s
}

// FollowNewFiles applies sync_writes on a mount as soon as a new file needs it, until ctx ends. spawn starts a goroutine.
func (h *Host) FollowNewFiles(ctx context.Context, dir string, spawn func(func())) error {
	watch, err := syncflags.NewWatch()
	if err != nil {
		return err
	}
	h.mounts[dir].watch = watch
	context.AfterFunc(ctx, func() { _ = watch.File.Close() })
	spawn(func() {
		for watch.Await() == nil {
			select {
			case <-h.child(ctx, dir, modeFlags).done:
			case <-ctx.Done():
			}
		}
	})
	return nil
}

// awaitsThaw reports whether a process waits in sb_start_write. Linux has no call that says whether a file system is frozen.
func awaitsThaw(pid int) bool {
	where, _ := os.ReadFile(fmt.Sprintf("/proc/%d/wchan", pid))
	stack, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stack", pid))
	return strings.HasPrefix(string(where), "percpu_rwsem_wait") || strings.Contains(string(stack), "sb_start_write") || strings.Contains(string(stack), "mnt_want_write")
}

// await returns the result of a child, or says why there is none by the deadline.
func (c *child) await(ctx context.Context, deadline time.Time) proof.Space {
	look := time.NewTicker(freezeLook)
	defer look.Stop()
	for {
		select {
		case <-c.done:
			return c.result
		case <-ctx.Done():
			return proof.Space{Error: ctx.Err().Error()}
		case now := <-look.C:
			if c.frozen.Load() {
				return proof.Space{Outcome: proof.Frozen}
			}
			if now.After(deadline) {
				return proof.Space{Outcome: proof.Slow}
			}
		}
	}
}

func (h *Host) space(ctx context.Context, dir string) proof.Space {
	mode := modeRead
	if h.plan.Enabled {
		mode = modeWrite
	}
	c := h.child(ctx, dir, mode)
	return c.await(ctx, c.began.Add(proof.WriteLimit))
}

// Fault is the state of a file system that explains why a service fails.
type Fault string

// Neither a failover nor, as a rule, a restart helps the services on a full or frozen file system.
const (
	NoFault  Fault = ""
	Full     Fault = "full"
	Frozen   Fault = "frozen"
	ShutDown Fault = "shut down" // It must be mounted again.
)

// StorageFault returns the first file system of a group that has a fault right now.
func (h *Host) StorageFault(ctx context.Context, group int) (fault Fault, dir string) {
	for _, fs := range h.plan.Groups[group].Mounts {
		if fs.InMemory() { // The peer would begin with an empty one.
			continue
		}
		if h.mounts[fs.Dir].frozen() {
			return Frozen, fs.Dir
		}
		c := h.child(ctx, fs.Dir, modeRead)
		switch s := c.await(ctx, c.began.Add(2*time.Second)); {
		case s.Stopped:
			return ShutDown, fs.Dir
		case s.Tight():
			return Full, fs.Dir
		}
	}
	return NoFault, ""
}

func (m *mount) frozen() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.children[modeWrite]
	return c != nil && c.frozen.Load()
}

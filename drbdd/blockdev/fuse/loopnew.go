package fuse

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/devnode"
	"example.org/classicha.git/drbdd/blockdev/internal/child"
)

// A loop device keeps its queue settings and its partitions when it is detached. One that an earlier user
// set to "write through" drops every flush, so each device gets a loop device that is created for it.
// The numbers are far above those that losetup hands out, which always takes the lowest free one.
const (
	firstOwnLoop = 1000
	lastOwnLoop  = 4095 // with the largest loop.max_part, the minors end here
)

const loopControl = "/dev/loop-control"

// createLoop is newLoop; a test replaces it to stand for a container that may only use existing devices.
var createLoop = newLoop

// unusedLoop opens a loop device that is not attached: a new one if possible, else any free one.
func unusedLoop() (*loop, error) {
	ctl, err := os.OpenFile(loopControl, os.O_RDWR, 0)
	if err != nil {
		return nil, fmt.Errorf("loop devices are not available: %w", err)
	}
	defer func() { _ = ctl.Close() }()
	if l, err := createLoop(int(ctl.Fd())); err == nil {
		return l, nil
	}
	n, err := unix.IoctlRetInt(int(ctl.Fd()), unix.LOOP_CTL_GET_FREE)
	if err != nil {
		return nil, fmt.Errorf("no free loop device: %w", err)
	}
	return openLoop(n)
}

// newLoop creates a loop device and opens it. An unused device in our range was left by a process that
// was killed. It is removed in the background, so that such devices neither accumulate nor delay a promotion.
func newLoop(ctl int) (*loop, error) {
	for n := firstOwnLoop; n <= lastOwnLoop; n++ {
		err := unix.IoctlSetInt(ctl, unix.LOOP_CTL_ADD, n)
		if errors.Is(err, unix.EEXIST) {
			go (&loop{number: n}).remove()
			continue
		}
		if err != nil {
			return nil, err
		}
		l, err := openLoop(n)
		if errors.Is(err, unix.ENXIO) || errors.Is(err, os.ErrNotExist) {
			continue // another drbdd took it for a leftover
		}
		if err != nil {
			_ = unix.IoctlSetInt(ctl, unix.LOOP_CTL_REMOVE, n)
		}
		return l, err
	}
	return nil, errors.New("all loop device numbers are in use")
}

// awaitEnd gives a child that has the loop device open a moment to end, after the FUSE connection has ended.
func awaitEnd(c *child.Call) {
	if c == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = c.Wait(ctx)
}

// release closes the loop device and removes it.
func (l *loop) release() {
	l.close()
	l.remove()
}

func (l *loop) close() {
	awaitEnd(l.clearing)
	_ = devnode.DeletePartitions(l.f, l.dev) // one that is open stays; attachLoop deletes it
	_ = l.f.Close()
}

// remove removes a closed loop device if it is one of ours. The kernel refuses the removal while the
// device is open or attached; newLoop removes it later.
func (l *loop) remove() {
	if l.number < firstOwnLoop {
		return
	}
	ctl, err := os.OpenFile(loopControl, os.O_RDWR, 0)
	if err != nil {
		return
	}
	defer func() { _ = ctl.Close() }()
	if unix.IoctlSetInt(int(ctl.Fd()), unix.LOOP_CTL_REMOVE, l.number) == nil && l.madeNode {
		_ = os.Remove(l.path())
	}
}

// resetQueue undoes what an earlier user or a udev rule has set. Only the write cache decides whether
// data is safe, so only that setting can fail.
//
// It also bounds the queue, and limits discards to maxRange: see discardlimit.go.
func (l *loop) resetQueue(maxRange int64) error {
	dir, get := l.queueDir(), l.queueSetting
	set := func(name, value string) error { return child.Set(dir+name, value).Wait(context.Background()) }
	most, _ := strconv.ParseInt(get("discard_max_hw_bytes"), 10, 64)
	if maxRange > 0 {
		most = min(most, max(maxRange, 1<<20))
	}
	if strconv.FormatInt(most, 10) != get("discard_max_bytes") {
		// The kernel wants a multiple of the granularity. It refuses any value after a 0, so discards then stay off.
		_ = set("discard_max_bytes", strconv.FormatInt(most&^(1<<20-1), 10))
	}
	for name, value := range map[string]int{"nr_requests": blockdev.QueueDepth, "max_sectors_kb": blockdev.QueueRequest >> 10} {
		if want := strconv.Itoa(value); get(name) != want {
			_ = set(name, want)
		}
	}
	if get("write_cache") != "write through" {
		return nil
	}
	if err := set("write_cache", "write back"); err != nil {
		return fmt.Errorf("the loop device is set to \"write through\" and would drop every flush (%w); on the host, run: echo write back >%swrite_cache", err, dir)
	}
	return nil
}

func (l *loop) queueDir() string { return "/sys/dev/block/" + devnode.Number(l.dev) + "/queue/" }

func (l *loop) queueSetting(name string) string {
	b, _ := os.ReadFile(l.queueDir() + name)
	return strings.TrimSpace(string(b))
}

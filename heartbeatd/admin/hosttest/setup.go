package hosttest

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/internal/pace"
)

// This file implements host.Data and host.Setup.

// ZeroTime is how long a disk takes to be zeroed.
const ZeroTime = 100 * time.Millisecond

// zeroing protects the world from the only requests that a verb makes at the same time.
var zeroing sync.Mutex

// Zero takes about ZeroTime. The nodes finish in the order of their names, so that a run can be repeated.
func (h *twin) Zero(ctx context.Context, disk string, _, size int64) (int64, error) {
	pace.Sleep(ctx, ZeroTime+time.Duration(slices.Index(sortedKeys(h.Nodes), h.Name))*time.Millisecond)
	zeroing.Lock()
	defer zeroing.Unlock()
	return get(ctx, h, "Zero", func() (int64, error) {
		d := h.Disks[disk]
		if d == nil {
			return 0, fmt.Errorf("%s: %s is missing", h.Name, disk)
		}
		d.FS, d.Generations = nil, nil
		return size, nil
	})
}

func (h *twin) Allocate(ctx context.Context, file string, size int64) error {
	return h.do(ctx, "Allocate", func() error {
		if d := h.Disks[file]; d == nil {
			h.Disks[file] = &Disk{Size: size}
		} else if size > d.Size {
			d.Enlarge(size)
		}
		return nil
	})
}

// writableDisk returns the disk behind a device that can be opened for writing.
func (n *Node) writableDisk(device string) (*Disk, error) {
	m := n.mirrorAt(device)
	switch {
	case m == nil:
		return n.idleDisk(device)
	case !m.Primary:
		return nil, fmt.Errorf("%s: %s is not Primary", n.Name, device)
	}
	return n.Disks[m.Disk], nil
}

func (h *twin) Format(ctx context.Context, fs host.FileSystem) error {
	return h.do(ctx, "Format", func() error {
		d, err := h.writableDisk(fs.Device)
		if err != nil || h.mountOf(fs.Device) != "" {
			return fmt.Errorf("%s: %s cannot be formatted", h.Name, fs.Device)
		}
		d.FS = &Data{UUID: cmp.Or(fs.UUID, "chosen by mkfs"), Type: fs.Type, Inodes: fs.Inodes}
		return nil
	})
}

// mount does what mount(8) does.
func (n *Node) mount(device, dir string) error {
	if n.Mounts[dir] != "" {
		return nil
	}
	d, err := n.writableDisk(device)
	if err != nil || d.FS == nil {
		return fmt.Errorf("%s: %s cannot be mounted", n.Name, device)
	}
	n.Mounts[dir], d.FS.LastMounted = device, dir
	d.FS.Mounts++
	return nil
}

func (h *twin) Mount(ctx context.Context, fs host.FileSystem, dir string) error {
	return h.do(ctx, "Mount", func() error { return h.mount(cmp.Or(fs.Device, h.fstab()[dir]), dir) })
}

func (h *twin) Unmount(ctx context.Context, dir string) error {
	return h.do(ctx, "Unmount", func() error {
		for name, u := range h.Units {
			if u.Running && h.Mounts[dir] != "" && services.Within(u.DataDir, dir) {
				return fmt.Errorf("%s: %s is busy, because %s runs", h.Name, dir, name)
			}
		}
		delete(h.Mounts, dir)
		return nil
	})
}

func (h *twin) CreateDirs(ctx context.Context, dirs []string) error {
	return h.do(ctx, "CreateDirs", func() error {
		for _, dir := range dirs {
			if h.Dirs[dir] == nil {
				h.Dirs[dir] = &Data{}
			}
		}
		return nil
	})
}

func (n *Node) writesIn(dirs []string) map[string]int {
	writes := map[string]int{}
	for _, dir := range dirs {
		if data, _ := n.dataAt(dir); data != nil {
			maps.Copy(writes, data.Writes)
		}
	}
	return writes
}

func (h *twin) CopyData(ctx context.Context, job *storage.Job, pass host.Pass, _ func(string, int64)) error {
	method := "CopyData"
	if pass == host.EarlyPass {
		method = "CopyDataEarly"
	}
	return h.do(ctx, method, func() error {
		if err := h.mount(job.Device(), storage.Scratch); err != nil {
			return err
		}
		copied, m := h.dataAt(storage.Scratch)
		copied.Writes = h.writesIn(job.Dirs())
		h.written(h.Node, m)
		return nil
	})
}

func (h *twin) mark(ctx context.Context, method string, dirs []string, stale bool) error {
	return h.do(ctx, method, func() error {
		for _, dir := range dirs {
			if h.Dirs[dir] != nil && h.Mounts[dir] == "" {
				h.Dirs[dir].Stale = stale
			}
		}
		return nil
	})
}

func (h *twin) Retire(ctx context.Context, dirs []string, _ string) error {
	return h.mark(ctx, "Retire", dirs, true)
}

func (h *twin) Reopen(ctx context.Context, dirs []string) error {
	return h.mark(ctx, "Reopen", dirs, false)
}

func (h *twin) RequireMirror(ctx context.Context, job *storage.Job) error {
	return h.do(ctx, "RequireMirror", func() error {
		if v, err := h.volumeOf(host.Mirror{Name: job.Resource()}); err != nil || !h.sameDisk(v.Disk, job.Disk) || v.DeviceName() != job.Device() {
			return fmt.Errorf("%s: drbd.conf does not define %s on %s as the resource %s", h.Name, job.Device(), job.Disk, job.Resource())
		}
		return nil
	})
}

func (h *twin) HandOverConf(ctx context.Context, _ host.Mirror) error {
	return h.do(ctx, "HandOverConf", func() error { return nil })
}

func (h *twin) RemoveConf(ctx context.Context, _ host.Mirror) error {
	return h.do(ctx, "RemoveConf", func() error { return nil })
}

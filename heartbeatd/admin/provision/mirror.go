package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
	"example.org/classicha.git/internal/wording"
)

// This file creates a mirror.

func (c *Cluster) mirror() host.Mirror { return host.Mirror{Name: c.Job.Resource(), Conf: c.DRBDConf} }

func (c *Cluster) takeDown(ctx context.Context, h host.Host) error {
	if err := h.Unmount(ctx, storage.Scratch); err != nil {
		return err
	}
	return h.TakeDownMirror(ctx, c.Job.Resource())
}

// allocate does nothing for a block device.
func (c *Cluster) allocate(ctx context.Context, s *storage.State, n int) error {
	if d := s.Facts[n].Disk; d.File != nil {
		return c.on(n).Allocate(ctx, c.Job.Disk, d.Size)
	}
	return nil
}

// wipe removes the signatures from the disk of a node.
func (c *Cluster) wipe(ctx context.Context, s *storage.State, n int) error {
	h := c.on(n)
	if err := c.takeDown(ctx, h); err != nil {
		return err
	}
	if err := c.allocate(ctx, s, n); err != nil {
		return err
	}
	return h.WipeDisk(ctx, c.Job.Disk)
}

// erase zeroes the disks of all nodes at the same time. A repetition begins again, because nothing shows that a disk has
// stayed untouched meanwhile, and the mirror would never notice that its copies differ.
func (c *Cluster) erase(ctx context.Context, s *storage.State, nodes []int) error {
	for _, n := range nodes {
		if err := c.wipe(ctx, s, n); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var running sync.WaitGroup
	for _, n := range nodes {
		running.Go(func() {
			if err := c.zero(ctx, n, s.Facts[n].Disk.Size); err != nil {
				cancel(err)
			}
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

func (c *Cluster) zero(ctx context.Context, n int, size int64) (err error) {
	began := time.Now()
	for at, shown := int64(0), int64(-1); at < size && err == nil; {
		at, err = c.on(n).Zero(ctx, c.Job.Disk, at, size)
		if percent := at * 100 / size; percent > shown && 0 < at && at < size {
			shown = percent
			left := time.Duration(float64(time.Since(began)) * float64(size-at) / float64(at))
			c.Session.Printf("    %s: %d%% zeroed, about %s left unless it is interrupted and must begin again", c.Job.Nodes[n].Name, percent, wording.Age(left))
		}
	}
	return err
}

// createMetadata gives all nodes the same activity log, so that equal disks have equal room for data.
func (c *Cluster) createMetadata(ctx context.Context, n int, size int64) error {
	settings := storage.DrbddSettings("").WithDefault(storage.DefaultEviction, "evict-after").WithDefault(storage.DefaultScrub, "scrub", c.Job.Resource())
	if err := AddDrbddSettings(ctx, c.Session, c.Job.Nodes[n].Name, settings); err != nil {
		return err
	}
	return c.on(n).CreateMetadata(ctx, c.mirror(), c.Job.Disk, size)
}

// AddDrbddSettings gives a host those evict-after, scrub and snapshot lines of wanted for which it has none of its own. It leaves
// them out if the host has the kernel's DRBD. drbdd reads a scrub line when the resource comes up, but needs a
// restart for the others, which are therefore left out while a resource is up.
func AddDrbddSettings(ctx context.Context, s *run.Session, node string, wanted storage.DrbddSettings) error {
	h := s.On(node)
	supports, err := h.Drbdd(ctx)
	if err != nil {
		return err
	}
	up, err := h.MirrorsUp(ctx)
	if err != nil {
		return err
	}
	restart := supports.Eviction && len(up) == 0 && (wanted.Has("evict-after") || wanted.Has("snapshot-store"))
	err = change.EditDrbdd(ctx, s, node, func(text storage.DrbddSettings) storage.DrbddSettings {
		for _, words := range wanted.Statements() {
			switch {
			case words[0] == "evict-after" && len(words) == 2 && restart:
				text = text.WithDefault(words[1], words[0])
			case len(words) > 2 && (words[0] == "scrub" && supports.Scrub || strings.HasPrefix(words[0], "snapshot") && restart):
				text = text.WithDefault(strings.Join(words[2:], " "), words[:2]...)
			}
		}
		return text
	})
	if err != nil || !restart {
		return err
	}
	return h.Systemctl(ctx, host.TryRestart, "drbdd.service")
}

// RemoveSettings removes the lines of a resource that no longer exists from drbdd.cf. It deletes the snapshot store, whose
// snapshots cannot be read without the mirror.
func RemoveSettings(ctx context.Context, s *run.Session, node, resource string) error {
	text, err := s.On(node).ReadText(ctx, storage.DrbddSettingsFile)
	if err != nil {
		return err
	}
	for _, words := range storage.DrbddSettings(text).Statements() {
		shared := len(words) > 2 && strings.Count(text, words[2]) > 1 // A mistake may have given it to another mirror.
		if len(words) > 2 && words[0] == "snapshot-store" && words[1] == resource && !shared {
			if err := s.On(node).RemoveSnapshotStore(ctx, words[2]); err != nil {
				return err
			}
		}
	}
	return change.EditDrbdd(ctx, s, node, func(text storage.DrbddSettings) storage.DrbddSettings {
		return text.Without("scrub", resource).Without("snapshot", resource).Without("snapshot-store", resource)
	})
}

// skipSync declares the zeroed disks UpToDate.
func (c *Cluster) skipSync(ctx context.Context, h host.Host) error {
	if len(c.Job.Nodes) == 1 {
		return c.forceSource(ctx, h)
	}
	if err := c.awaitConnection(ctx); err != nil {
		return err
	}
	return h.SkipInitialSync(ctx, c.mirror())
}

// forceSource declares the disk of a host UpToDate.
func (c *Cluster) forceSource(ctx context.Context, h host.Host) error {
	if err := c.awaitConnection(ctx); err != nil {
		return err
	}
	if err := h.Promote(ctx, c.mirror(), host.Forced); err != nil {
		return err
	}
	return h.Demote(ctx, c.mirror())
}

func (c *Cluster) inspect(ctx context.Context, n int) (disks.Copy, error) {
	resource, _, _ := strings.Cut(c.Job.Resource(), "/")
	volume := drbd.Volume{Number: c.Job.Volume, Minor: c.Job.Minor, Disk: c.Job.Disk, MetaDisk: drbd.MetaInternal}
	return c.on(n).InspectCopy(ctx, disks.Copy{Node: c.Job.Nodes[n].Name, Resource: resource, Volume: volume})
}

const notConnected = ": the mirror does not connect; check the replication link and the firewalls, and see journalctl -u drbdd"

// awaitConnection returns at once for a single node.
func (c *Cluster) awaitConnection(ctx context.Context) error {
	return c.Session.Await(ctx, time.Minute, func() (string, error) {
		own, err := c.inspect(ctx, 0)
		if err != nil || own.Connected() || len(c.Job.Nodes) == 1 {
			return "", err
		}
		return own.Node + notConnected, nil
	})
}

// awaitSync waits until all disks are UpToDate. The resync after a power cut covers only the activity log.
// The service may be stopped meanwhile, so it does not wait long for a mirror that makes no progress.
func (c *Cluster) awaitSync(ctx context.Context) error {
	connected := time.Now()
	return c.Session.Await(ctx, 5*time.Minute, func() (string, error) {
		for n := range slices.Backward(c.Job.Nodes) { // The peer comes first, so that its loss ends the wait.
			own, err := c.inspect(ctx, n)
			if err != nil {
				return "", err
			}
			switch {
			case own.Connection == "": // It is not yet in the node's files, so it does not start at boot.
				return "", fmt.Errorf("%s: the mirror is down; that node may have rebooted", own.Node)
			case own.Connected() || len(c.Job.Nodes) == 1:
				connected = time.Now()
			case time.Since(connected) > time.Minute:
				return "", errors.New(own.Node + notConnected)
			}
			if own.State != "UpToDate" || len(c.Job.Nodes) > 1 && own.Replication != "Established" {
				return fmt.Sprintf("%s: the mirror is %s and its disk is %s; see drbdadm status and journalctl -u drbdd", own.Node, own.Connection, cmp.Or(own.State, "detached")), nil
			}
		}
		return "", nil
	})
}

// format leaves the host Primary without fencing. No heartbeat knows the mirror yet, so none could promote the peer.
func (c *Cluster) format(ctx context.Context, h host.Host, s *storage.State) error {
	return do(
		func() error { return h.Unmount(ctx, storage.Scratch) },
		func() error { return h.Promote(ctx, c.mirror(), host.Unfenced) },
		func() error {
			return h.Format(ctx, host.FileSystem{Device: c.Job.Device(), Type: c.Job.FSType, UUID: s.Progress.UUID, Inodes: s.Inodes()})
		})
}

func (c *Cluster) demote(ctx context.Context, h host.Host) error {
	return do(
		func() error { return h.Unmount(ctx, storage.Scratch) },
		func() error { return h.Demote(ctx, c.mirror()) },
		func() error { return h.AdjustMirror(ctx, c.mirror()) })
}

// HandOver ends the use of DRBDConf. The mirror then starts at boot.
func (c *Cluster) HandOver(ctx context.Context) error {
	if c.DRBDConf == "" {
		return nil
	}
	c.DRBDConf = ""
	return c.everywhere(func(h host.Host) error {
		if err := h.HandOverConf(ctx, c.mirror()); err != nil {
			return err
		}
		return h.Systemctl(ctx, host.Enable, "drbdd.service", "drbd.service")
	})
}

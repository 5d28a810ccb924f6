package hosttest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/service/backup/job"
	"example.org/classicha.git/heartbeatd/status/overview"
)

// Upkeep is the state of a node for host.Upkeep.
type Upkeep struct {
	Boots    int
	Replaced []string // These daemons run a program that has been replaced.
	Backups  int      // This many have run here. Each takes no time.

	rebootAt time.Time // It is zero unless a reboot is under way.
}

// A node answers for a moment after Reboot, and is then off until it has booted.
const rebootDelay, bootTime = time.Second / 2, time.Second / 2

// advanceReboots lets the reboots proceed as far as they have come at a time.
func (w *World) advanceReboots(now time.Time) {
	for _, n := range w.sorted() {
		switch {
		case n.rebootAt.IsZero() || now.Before(n.rebootAt):
		case now.Before(n.rebootAt.Add(bootTime)):
			n.Off = true
		default:
			n.Off, n.rebootAt, n.Replaced = false, time.Time{}, nil
			n.Boots++
			if err := n.Load(); err != nil {
				w.violated("heartbeat does not start on %s: %v", n.Name, err)
			}
			w.Settle()
		}
	}
}

// leave checks that no service depends on a node that is about to restart its DRBD.
func (w *World) leave(n *Node) {
	for _, m := range n.Mirrors {
		if peer, o := w.peerOf(n, m); m.Primary || peer != nil && o.Primary && peer.diskState(o) != "UpToDate" {
			w.violated("%s is taken away while a service needs its copy of %s", n.Name, m.Name)
		}
	}
}

func (h *twin) BootID(ctx context.Context) (string, error) {
	return get(ctx, h, "BootID", func() (string, error) { return "boot-" + strconv.Itoa(h.Boots), nil })
}

func (h *twin) Rebooting(ctx context.Context) (bool, error) {
	return get(ctx, h, "Rebooting", func() (bool, error) { return !h.rebootAt.IsZero(), nil })
}

func (h *twin) Reboot(ctx context.Context) error {
	return h.do(ctx, "Reboot", func() error {
		if h.rebootAt.IsZero() {
			h.leave(h.Node)
			h.StopDaemon()
			h.rebootAt = time.Now().Add(rebootDelay)
		}
		return nil
	})
}

func (h *twin) ReplacedDaemons(ctx context.Context) ([]string, error) {
	return get(ctx, h, "ReplacedDaemons", func() ([]string, error) { return slices.Clone(h.Replaced), nil })
}

func (h *twin) RestartDaemons(ctx context.Context, units []string) error {
	return h.do(ctx, "RestartDaemons", func() error {
		if slices.Contains(units, "drbdd") {
			h.leave(h.Node)
		}
		h.Replaced = slices.DeleteFunc(h.Replaced, func(unit string) bool { return slices.Contains(units, unit) })
		return nil
	})
}

// showBackups lets the standby run each backup.
func (w *World) showBackups(v *cluster.View, n *Node) {
	for _, b := range n.Daemon.conf.Backups {
		g := v.Groups[b.Group]
		view := cluster.BackupView{Group: g.Key, Home: g.Home, Node: g.Owner, LastGood: v.Now}
		for _, member := range w.members() {
			if member.Name != g.Owner {
				view.Node = member.Name
			}
		}
		view.LastNode = view.Node
		v.Backups = append(v.Backups, view)
	}
}

func (h *twin) Backup(ctx context.Context, _, action string) (job.Progress, error) {
	return get(ctx, h, "Backup", func() (job.Progress, error) {
		switch {
		case action == "start":
			h.Backups++
			return job.Progress{ID: int64(h.Backups)}, nil
		case h.Backups == 0:
			return job.Progress{}, errors.New("no backup has run")
		}
		return job.Progress{ID: int64(h.Backups), Lines: []string{"saved"}, Count: 1, Ended: true}, nil
	})
}

func (h *twin) Status(ctx context.Context) overview.Status {
	v, err := h.View(ctx)
	if err != nil {
		return overview.Unknown(h.Name, time.Now(), overview.NotRunning(h.Name))
	}
	return overview.Of(v)
}

func (h *twin) IsRoot() bool { return true }

func (h *twin) ReportFiles(ctx context.Context, _ string) ([]host.Part, error) {
	return get(ctx, h, "ReportFiles", func() (parts []host.Part, _ error) {
		for _, name := range sortedKeys(h.Files) {
			class := "config"
			if strings.Contains(name, "authkeys") || !strings.HasPrefix(name, "/etc/") {
				class = "private"
			}
			parts = append(parts, host.Part{Class: class, Name: name, Text: h.Files[name]})
		}
		return parts, nil
	})
}

// ReportLogs returns a journal that quotes authkeys.
func (h *twin) ReportLogs(ctx context.Context, _ host.NamedFiles, _ int) ([]host.Part, error) {
	return get(ctx, h, "ReportLogs", func() ([]host.Part, error) {
		return []host.Part{{Class: "text", Name: "journal.txt", Text: h.Files[Dir+"/authkeys"]}}, nil
	})
}

func (h *twin) ReportState(ctx context.Context) ([]host.Part, error) {
	return get(ctx, h, "ReportState", func() ([]host.Part, error) {
		return []host.Part{{Class: "text", Name: "status.txt", Text: fmt.Sprintln("heartbeat runs:", h.Daemon != nil)}}, nil
	})
}

func (h *twin) NewFileName(ctx context.Context, name string) (string, error) {
	return get(ctx, h, "NewFileName", func() (string, error) {
		if _, exists := h.Files[name]; exists {
			return "", fmt.Errorf("%s already exists; choose another name", name)
		}
		return name, nil
	})
}

func (h *twin) WriteForOperator(ctx context.Context, path string, data []byte) error {
	return h.do(ctx, "WriteForOperator", func() error {
		h.Files[path] = string(data)
		return nil
	})
}

// showDrift reports the files under "same" that differ, and the unfitness that follows from them.
func (w *World) showDrift(v *cluster.View, n *Node) {
	for _, peer := range w.members() {
		for _, name := range w.Compared {
			if peer.Files[name] == n.Files[name] {
				continue
			}
			t := problem.Trouble{Node: peer.Name, Kind: model.KindDrift, Subject: "files", Text: "files are not the same: " + name}
			v.Troubles, v.Warnings = append(v.Troubles, t), append(v.Warnings, t.Text)
			for i, g := range v.Groups {
				for _, node := range []string{n.Name, peer.Name} {
					if g.Owner != "" && g.Owner != node {
						v.Groups[i].Unfit = append(v.Groups[i].Unfit, cluster.UnfitView{Node: node, Reason: t.Text})
					}
				}
			}
		}
	}
}

package hosttest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
)

// This file models the services and their data.

// Unit is a systemd unit.
type Unit struct {
	Enabled, Running bool
	Broken           bool     // It fails to start.
	Guard            []string // It starts only if these are mount points.
	Paused           []string // This is a Guard that lasts until the next boot.
	Program          string   // If it is set, it fails to start unless Files has this path.
	Trigger          string   // This socket, timer or path unit starts it. A socket must run before it.
	DataDir          string   // While it runs, it writes here. It is empty if the data does not matter.

	Static bool         // It has no Install section.
	Mounts []catalog.FS // hb remove has written it, and it mounts these.
}

// Data is the content of a directory or a file system.
type Data struct {
	Writes map[string]int // by unit
	Stale  bool           // The directory has the note and the mode of a retired copy.
	Unused int64          // The file system can grow by this many bytes.

	// These are in the superblock of a file system.
	UUID, LastMounted string
	Mounts            int
	Type              string
	Inodes            int64 // It is 0 if mkfs has chosen the number.
}

// Clone returns a copy. d may be nil.
func (d *Data) Clone() *Data {
	if d == nil {
		return nil
	}
	clone := *d
	clone.Writes = maps.Clone(d.Writes)
	return &clone
}

// startUnit does what systemctl start does.
func (n *Node) startUnit(name string) error {
	u := n.Units[name]
	if u != nil {
		if err := n.startWanted(name); err != nil {
			return err
		}
	}
	switch {
	case u == nil || u.Broken || u.Program != "" && n.Files[u.Program] == "" || strings.HasSuffix(u.Trigger, ".socket") && !n.Units[u.Trigger].Running:
		return fmt.Errorf("%s does not start on %s", name, n.Name)
	case slices.ContainsFunc(slices.Concat(u.Guard, u.Paused), func(dir string) bool { return n.Mounts[dir] == "" }):
		return fmt.Errorf("the mount guard keeps %s from starting on %s", name, n.Name)
	}
	if err := n.readServiceConf(name); err != nil {
		return err
	}
	u.Running = true
	return nil
}

// dataAt returns what a program finds in a directory, and the mirror that it is on, if any.
func (n *Node) dataAt(dir string) (*Data, *Mirror) {
	for point, device := range n.Mounts {
		if rest, below := strings.CutPrefix(dir, point); !below || rest != "" && rest[0] != '/' {
			continue
		}
		if m := n.mirrorAt(device); m != nil {
			return n.Disks[m.Disk].FS, m
		}
		return n.Disks[device].FS, nil
	}
	return n.Dirs[dir], nil
}

// serve lets each running service write once, and checks the invariants.
func (w *World) serve() {
	running := map[string]string{}
	for _, n := range w.sorted() {
		for name, u := range n.Units {
			if !u.Running || u.DataDir == "" {
				continue
			}
			if other := running[name]; other != "" {
				w.violated("%s runs on %s and on %s", name, other, n.Name)
			}
			running[name] = n.Name
			w.write(n, name, u)
		}
	}
	for name, count := range w.acknowledged { // A service that runs has just found its data.
		if running[name] == "" && !slices.ContainsFunc(w.sorted(), func(n *Node) bool { return n.holds(name, count) }) {
			w.violated("the last good copy of the data of %s is gone", name)
		}
	}
}

func (w *World) write(n *Node, name string, u *Unit) {
	data, m := n.dataAt(u.DataDir)
	if data == nil || data.Writes[name] != w.acknowledged[name] {
		w.violated("%s runs on %s without its newest data", name, n.Name)
	}
	w.acknowledged[name]++
	if data.Writes == nil {
		data.Writes = map[string]int{}
	}
	data.Writes[name]++
	if m != nil {
		w.written(n, m)
	}
}

// copies yields the content of each directory and file system.
func (n *Node) copies(yield func(*Data) bool) {
	for _, d := range n.Disks {
		if d.FS != nil && !yield(d.FS) {
			return
		}
	}
	for _, d := range n.Dirs {
		if d != nil && !yield(d) {
			return
		}
	}
}

func (n *Node) holds(unit string, writes int) bool {
	for d := range n.copies {
		if d.Writes[unit] == writes {
			return true
		}
	}
	return false
}

// RunsOn returns the node on which a unit runs, or "".
func (w *World) RunsOn(unit string) string {
	for _, n := range w.sorted() {
		if u := n.Units[unit]; u != nil && u.Running {
			return n.Name
		}
	}
	return ""
}

func sortedKeys[V any](m map[string]V) []string {
	keys := slices.AppendSeq(slices.Grow([]string(nil), len(m)), maps.Keys(m))
	slices.Sort(keys)
	return keys
}

package fencer

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/fence"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/lockfile"
	"example.org/classicha.git/internal/writer"
)

// FileName is the file, below the directory of the daemon's state.
const FileName = "hb_fences"

// proof is what is known of a device.
type proof struct {
	Proven time.Time `json:"proven,omitzero"` // when it did last what it was told
	Failed time.Time `json:"failed,omitzero"` // when it last did not; zero: it did since
	Why    string    `json:"why,omitempty"`
	Lied   time.Time `json:"lied,omitzero"` // when it said OK, and the node went on
}

// key names a device in the file. Another password makes it another device: what was known of it is worth nothing then.
func key(d fence.Device) string {
	h := sha256.New()
	for _, p := range d.Params {
		_, _ = fmt.Fprintf(h, "%q=%q\n", p.Name, p.Value)
	}
	return fmt.Sprintf("%s %x", d.Type, h.Sum(nil)[:8])
}

// Reread takes what another process has noted in the file.
func (f *Fencer) Reread() {
	var proofs map[string]proof
	if f.file != "" {
		proofs = read(f.file)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.file != "" {
		f.proofs = proofs
	}
	if f.proofs == nil {
		f.proofs = map[string]proof{}
	}
	for i, d := range f.devices {
		f.devices[i].Lied = !f.proofs[key(d)].Lied.IsZero()
	}
}

// maxProofs bounds what is read.
const maxProofs = 1 << 20

// read is nil for a file that is missing or damaged: then nothing is proven.
func read(path string) (proofs map[string]proof) {
	if b, pending, _ := writer.Pending(path); pending {
		return parse(b)
	}
	if i, err := os.Stat(path); err != nil || i.Size() > maxProofs {
		return nil
	}
	b, _ := os.ReadFile(path)
	return parse(b)
}

func parse(b []byte) (proofs map[string]proof) {
	if json.Unmarshal(b, &proofs) != nil {
		return nil
	}
	return proofs
}

// change edits what is known of devices, here and in the file, which hb_check may write at the same time.
func (f *Fencer) change(edit func(proofs map[string]proof)) {
	if f.file != "" {
		if lock, err := lockfile.Open(f.file + ".lock"); err == nil {
			defer func() { _ = lock.Close() }()
			_ = unix.Flock(int(lock.Fd()), unix.LOCK_EX)
		}
		f.Reread()
	}
	f.mu.Lock()
	edit(f.proofs)
	known := maps.Clone(f.proofs)
	for i, d := range f.devices {
		f.devices[i].Lied = !known[key(d)].Lied.IsZero()
	}
	f.mu.Unlock()
	if f.file != "" {
		b, err := json.MarshalIndent(known, "", " ")
		if err == nil {
			err = writer.KeepAndWait(writer.Request{Op: writer.OpWrite, File: state.JSONFile(f.file), Data: append(b, '\n')})
		}
		if err != nil {
			f.log.Warnf("what is known of the STONITH devices cannot be kept: %v", err)
		}
	}
	if f.changed != nil {
		f.changed()
	}
}

// note keeps how a call of a device ended.
func (f *Fencer) note(d fence.Device, res resource.Result) {
	if d.Person() {
		return // nothing proves that somebody will go there
	}
	now := time.Now().Truncate(time.Second)
	f.change(func(proofs map[string]proof) {
		p := proofs[key(d)]
		if res.OK() {
			p.Proven, p.Failed, p.Why = now, time.Time{}, ""
		} else {
			p.Failed, p.Why = now, resource.FenceReason(d, res)
		}
		proofs[key(d)] = p
	})
}

// Lied is called when a node lives that a device said to have reset. That device is tried last from then on.
func (f *Fencer) Lied(node string) {
	devices := f.known()
	f.mu.Lock()
	used := f.used[node]
	f.mu.Unlock()
	f.change(func(proofs map[string]proof) {
		for _, i := range used {
			p := proofs[key(devices[i])]
			p.Lied = time.Now().Truncate(time.Second)
			proofs[key(devices[i])] = p
		}
	})
}

// Forgive forgets which devices lied: somebody has looked at them.
func (f *Fencer) Forgive() {
	if !slices.ContainsFunc(f.known(), func(d fence.Device) bool { return d.Lied }) {
		return
	}
	f.change(func(proofs map[string]proof) {
		for k, p := range proofs {
			p.Lied = time.Time{}
			proofs[k] = p
		}
	})
}

// View is the devices that this node may use, in the order in which they are tried, once for each node that they reset.
func (f *Fencer) View() []cluster.FenceDevice {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := []cluster.FenceDevice{}
	for _, node := range f.members.Nodes {
		for _, i := range f.members.Ladder(node, f.devices) {
			out = append(out, view(f.devices[i], node, f.proofs[key(f.devices[i])]))
		}
	}
	for _, d := range f.devices {
		if _, doubt := f.members.Targets(d); doubt == fence.Ask {
			out = append(out, view(d, "", f.proofs[key(d)]))
		}
	}
	return out
}

func view(d fence.Device, node string, p proof) cluster.FenceDevice {
	v := cluster.FenceDevice{Type: d.Type, For: node, State: cluster.FenceUnproven, Proven: p.Proven, Reason: p.Why}
	switch {
	case d.Person():
		v.Reason = "a person is asked"
	case !p.Lied.IsZero():
		v.At, v.Reason = p.Lied, "it said that the node was reset, and that went on"
	case !p.Failed.IsZero():
		v.At, v.State = p.Failed, cluster.FenceFailed
	case !p.Proven.IsZero():
		v.At, v.State = p.Proven, cluster.FenceProven
	}
	return v
}

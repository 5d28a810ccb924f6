package fencer

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/infile"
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
	Off    time.Time `json:"off,omitzero"`  // when it reported the node as off; zero if it has not done so since
	// Wrong is when it reported a running node as off. Only the answer "on" for that running node clears it.
	Wrong time.Time `json:"wrong,omitzero"`
	// OffMS is how long the device took to cut the power. Only an entry under timeKey has it.
	OffMS int64 `json:"off_ms,omitzero"`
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
	b, _ := infile.Read(path, infile.State)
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
			f.log.Warnf("the state of the STONITH devices cannot be saved: %v", err)
		}
	}
	f.notify()
}

// perNode reports whether calls that name node have a proof of their own. One wrong plug says nothing about the others.
func perNode(d fence.Device, node string) bool { return node != "" && d.ChecksPlug() }

func plugKey(d fence.Device, node string) string { return key(d) + " " + node }

// note keeps how a call of a device ended. node is empty if the call named none.
func (f *Fencer) note(d fence.Device, node string, res resource.Result) {
	if d.Person() {
		return // nothing proves that somebody will go there
	}
	now := time.Now().Truncate(time.Second)
	keys := []string{key(d)}
	if perNode(d, node) {
		if !res.OK() {
			keys = nil
		}
		keys = append(keys, plugKey(d, node))
	}
	f.change(func(proofs map[string]proof) {
		for _, k := range keys {
			p := proofs[k]
			if res.OK() {
				p = proof{Proven: now, Lied: p.Lied, Wrong: p.Wrong}
			} else {
				p.Failed, p.Why, p.Off = now, resource.FenceReason(d, res), time.Time{}
			}
			proofs[k] = p
		}
	})
}

// nodeKey names the proof that says whether the device is right about node.
func nodeKey(d fence.Device, node string) string {
	if perNode(d, node) {
		return plugKey(d, node)
	}
	return key(d)
}

func (f *Fencer) proofOf(d fence.Device, node string) proof {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.proofs[nodeKey(d, node)]
}

// edit changes the proof that proofOf returns.
func (f *Fencer) edit(d fence.Device, node string, edit func(*proof)) {
	f.change(func(proofs map[string]proof) {
		p := proofs[nodeKey(d, node)]
		edit(&p)
		proofs[nodeKey(d, node)] = p
	})
}

// proofFor combines what is known of a device and of its plug for node. The caller holds mu.
func (f *Fencer) proofFor(d fence.Device, node string) proof {
	p := f.proofs[key(d)]
	if plug, known := f.proofs[plugKey(d, node)]; known && (p.Failed.IsZero() || d.Boards) {
		plug.Lied = p.Lied
		return plug
	}
	return p
}

// reportedOff returns the nodes that a device has last reported as off.
func (f *Fencer) reportedOff() (nodes []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, d := range f.devices {
		targets, _ := f.members.Targets(d)
		for _, node := range targets {
			if !f.proofFor(d, node).Off.IsZero() {
				nodes = append(nodes, node)
			}
		}
	}
	return nodes
}

// Lied is called when a node lives that a device said to have reset. That device is tried last from then on, or not
// at all if it reports the power state.
func (f *Fencer) Lied(node string) {
	devices := f.known()
	f.mu.Lock()
	used := f.used[node]
	f.mu.Unlock()
	f.change(func(proofs map[string]proof) {
		for _, i := range used {
			for _, k := range []string{key(devices[i]), nodeKey(devices[i], node)} {
				p := proofs[k]
				p.Lied = time.Now().Truncate(time.Second)
				proofs[k] = p
			}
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
	dead := map[string]bool{}
	for _, node := range f.reportedOff() {
		at, known := f.heardAt(node)
		dead[node] = known && at.IsZero()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	out := []cluster.FenceDevice{}
	for _, node := range f.members.Nodes {
		for _, i := range f.members.Ladder(node, f.devices) {
			d := f.devices[i]
			p := f.proofFor(d, node)
			if dead[node] && reportsPower(d) && !p.Proven.IsZero() {
				p.Off = time.Time{} // Nothing contradicts that answer.
			}
			v := view(d, node, p)
			if own := f.proofs[nodeKey(d, node)]; discredit(d, node, own) != "" {
				v.State, v.At, v.Reason = cluster.FenceFailed, cmp.Or(own.Wrong, own.Lied), discredit(d, node, own)
				v.Off, v.Discredited = !own.Wrong.IsZero(), true
			}
			out = append(out, v)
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
		v.Reason = "it needs an operator's confirmation"
	case !p.Lied.IsZero():
		v.At, v.Reason = p.Lied, "it reported success, but the node kept running"
	case !p.Failed.IsZero():
		v.At, v.State = p.Failed, cluster.FenceFailed
	case !p.Off.IsZero() && !d.Able.Plugs:
		v.Off, v.At, v.Reason = true, p.Off, fmt.Sprintf("it reports the power as off, so it is the wrong device if %s is running", node)
	case !p.Off.IsZero():
		v.Off, v.At, v.Reason = true, p.Off, fmt.Sprintf("plug %s is off, so it is the wrong plug if %s is running", d.Plug(node), node)
	case !p.Proven.IsZero():
		v.At, v.State = p.Proven, cluster.FenceProven
	}
	return v
}

package daemon

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/infile"
)

// saved is the state file: what a successor of a killed daemon has to set up
// again. It lives below /run, so it does not outlive a boot.
type saved struct {
	Resources []savedResource
	Hung      []string `json:",omitempty"` // detached disks whose I/O has not ended: the daemon cannot exit
}

type savedResource struct {
	Name          string
	Host          string `json:",omitempty"`
	Options       map[string]string
	Net           map[string]string `json:",omitempty"`
	Connected     bool              // has a network configuration
	Local, Remote string            `json:",omitempty"`
	Suspended     bool              `json:",omitempty"` // by suspend-io
	Volumes       []savedVolume
}

type savedVolume struct {
	Vol, Minor         int
	Lower, Meta, Index string            `json:",omitempty"`
	Options            map[string]string `json:",omitempty"`
	Exposed            uint64            `json:",omitempty"` // UUID of the data that applications saw
	DeviceUUID         uint64            `json:",omitempty"`
	Evicted            *evictedDisk      `json:",omitempty"`
	// KeepsDetach is always true. Without it, drbdd 0.6.0 would stop repairing bad sectors after a downgrade.
	KeepsDetach bool `json:",omitempty"`
}

func (set Settings) stateFile() string { return filepath.Join(set.RunDir, "state.json") }

// save writes the state file. While that of a predecessor is being restored it
// stays as it is: we may be killed, too, before we have all of it.
func (s *Server) save() {
	if s.keepState.Load() {
		return
	}
	s.saving.Lock()
	defer s.saving.Unlock()
	out := saved{Hung: s.hung.paths()}
	for _, r := range s.all() {
		if r.storeHangs.Load() {
			out.Hung = append(out.Hung, "the snapshot store of "+r.name)
		}
		r.mu.Lock()
		x := savedResource{Name: r.name, Options: r.options, Net: r.net, Connected: r.net != nil && r.view.Net != nil, Local: r.local, Remote: r.remote}
		x.Host, x.Suspended = r.host, r.view.Susp
		for _, v := range r.vols {
			y := savedVolume{Vol: v.nr, Minor: v.minor, Lower: v.lower, Meta: v.meta, Index: v.index, Options: v.options, Evicted: v.evicted.Load()}
			y.DeviceUUID, y.KeepsDetach = v.deviceUUID, true
			for _, w := range r.view.Volumes {
				if w.Vol == v.nr && (w.Role == wire.Primary || w.Waits) {
					y.Exposed = w.Exposed
				}
			}
			x.Volumes = append(x.Volumes, y)
		}
		r.mu.Unlock()
		out.Resources = append(out.Resources, x)
	}
	s.publishState(out)
}

func (s *Server) publishState(out saved) {
	b, err := json.MarshalIndent(out, "", " ")
	if err != nil {
		panic(err) // saved has only strings and numbers
	}
	if s.files.state.differs(b) {
		s.memory.store(b)
		s.files.state.publish(b)
	}
}

// readState reads the state file. Without one the error is fs.ErrNotExist.
func (set Settings) readState() (in saved, err error) {
	b, err := infile.Read(set.stateFile(), infile.State)
	if err == nil {
		err = json.Unmarshal(b, &in)
	}
	if err != nil {
		return saved{}, fmt.Errorf("read %s: %w", set.stateFile(), err)
	}
	return in, nil
}

// restore sets up what a predecessor had that was killed. Devices that
// applications have open go on: their node becomes Primary again, as one that
// crashed and is back.
func (s *Server) restore() {
	in, err := s.predecessorState()
	if errors.Is(err, fs.ErrNotExist) && !s.set.hadDevices() {
		return
	}
	if err != nil {
		s.logf(replica.Error, "drbd", "cannot read the state of the previous drbdd, so no resource is restored: %v; run drbdadm up all to bring the resources up", err)
		return
	}
	s.keepState.Store(true)
	ctx := s.ctx
	for _, x := range in.Resources {
		s.logf(replica.Info, "drbd "+x.Name, "restoring the resource from the state of the previous drbdd")
		s.must(x.Name, "new-resource", s.newResource(control.Request{Cmd: "new-resource", Resource: x.Name, Options: x.Options}))
		r := s.resource(x.Name)
		if r == nil {
			continue
		}
		r.mu.Lock()
		r.host = cmp.Or(x.Host, r.host)
		r.mu.Unlock()
		for _, y := range x.Volumes {
			exposed := y.Exposed
			if s.left(fmt.Sprintf("drbd%d", y.Minor)) == "" {
				exposed = 0 // no application waits
			}
			s.must(x.Name, "new-minor", s.addMinor(ctx, r, replica.NewMinor{Vol: y.Vol, Minor: y.Minor, Exposed: exposed}))
			if v := r.volume(y.Vol); v != nil {
				s.restoreDisk(v, y)
			}
		}
		if x.Suspended && len(x.Volumes) > 0 {
			s.logf(replica.Warn, "drbd "+x.Name, "I/O stays suspended until you run drbdadm resume-io %s", x.Name)
			s.must(x.Name, "suspend-io", result(r.command(ctx, replica.SuspendIO{Vol: x.Volumes[0].Vol, On: true})))
		}
		if x.Connected {
			s.must(x.Name, "connect", s.connect(ctx, r, control.Request{Args: []string{x.Local, x.Remote}, Options: x.Net}))
		}
		for _, y := range x.Volumes {
			// A device that was left was there, and its node was Primary, unless somebody made it
			// Secondary since. Without it nobody has the device open, and the cluster manager promotes
			// when it wants.
			if v := r.volume(y.Vol); v != nil && s.left(v.name()) != "" && (y.Exposed != 0 || s.waitedFor(v) != nil) {
				s.goOn(v, x.Connected)
			}
		}
	}
	s.keepState.Store(false)
	s.save()
}

// restoreDisk attaches the predecessor's disk. With evict-after, a disk that does not work now is readmitted later.
func (s *Server) restoreDisk(v *volume, y savedVolume) {
	if y.Lower != "" {
		a := s.attach(s.ctx, v, control.Request{Args: []string{y.Lower, y.Meta, y.Index}, Options: y.Options})
		if s.must(v.r.name, "attach", a); succeeded(a) {
			return
		}
		y.Evicted = &evictedDisk{
			Lower: y.Lower, Meta: y.Meta, Index: y.Index, Options: y.Options, DeviceUUID: y.DeviceUUID,
			Reason: "the disk " + filepath.Base(y.Lower) + " could not be attached after a restart of drbdd",
		}
	}
	if y.Evicted != nil && (s.set.EvictAfter > 0 || y.Evicted.Late != "") {
		v.readmitAfter(y.Evicted, readmitEvery)
	}
}

func (s *Server) must(name, what string, a control.Answer) {
	if a.Error != 0 || a.State != 0 || a.Usage != "" {
		text := a.Usage
		if a.Error != 0 {
			text = control.ErrorText(a.Error)
		}
		s.logf(replica.Error, "drbd "+name, "%s failed while restoring the state of the previous drbdd: %s %v", what, text, a.Info)
	}
}

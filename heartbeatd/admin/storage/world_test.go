package storage

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
)

// world is a fake executor: two nodes on which steps take effect, and which fail the test when a step does harm.
type world struct {
	t     *testing.T
	job   *Job
	facts []Facts
	saved Progress

	written, shared bool    // the configuration is on the first node, and on the second
	zeroed, synced  [2]bool // the disks
	guarded         [2]bool // the service cannot start without the mount
	original        int     // the version of the original data
	mirrored        int     // the version on the mirror; 0 if it is incomplete
	served          bool    // clients have written to the mirror
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, original: 1, job: &Job{Disk: "/dev/sdb", Mount: "/srv", Services: []Service{{"db", true}}}}
	owner := Owner{"user", "db", "104"}
	for i, name := range []string{"serv-a", "serv-b"} {
		addr := netip.MustParsePrefix(fmt.Sprintf("192.0.2.1%d/24", i+1))
		w.job.Nodes = append(w.job.Nodes, Node{Name: name, Addr: addr.Addr(), Replication: addr.Addr()})
		w.facts = append(w.facts, Facts{
			Hostname: name, Systemd: true, HeartbeatEnabled: true, Addresses: map[string][]netip.Prefix{"eth0": {addr}}, IDs: map[Owner]string{owner: "104"},
			Services: []ServiceFacts{{Kind: "unit", Units: []string{"db.service"}, Running: []string{"db.service"}, Enabled: []string{"db.service"}}},
			Disk:     Disk{ID: name, Size: 1 << 30},
			Data:     Data{Files: 9, Bytes: 40 << 20, Owners: []Owner{owner}, Writers: []Process{{"7", "db", "0::/system.slice/db.service/"}}},
		})
	}
	return w
}

func (w *world) observe() *State {
	w.facts[0].Data.Fingerprint = fmt.Sprint(w.original)
	return &State{Job: w.job, Progress: w.saved, Facts: slices.Clone(w.facts), NewFiles: !w.written}
}

func (w *world) require(ok bool, what string) {
	w.t.Helper()
	if !ok {
		w.t.Fatalf("%s\n%+v", what, w)
	}
}

// run performs the remaining steps. It is interrupted after the given number of half steps, and then returns false.
func (w *world) run(halves int) bool {
	s := w.observe()
	w.require(len(s.Refusals())+len(s.Losses()) == 0, fmt.Sprint("cannot continue: ", s.Refusals(), s.Losses()))
	for _, step := range s.Steps() {
		nodes := step.Nodes
		if step.Kind == Record {
			nodes = []int{0}
		}
		for _, n := range nodes {
			for _, half := range []func(*State, Step, int){w.begin, w.finish} {
				if halves--; halves < 0 {
					return false
				}
				half(s, step, n)
			}
		}
	}
	return true
}

// TestAdditionInterruptedAtEveryStep ends with the start of the group, as hb add causes it by applying the files.
func TestAdditionInterruptedAtEveryStep(t *testing.T) {
	for _, event := range []func(*world){func(*world) {}, (*world).rescue, func(w *world) { w.facts[0].Mirror = Mirror{} }, func(w *world) { w.facts[1].Mirror = Mirror{} }} {
		for point, done := 0, false; !done; point++ {
			w := newWorld(t)
			w.job.Adds, w.shared = true, true
			for n := range w.facts {
				w.facts[n].HeartbeatRunning, w.facts[n].Mirror.Others = true, []string{"r0"}
			}
			done = w.run(point)
			event(w)
			w.require(w.run(1000) && w.saved.Stage == Released && w.connected(), "the group is not ready to start")
			w.require(w.facts[0].HeartbeatEnabled && !w.written, "the running cluster was changed")
			w.startHeartbeat(0)
		}
	}
}

func TestWhatExt4CannotHoldIsKnownInAdvance(t *testing.T) {
	for _, c := range []struct {
		demand  Demand
		inodes  int64
		refused bool
	}{
		{Demand{Inodes: 1000}, 0, false},
		{Demand{Inodes: 100_000}, 200_000, false},
		{Demand{Inodes: 3_000_000}, 6_000_000, true},
		{Demand{Bytes: 1 << 30}, 0, true},
		{Demand{Uncopyable: []string{"/srv/file"}}, 0, true},
	} {
		s := newWorld(t).observe()
		if s.Facts[0].Data.Demand = c.demand; s.Inodes() != c.inodes || len(s.Refusals()) > 0 != c.refused {
			t.Errorf("%+v: %d inodes, refusals %v", c, s.Inodes(), s.Refusals())
		}
	}
}

func (w *world) connected() bool { return w.facts[0].Mirror.Up && w.facts[1].Mirror.Up }

// begin checks what a step relies on, and does the damage that it leaves behind if it is interrupted.
func (w *world) begin(_ *State, step Step, n int) {
	f := &w.facts[n]
	switch step.Kind {
	case Erase:
		w.require(!w.served, "erases a mirror that was in service")
		f.Disk, f.Mirror = Disk{ID: f.Disk.ID, Size: f.Disk.Size, Dirty: true}, Mirror{}
		w.zeroed[n], w.synced[n], w.mirrored = false, false, 0
	case CreateMetadata:
		w.require(!f.Mirror.Up, "creates metadata on a disk in use")
	case SkipSync:
		w.require(w.connected() && w.zeroed == [2]bool{true, true}, "skips the sync of disks that may differ")
	case Format:
		w.require(!w.served && w.connected() && w.synced == [2]bool{true, true}, "formats a mirror that was in service or is not in sync")
		w.mirrored = 0
		w.setFileSystem("", 0)
	case Copy:
		w.require(!w.served && f.Disk.UUID != "" && f.Disk.Mounts == 0, "copies onto a file system that is not new")
		w.require(len(f.Services[0].Running) == 0 && w.guarded[0] && !f.Data.Retired, "copies data that can change, or with the marks of a stale copy")
		w.setFileSystem(f.Disk.UUID, 1)
		f.Mirror.MountedOn = []string{Scratch}
	case Start:
		w.require(w.connected() || w.served, "starts without a connected mirror")
		f.HeartbeatEnabled = true
	default:
	}
}

func (w *world) setFileSystem(uuid string, mounts int) {
	for i := range w.facts {
		d := &w.facts[i].Disk
		d.UUID, d.Mounts, d.Signatures = uuid, mounts, []string{"drbd"}
		if uuid != "" {
			d.Signatures = []string{"drbd", "ext4"}
		}
	}
}

func (w *world) finish(s *State, step Step, n int) {
	f := &w.facts[n]
	switch step.Kind {
	case Record:
		s.Progress = s.Reached(step.Stage, "uuid")
		w.saved = s.Progress
	case Hold:
		f.HeartbeatEnabled = false
	case Write:
		w.written = true
	case Propagate:
		w.shared = true
	case Erase:
		w.zeroed[n], f.Disk.Dirty = true, false
	case CreateMetadata:
		f.Disk.Signatures, f.Disk.Dirty = []string{"drbd"}, true
	case Connect:
		w.require(f.Disk.hasMetadata(), "connects without metadata")
		f.Mirror.Up = true
	case SkipSync:
		w.synced = [2]bool{true, true}
	case Reopen:
		f.Data.Retired = false
	case Format:
		w.setFileSystem(s.Progress.UUID, 0)
	case Pause, StopServices:
		f.Services, f.Data.Writers, w.guarded[n] = []ServiceFacts{{Kind: "unit", Units: []string{"db.service"}}}, nil, true
	case Copy:
		w.mirrored, s.Progress.Original = w.original, fmt.Sprint(w.original)
	case Demote:
		f.Mirror.MountedOn = nil
	case Retire:
		f.Data.Retired = true
	case Start:
		w.startHeartbeat(n)
	default:
	}
}

func (w *world) startHeartbeat(n int) {
	w.require(w.shared && w.mirrored == w.original, "heartbeat starts without the current data on the mirror")
	for i, f := range w.facts {
		w.require(w.guarded[i] && f.Data.Retired && len(f.Services[0].Running) == 0, "heartbeat starts while the service can run on the original data")
	}
	w.served, w.facts[n].HeartbeatRunning, w.facts[n].Mirror.Up = true, true, true
	w.setFileSystem(w.saved.UUID, 2)
}

// reboot cuts the power of a node, and starts what is enabled there.
func (w *world) reboot(n int) {
	f := &w.facts[n]
	f.Mirror, f.HeartbeatRunning = Mirror{}, false
	if f.HeartbeatEnabled && []bool{w.written, w.shared}[n] {
		w.startHeartbeat(n)
	}
}

// rescue is an operator who removes the guard to get the service back on the original data.
func (w *world) rescue() {
	if w.saved.Stage < Released {
		w.guarded[0], w.facts[0].Services = false, []ServiceFacts{{Kind: "unit", Units: []string{"db.service"}, Running: []string{"db.service"}}}
		w.original++
	}
}

// TestInterruptedAtEveryStep interrupts the setup twice, at all pairs of points, and lets something happen in between.
func TestInterruptedAtEveryStep(t *testing.T) {
	events := map[string]func(*world){
		"kill":                  func(*world) {},
		"power cut of the node": func(w *world) { w.reboot(0) },
		"power cut of the peer": func(w *world) { w.reboot(1) },
		"service is restarted":  (*world).rescue,
		"disk is replaced": func(w *world) {
			if w.saved.Stage < Released {
				w.facts[1].Disk, w.facts[1].Mirror, w.zeroed[1], w.synced[1] = Disk{ID: "new", Size: 1 << 30}, Mirror{}, false, false
			}
		},
	}
	for name, event := range events {
		t.Run(name, func(t *testing.T) {
			const enough = 1000
			points := 0
			for ; !newWorld(t).run(points); points++ {
				for second, done := 0, false; !done; second++ {
					w := newWorld(t)
					w.run(points)
					event(w)
					done = w.run(second)
					event(w)
					w.require(w.run(enough) && w.saved.Stage == Done && w.served && w.mirrored == w.original, "the setup does not end with the current data in service")
					w.require(len(w.observe().Steps()) == 0, "a finished cluster is changed")
				}
			}
			if points < 50 {
				t.Errorf("only %d points of interruption", points)
			}
		})
	}
}

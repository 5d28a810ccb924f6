package daemon

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/drbdd/blockdev/disk"
	"example.org/classicha.git/drbdd/blockdev/fuse/keeper"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/status"
	"example.org/classicha.git/internal/emergency"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/pace"
)

// Version is what /proc/drbd names: the version whose behaviour we have.
const Version = "8.4.11"

// logFlush is how long the end of the machine waits for the log.
const logFlush = time.Second

// Server is the daemon.
type Server struct {
	hung hungDevices

	set  Settings
	log  *hlog.Logger
	stop context.CancelFunc
	ctx  context.Context

	mu        sync.Mutex
	resources []*resource // by name
	watchers  map[chan event]bool
	saving    sync.Mutex
	splits    splits
	retries   retries
	sumTasks  taskQueues
	files     *statusFiles
	keepState atomic.Bool // the state file stays as it is
	memory    stateMemory
	inherited *os.File // the stateMemory of the daemon that --reexec has replaced, until it is restored

	unkillable sync.Map // the process groups of handlers that have outlived SIGKILL, by handler and target

	config      sync.Mutex // commands that change what is configured, one after the other
	keeperMu    sync.Mutex
	keeper      *keeper.Client
	keeperWatch sync.Once
	// emergency ends the machine where on-io-error panic wants it, or does what HA_EMERGENCY says instead.
	emergency *emergency.Actor
	noRing    sync.Once     // told that there is no io_uring
	noUblk    sync.Once     // told why ublk is of no use
	pid       *pidLock      // locked
	poke      chan struct{} // something changed
}

// event is what followers are told: a change, or a handler.
type event struct{ helper *control.Helper }

// NewServer makes a daemon; Run is its life.
func NewServer(set Settings, log *hlog.Logger) *Server {
	s := &Server{set: set, log: log, watchers: map[chan event]bool{}, poke: make(chan struct{}, 1)}
	s.ctx, s.stop = context.WithCancel(context.Background())
	policy, err := emergency.Choose("")
	if err != nil {
		s.logf(replica.Warn, "drbd", "%v", err)
	}
	s.emergency = &emergency.Actor{Policy: policy, Program: "drbdd", Log: log, Flush: func() { log.Flush(logFlush) }}
	s.files = newStatusFiles(s)
	s.splits.load(s)
	return s
}

// Run serves until ctx ends.
func (s *Server) Run(ctx context.Context) error {
	for _, d := range []string{s.set.RunDir, filepath.Dir(s.set.ProcFile)} {
		if err := os.MkdirAll(d, 0o755); err != nil {
			return err
		}
	}
	ln, err := control.Listen(s.set.Socket)
	if err != nil {
		return err
	}
	s.changed() // replaces the text that a killed predecessor left
	go s.follow()
	s.cleanViews()
	s.restore()
	go s.serveMetrics(ctx)
	public, failure := control.ServePublic(s.set.Socket, s.handle)
	if failure != nil {
		s.logf(replica.Warn, "drbd", "only root can query drbdd: %v", failure)
	}
	served := make(chan error, 1)
	go func() { served <- control.Serve(ln, s.handle) }()
	select {
	case <-ctx.Done():
	case err = <-served:
	}
	ln.Close()
	if public != nil {
		_ = public.Close()
	}
	s.handOver()
	s.saveChecksums()
	s.stop()
	s.files.retry()
	s.files.proc.retire() // as /proc/drbd goes with the module
	return err
}

// logf writes a line of the log; what is a device, a resource or drbd itself.
func (s *Server) logf(l replica.Level, what any, format string, args ...any) {
	if v, ok := what.(*volume); ok {
		what = "block " + v.name()
	}
	level := hlog.Info
	switch l {
	case replica.Debug:
		level = hlog.Debug
	case replica.Notice:
		level = hlog.Notice
	case replica.Warn:
		level = hlog.Warn
	case replica.Error:
		level = hlog.Error
	case replica.Alert:
		level = hlog.Alert
	}
	s.log.Log(level, fmt.Sprintf("%s: %s", what, strings.TrimRight(fmt.Sprintf(format, args...), "\n")))
}

// changed tells that a state changed.
func (s *Server) changed() {
	select {
	case s.poke <- struct{}{}:
	default:
	}
}

// helper tells followers of a handler.
func (s *Server) helper(h control.Helper) { s.tell(event{&h}) }

func (s *Server) tell(e event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for w := range s.watchers {
		select {
		case w <- e:
		default: // it is slow; the next event has everything
		}
	}
}

// watch is told of each change until the returned function is called.
func (s *Server) watch() (<-chan event, func()) {
	ch := make(chan event, 64)
	s.mu.Lock()
	s.watchers[ch] = true
	s.mu.Unlock()
	return ch, func() {
		s.mu.Lock()
		delete(s.watchers, ch)
		s.mu.Unlock()
	}
}

// follow does what follows changes: the /proc text, dependencies between
// resyncs, those who watch. While something is under way it looks once a
// second.
func (s *Server) follow() {
	for {
		quick := false
		select {
		case <-s.ctx.Done():
			return
		case <-s.poke:
			quick = true
		case <-time.After(pace.Aligned(time.Second)):
		}
		if quick {
			s.dependencies()
			s.tell(event{})
		}
		var b bytes.Buffer
		rs := s.describeAll()
		status.Proc(&b, rs, s.set.Style, status.Build)
		if s.files.proc.differs(b.Bytes()) {
			s.files.proc.publish(b.Bytes())
			if !quick && syncing(rs) {
				s.tell(event{})
			}
		}
		s.files.retry()
		if quick { // not more often than some times a second
			select {
			case <-s.ctx.Done():
				return
			case <-time.After(50 * time.Millisecond):
			}
		}
	}
}

func syncing(rs []control.Resource) bool {
	for _, r := range rs {
		for _, v := range r.View.Volumes {
			if v.Progress != nil {
				return true
			}
		}
	}
	return false
}

func (s *Server) all() []*resource {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.resources)
}

func (s *Server) resource(name string) *resource {
	for _, r := range s.all() {
		if r.name == name {
			return r
		}
	}
	return nil
}

// minor finds a volume by its device number.
func (s *Server) minor(n int) *volume {
	for _, r := range s.all() {
		for _, v := range r.volumes() {
			if v.minor == n {
				return v
			}
		}
	}
	return nil
}

// describe is a resource for the tools.
func (r *resource) describe() control.Resource {
	var w replica.View
	var encryption control.Encryption
	var scrubs []control.Scrub
	var listenProblem string
	var inodes map[int]map[string]uint64
	r.loop.call(func(c *replica.Resource) {
		w, encryption, inodes = c.View(), r.encryption(), r.inodes()
		scrubs = r.scrubStatus(w)
		if r.conn != nil {
			listenProblem = r.conn.ListenProblem()
		}
		if w.Net != nil && r.sess != nil && r.sess.Congested() {
			w.Net.Congested = true
			for i := range w.Volumes {
				w.Volumes[i].NetCongested = true
			}
		}
	})
	r.s.splits.see(w)
	snapshots, certificates := r.snapshotStatus(), r.certificates(encryption)
	r.mu.Lock()
	defer r.mu.Unlock()
	out := control.Resource{View: w, Options: r.options, Net: r.net, Local: r.local, Remote: r.remote, Encryption: encryption, Certificates: certificates, Snapshots: snapshots}
	out.Host, out.ListenProblem = r.host, listenProblem
	for i, x := range w.Volumes {
		var cv control.Volume
		for _, v := range r.vols {
			if v.nr == x.Vol {
				if d := v.evicted.Load(); d != nil {
					d.describe(&out.View.Volumes[i])
				}
				at := v.device()
				cv = control.Volume{Device: at.path, FrontEnd: at.kind, Disk: v.lower, Meta: v.meta, Index: v.index, Options: v.options, Split: r.s.splits.of(r.name, v.nr)}
			}
		}
		cv.Scrub, cv.Inodes = scrubs[i], inodes[x.Vol]
		out.Volumes = append(out.Volumes, cv)
	}
	return out
}

// inodes returns control.Volume.Inodes by volume number. It runs in the loop.
func (r *resource) inodes() map[int]map[string]uint64 {
	all := map[int]map[string]uint64{}
	for _, v := range r.volumes() {
		if v.disk == nil {
			continue
		}
		all[v.nr] = map[string]uint64{}
		for _, d := range []*disk.Disk{v.disk.data, v.disk.meta} {
			if d != nil && d.Inode() != 0 {
				all[v.nr][d.Path()] = d.Inode()
			}
		}
	}
	return all
}

func (s *Server) describeAll() (out []control.Resource) {
	for _, r := range s.all() {
		out = append(out, r.describe())
	}
	return out
}

// dependencies pauses resyncs that have to wait for another (resync-after).
func (s *Server) dependencies() {
	type state struct {
		v *volume
		w replica.VolumeView
	}
	by := map[int]state{}
	for _, r := range s.all() {
		r.mu.Lock()
		view := r.view
		for _, v := range r.vols {
			for _, w := range view.Volumes {
				if w.Vol == v.nr {
					by[v.minor] = state{v, w}
				}
			}
		}
		r.mu.Unlock()
	}
	for minor, st := range by {
		if !st.w.HasDisk {
			continue
		}
		on := false
		for after, n := st.w.Options.ResyncAfter, 0; after >= 0 && n < len(by); n++ {
			o, ok := by[after]
			if !ok || after == minor {
				break
			}
			if o.w.Progress != nil && !o.w.Progress.Verify || o.w.UserISP || o.w.PeerISP {
				on = true
			}
			after = o.w.Options.ResyncAfter
			if !o.w.HasDisk {
				break
			}
		}
		if on != st.w.AftrISP {
			r, vol, on := st.v.r, st.v.nr, on
			go r.command(s.ctx, replica.PauseAfter{Vol: vol, On: on})
		}
	}
}

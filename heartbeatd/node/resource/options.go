package resource

import (
	"cmp"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/node/freezer"
	"example.org/classicha.git/heartbeatd/node/resource/addrscript"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// Line is one log line in the words of the original's scripts. The daemon prints
// it as a script line: `ENTITY(default)[PID]:    LEVEL: TEXT`.
type Line struct {
	Entity string // ResourceManager, mach_down, harc; heartbeat for lines of the daemon itself
	Level  string // info ERROR CRIT WARN debug; "" if the text has none
	Text   string
}

// String is the line without its entity: "info: Running ...".
func (l Line) String() string {
	if l.Level == "" {
		return l.Text
	}
	return l.Level + ": " + l.Text
}

// Defaults of the time limits. The original has none; these only catch scripts
// that would hang for ever.
const (
	DefaultStatusTimeout = time.Minute
	DefaultStartTimeout  = 15 * time.Minute // as haext.cf has it
	DefaultStopTimeout   = 15 * time.Minute // so has this
	DefaultRCTimeout     = 20 * time.Minute
	DefaultFenceTimeout  = 2 * time.Minute
	DefaultKillGrace     = 5 * time.Second
	DefaultStopRetryMax  = 10
	DefaultStopRetryWait = time.Second
)

// Options say where scripts are, what they get and who hears of it. The zero
// value of every field but Node is usable.
type Options struct {
	HaDir    string   // "/etc/ha.d"; without a slash at the end
	InitDir  string   // "/etc/init.d"
	UnitDirs []string // where unit files are looked for; default systemd's, in its order
	// SystemdDir exists where systemd runs the machine: "/run/systemd/system". Units get
	// their order there.
	SystemdDir string
	Cgroup     string   // text of our /proc/self/cgroup: it names the service that we are
	Node       string   // our name (HA_CURHOST)
	Env        []string // environment of the daemon's children (heartbeat-behaviour 2.2); what is missing is added
	Dir        string   // working directory of children; "/"

	Log   func(Line) // never nil after New; must not block
	Debug io.Writer  // gets what scripts print to standard output and error (the debug file); nil: dropped

	StatusTimeout, StartTimeout, StopTimeout, RCTimeout, FenceTimeout time.Duration // <0: no limit
	KillGrace                                                         time.Duration // between TERM and KILL of a run that is late

	StopRetryMax  int           // retries of a failed stop (HA_STOPRETRYMAX); 0: default 10, <0: for ever
	StopRetryWait time.Duration // 1 s

	// Emergency is called when a resource that still runs, or may run, cannot be
	// stopped: internal/emergency does what HA_EMERGENCY says. If it returns, or is nil,
	// the release goes on and its result says StopFailed.
	Emergency func(reason string)

	// KillAfter returns how long the stop of a resource may take before its systemd units are killed. It may be nil or
	// return zero, which leaves that to systemd.
	KillAfter func(Resource) time.Duration

	// KillJobsAfter is the same for the jobs that the timers, sockets and path units of a resource have started.
	KillJobsAfter func(Resource) time.Duration

	// Prepare sees every command just before it is started: reset of scheduling
	// and niceness, credentials. It may set SysProcAttr fields but not Setpgid.
	Prepare func(*exec.Cmd)
	Start   func(*exec.Cmd) error // instead of cmd.Start, for the daemon to fork outside of its real-time class

	// BeforeRelease is called before each resource of a group is stopped, unless it is nil or the stop is part of a restart.
	BeforeRelease func(Resource)
	// Addresses does the work of our address scripts, where they are unchanged; nil: they run.
	Addresses *addrscript.Agent

	// FrozenDir is a directory in /run in which PauseGroup records what it has frozen. It may be empty.
	FrozenDir string

	// Hung receives all calls that hang, whenever that list changes. It may be nil, and must not call the Runner.
	Hung func([]HungCall)

	RCDone  func(RCResult) // told of every finished rc.d job; may be nil
	RCQueue int            // bound of the queue of rc.d jobs; 256
}

// Runner runs scripts. Its methods may be called from any goroutine.
type Runner struct {
	o      Options
	outs   outputs
	groups chan struct{} // held by the one group operation that runs
	rc     rcQueue
	own    string          // our own service, where systemd started us
	open   context.Context // ends with Close
	stop   context.CancelFunc
	hung   hungCalls
	ended  sync.WaitGroup

	promotions    context.Context // It ends with CancelPromotions.
	endPromotions context.CancelFunc

	host     freezer.Host
	lastLook sync.Map // For the name of a unit, it has the []systemd.Unit that look has found last.

	lastingDifference atomic.Value // This string describes the instances that a reload of systemd has not corrected.
	root              string       // Tests put the files of services below this directory.

	ordering  sync.Mutex // one at a time writes the order of units
	unordered []string   // those that cannot have one: said once
}

// New makes a Runner and starts its queue of rc.d jobs. The error is about the
// file in memory that collects the output of scripts.
func New(o Options) (*Runner, error) {
	o.setDefaults()
	r := &Runner{o: o, host: freezer.Local(), outs: outputs{debug: o.Debug}, groups: make(chan struct{}, 1)}
	out, err := r.outs.take()
	if err != nil {
		return nil, err
	}
	r.outs.put(out)
	if r.booted() {
		r.own = systemd.OwnService(o.Cgroup)
	}
	ctx, cancel := context.WithCancel(context.Background())
	r.open, r.stop = ctx, cancel
	r.promotions, r.endPromotions = context.WithCancel(ctx)
	r.rc.init(o.RCQueue)
	r.ended.Go(func() { r.rcWorker(ctx) })
	return r, nil
}

// Close drops the waiting rc.d jobs, ends the one that runs and waits for it.
// Group operations are ended by their own contexts; they must have returned.
func (r *Runner) Close() error {
	r.stop()
	r.rc.close()
	r.ended.Wait()
	return r.outs.close()
}

func (o *Options) setDefaults() {
	o.HaDir = cmp.Or(o.HaDir, "/etc/ha.d")
	o.InitDir = cmp.Or(o.InitDir, "/etc/init.d")
	o.Dir = cmp.Or(o.Dir, "/")
	o.SystemdDir = cmp.Or(o.SystemdDir, "/run/systemd/system")
	if o.Cgroup == "" {
		text, _ := os.ReadFile("/proc/self/cgroup")
		o.Cgroup = string(text)
	}
	o.HaDir = strings.TrimRight(filepath.Clean(o.HaDir), "/")
	if o.UnitDirs == nil {
		o.UnitDirs = systemd.Dirs
	}
	o.StatusTimeout = cmp.Or(o.StatusTimeout, DefaultStatusTimeout)
	o.StartTimeout = cmp.Or(o.StartTimeout, DefaultStartTimeout)
	o.StopTimeout = cmp.Or(o.StopTimeout, DefaultStopTimeout)
	o.RCTimeout = cmp.Or(o.RCTimeout, DefaultRCTimeout)
	o.FenceTimeout = cmp.Or(o.FenceTimeout, DefaultFenceTimeout)
	o.KillGrace = cmp.Or(o.KillGrace, DefaultKillGrace)
	o.StopRetryWait = cmp.Or(o.StopRetryWait, DefaultStopRetryWait)
	o.StopRetryMax = cmp.Or(o.StopRetryMax, DefaultStopRetryMax)
	if o.RCQueue <= 0 {
		o.RCQueue = 256
	}
	if o.Start == nil {
		o.Start = (*exec.Cmd).Start
	}
	if o.Log == nil {
		o.Log = func(Line) {}
	}
	if o.Debug == nil {
		o.Debug = io.Discard
	}
	if o.Emergency == nil {
		o.Emergency = func(string) {}
	}
}

func (r *Runner) log(entity, level, text string) {
	r.o.Log(Line{Entity: entity, Level: level, Text: text})
}

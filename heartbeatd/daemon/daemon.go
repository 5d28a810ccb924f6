package daemon

import (
	"context"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/clientapi"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/alert"
	"example.org/classicha.git/heartbeatd/daemon/ctl"
	"example.org/classicha.git/heartbeatd/daemon/dopd"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/daemon/internal/scripts"
	"example.org/classicha.git/heartbeatd/daemon/notify"
	"example.org/classicha.git/heartbeatd/daemon/record"
	"example.org/classicha.git/heartbeatd/daemon/respawn"
	"example.org/classicha.git/heartbeatd/daemon/rt"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/daemon/watchdog"
	"example.org/classicha.git/heartbeatd/fencer"
	"example.org/classicha.git/heartbeatd/internal/bucket"
	"example.org/classicha.git/heartbeatd/internal/drbd"
	"example.org/classicha.git/heartbeatd/internal/reload"
	"example.org/classicha.git/heartbeatd/internal/seal"
	"example.org/classicha.git/heartbeatd/internal/tickle"
	"example.org/classicha.git/heartbeatd/media"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/metrics"
	"example.org/classicha.git/heartbeatd/netaddr"
	"example.org/classicha.git/heartbeatd/probe"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/heartbeatd/witness"
	"example.org/classicha.git/internal/emergency"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/writer"
)

// Sizes of the queues into the loop. A full queue holds the sender up: a media reader
// then leaves packets to the kernel, which drops what it cannot keep.
const (
	inboxSize = 1024
	callsSize = 64
)

// Daemon is one running node. What stands below "loop" belongs to the loop's goroutine.
type Daemon struct {
	paths Paths
	opt   options
	conf  *config.Config
	log   *hlog.Logger
	often *hlog.Limiter // for errors that repeat

	secrets *redact.Set        // of conf
	names   cluster.GroupNames // of conf

	inbox chan cluster.Event // what happened
	calls chan func()        // what the loop shall do itself, such as handing out a View
	done  chan struct{}      // closed when the loop has ended: nobody may wait for it then
	ctx   context.Context    // ends with the loop: scripts' helpers, timers
	stop  context.CancelFunc
	wg    sync.WaitGroup // goroutines of this package
	view  atomic.Pointer[cluster.View]

	runner       *resource.Runner
	scripts      scripts.Executor
	groups       []resource.Group
	fencer       *fencer.Fencer
	fenceCalls   map[string]fenceCalls // by node
	preparations []preparation
	leftFrozen   bool          // An earlier incarnation has left services paused.
	resume       chan struct{} // closed to end the pause of the groups
	probing      atomic.Bool   // a hint about a dead node is on its way to drbdd
	prober       *probe.Prober
	announcer    *netaddr.Announcer
	addresses    *addresses.Watch
	mirrors      *drbd.Watch
	stopped      map[cluster.ResourceAt]stoppedResult // belongs to the running Probe
	connections  *tickle.Tracker                      // nil without reset_clients always
	clients      *clientapi.Server
	control      *ctl.Server
	fifo         *state.FIFO
	respawn      *respawn.Supervisor
	emergency    *emergency.Actor
	alerts       *alert.Queue
	record       *record.Keeper
	starter      rt.Starter
	files        reload.Tracker
	reloading    sync.Mutex                             // held by the reloader
	newMedium    func(media.Spec) (media.Medium, error) // media.New; tests have media in memory
	questions    atomic.Uint64                          // numbers of AskClient, ByHand and Cleanup
	mark         string                                 // of this run, for the scripts of its jobs

	keyring  atomic.Pointer[seal.Keyring] // for encrypted frames
	fileKeys atomic.Pointer[message.Keys] // for the digests of the compared files, and for connection reports

	testing atomic.Pointer[state.TestOptions] // packets that are lost on purpose; nil: none

	source         atomic.Pointer[configSource] // what the next incarnation shall parse
	loadedMirrors  func() config.Mirrors        // It returns drbd.conf as it was at the start.
	reloadAccepted atomic.Bool
	uuid           [16]byte
	logDirs        writer.Checker
	syslogStalled  atomic.Bool // when the last script was started

	memory memory
	maint  maintenance

	// loop
	node       *cluster.Node
	waker      *waker
	media      []media.Medium
	pings      map[string]media.Medium // by the ping node's name
	watchdog   *watchdog.Feeder
	unguarded  string // the problem of the watchdog that was reported last
	service    notify.Manager
	restarts   autoRestart
	now        time.Time // of the last Step
	next       time.Time // what the core's Next said after it
	loadFile   *os.File
	loadAt     time.Time // when /proc/loadavg was read
	lastByHand int       // the PID of the last ResourceManager command that was logged
	jobEndedAt time.Time
	watched    []*watched // the monitors, as the core numbers them
	waitingRC  []cluster.RunRC
	answers    askers[string, cluster.Answer]
	ledger     scripts.Ledger
	hands      askers[uint64, cluster.ByHandDone]
	cleanups   askers[uint64, cluster.CleanupDone]
	linkResets askers[uint64, cluster.LinksReset]
	apiOpen    bool
	stopTimer  *time.Timer // a stop was asked for
	ending     *ending
	closers    [exitStages][]closer // see onExit
	dirty      bool                 // the published View is old
	history    metrics.History
	verdicts   verdicts
	publishAt  time.Time
	stopClient sync.Once
	wantDopd   bool
	dopd       *dopd.Server

	announcements  []*announcement
	drills         drills
	watchdogDrills []cluster.WatchdogDrill
	backups        backups
	proofs         proofs

	runningSaved <-chan struct{} // see persistRunning; nil before the first write

	// no_quorum and witness, see quorum.go
	quorum     config.QuorumLines // as they hold
	confirmed  *os.File
	unresolved string          // the problem with the witness's name that was reported last
	witness    *witness.Client // nil: there is none
	asks       string          // its address
	bucket     *bucket.Client  // It replaces witness if that is a bucket.
	endWitness context.CancelFunc

	witnessHost string // The nodes contact this host.
	keys        *message.Keys
	generation  uint64
	host        string // see hostID

	witnessInClear bool // see reportWitnessEncryption
}

// ending is why the loop ends.
type ending struct {
	code  int
	again *cluster.Saved // execute the program again
	left  *cluster.Saved // stopped in maintenance: what goes on without us
}

// post hands an event to the loop. It waits for room, but not for a loop that has ended.
func (d *Daemon) post(ev cluster.Event) {
	select {
	case d.inbox <- ev:
	case <-d.done:
	}
}

// call lets the loop run f. It is false when the loop has ended.
func (d *Daemon) call(f func()) bool {
	select {
	case d.calls <- f:
		return true
	case <-d.done:
		return false
	}
}

// spawn runs f in a goroutine that the end waits for.
func (d *Daemon) spawn(f func()) {
	d.wg.Go(f)
}

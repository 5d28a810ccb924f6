package daemon

import (
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/alert"
	"example.org/classicha.git/heartbeatd/daemon/internal/announcements"
	"example.org/classicha.git/heartbeatd/daemon/internal/backups"
	"example.org/classicha.git/heartbeatd/daemon/internal/clients"
	"example.org/classicha.git/heartbeatd/daemon/internal/drills"
	"example.org/classicha.git/heartbeatd/daemon/internal/fencing"
	"example.org/classicha.git/heartbeatd/daemon/internal/guard"
	"example.org/classicha.git/heartbeatd/daemon/internal/identity"
	"example.org/classicha.git/heartbeatd/daemon/internal/launch"
	"example.org/classicha.git/heartbeatd/daemon/internal/links"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/mirrors"
	"example.org/classicha.git/heartbeatd/daemon/internal/monitors"
	"example.org/classicha.git/heartbeatd/daemon/internal/proofs"
	"example.org/classicha.git/heartbeatd/daemon/internal/resources"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/daemon/internal/statusport"
	"example.org/classicha.git/heartbeatd/daemon/internal/statusview"
	"example.org/classicha.git/heartbeatd/daemon/internal/tiebreaker"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/emergency"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/redact"
)

// Daemon is one running node. It connects the core with the components, and keeps the sequences that span them: the
// start, a turn of the loop, a reload and the end.
type Daemon struct {
	paths   Paths
	opt     options
	conf    *config.Config
	secrets *redact.Set      // of conf
	names   model.GroupNames // of conf
	groups  []resource.Group // of conf
	inUse   configInUse
	log     *hlog.Logger

	// newDaemon makes these components.
	loop          *loop.Loop
	files         *statefile.Store
	launcher      *launch.Launcher
	status        *statusview.Publisher
	self          *identity.Identity
	links         *links.Set
	tiebreaker    *tiebreaker.Tiebreaker
	watchdog      *guard.Watchdog
	restarts      *guard.AutoRestart
	emergency     *emergency.Actor
	mirrors       *mirrors.Watch
	backups       *backups.Scheduler
	proofs        *proofs.Prober
	announcements *announcements.Set
	port          *statusport.Port

	// The start makes these.
	record    *recordKeeper
	alerts    *alert.Queue
	fencing   *fencing.Agents
	drills    *drills.Standby
	monitors  *monitors.Set
	resources *resources.Manager
	clients   *clients.Set
	control   *ctl.Server
	fifo      *state.FIFO

	// These belong to the loop's goroutine.
	node      *cluster.Node
	clock     coreClock
	load      loadAverage
	requests  requests
	service   serviceManager
	stopTimer *time.Timer // a stop was asked for
	ending    *ending
	closers   [exitStages][]closer // see onExit
}

// requests are those of operators and clients that wait for the core. Any goroutine may use ids and maintaining.
type requests struct {
	ids         atomic.Uint64
	answers     loop.Pending[string, cluster.Answer]
	hands       loop.Pending[uint64, cluster.ByHandDone]
	cleanups    loop.Pending[uint64, cluster.CleanupDone]
	linkResets  loop.Pending[uint64, cluster.LinksReset]
	maintenance loop.Pending[uint64, cluster.MaintainDone]
	maintaining sync.Mutex // one hb_maint at a time, and its file
	lastByHand  int        // the PID of the last ResourceManager command that was logged
}

// ending is why the loop ends.
type ending struct {
	code  int
	again *model.Saved // execute the program again
	left  *model.Saved // stopped in maintenance: what goes on without us
}

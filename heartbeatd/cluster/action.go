package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Action is something the daemon must do. Actions are carried out in order.
type Action interface{ action() }

type (
	// Send puts one signed frame on every medium. Line is the form for serial lines.
	Send struct {
		Type           string
		Datagram, Line []byte
	}

	// Echo sends one ICMP echo request whose payload is Frame to a ping node.
	Echo struct {
		Node  string
		Frame []byte
	}

	// Log writes one line. Source is the program it speaks for when not heartbeat (ipfail).
	Log struct {
		Level  model.Level
		Source string
		Text   string
	}

	// Suspect tells that a node is silent and will be declared dead soon if that goes on.
	Suspect struct {
		Node string
		Dead bool // It has been declared dead, and may lose its power at any moment. This is repeated.
	}

	// Run starts a job; JobDone ends it. A group is in at most one running job.
	Run struct {
		Job    uint64
		Kind   model.JobKind
		Groups []int
		Taking bool               // a takeover: the scripts' log says "Taking over resource group"
		Direct bool               // a standby: there the original starts ResourceManager itself, not through harc
		From   int                // Restart: the first resource of the group
		Keep   []int              // Acquire: groups of which stays what was started, if the rest cannot be
		Kill   []int              // monitors with the option kill whose resource has failed
		Start  []int              // Adapt: These resources of the group are started. If there are none, the removed resources are stopped.
		Absent []model.ResourceAt // These resources do not run, and must be left alone.
		More   bool               // With Taking, further jobs of this failover are queued.

		// KillAfter has, by monitor, how long the stop of its resource may take. It includes the monitors of Kill.
		KillAfter map[int]time.Duration

		Only bool // Restart: the resources after From keep running.

		// KillJobs has the monitors with the option kill whose resource has failed another monitor. Their time bounds only
		// the stop of the jobs of the group's timers, sockets and path units.
		KillJobs []int
	}

	// ByHandDone answers a ByHand, at once or at the end of its job.
	ByHandDone struct {
		ID      uint64
		Verdict Verdict
		Text    string // of a refusal
		Exit    int    // of the script that failed
	}

	// RunRC runs rc.d/Type with the fields of Msg in the environment, if there is such a script.
	RunRC struct {
		Type string
		Msg  *message.Message
	}

	// Fence resets a node; FenceDone ends it.
	Fence struct {
		Node string
		ID   uint64
	}

	// ProbeFence asks the fence devices of a node for their status, and changes nothing. FenceDone ends it.
	ProbeFence Fence

	// AbortFence ends the running Fence or ProbeFence of a node early. Its FenceDone still follows.
	AbortFence struct{ Node string }

	// WasReset tells that a node that is dead was reset in this death.
	WasReset struct{ Node string }

	// Announce repeats the address announcements of the groups that run here: there was
	// a time in which another node may have had the same addresses.
	Announce struct{ Groups []int }

	// Deliver hands a message to the API clients.
	Deliver struct{ Msg *message.Message }

	// Remember keeps the generation of another node on the disk, for the next run's Known.
	Remember struct {
		Node       string
		Generation uint64
	}

	// CommUp opens the client API and starts the respawn clients.
	CommUp struct{}

	// StopClients ends the respawn clients.
	StopClients struct{}

	// Alive pets the watchdog: our own status went through the whole daemon.
	Alive struct {
		Within time.Duration // if the daemon hangs, the machine has to be reset in this time; 0: in the usual one
	}

	// DisarmWatchdog closes the watchdog properly. It can be repeated.
	DisarmWatchdog struct{}

	// Exit ends the daemon after a graceful stop. In maintenance Left is what the next start has to know.
	Exit struct {
		Code int
		Left *model.Saved
	}

	// Reexec executes the program again. Kept resources go on running.
	Reexec struct{ Saved model.Saved }

	// Answer ends an AskClient.
	Answer struct {
		ID     string
		Online bool
		Err    string
	}
)

func (Send) action()           {}
func (Echo) action()           {}
func (Suspect) action()        {}
func (Log) action()            {}
func (Run) action()            {}
func (ByHandDone) action()     {}
func (RunRC) action()          {}
func (Fence) action()          {}
func (ProbeFence) action()     {}
func (AbortFence) action()     {}
func (WasReset) action()       {}
func (Announce) action()       {}
func (Deliver) action()        {}
func (Remember) action()       {}
func (CommUp) action()         {}
func (StopClients) action()    {}
func (Alive) action()          {}
func (DisarmWatchdog) action() {}
func (Exit) action()           {}
func (Reexec) action()         {}
func (Answer) action()         {}

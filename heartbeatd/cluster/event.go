package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Event is something that happened outside. Step takes one.
type Event interface{ event() }

// Caller is who gives a command about a group.
type Caller uint8

const (
	FromPerson Caller = iota // or a program that nobody here waits for
	FromRC                   // a script of rc.d that we run
	FromJob                  // a resource script of the job that runs
)

type (
	// Tick says that Next has been reached, or nothing at all.
	Tick struct{}

	// Packet is a frame that a medium heard, unverified.
	Packet struct {
		Link  string // the medium's link name; for ICMP the ping node's name
		Frame []byte
	}

	// NoNetwork says that nobody can be heard yet, since no medium has a network. Until all
	// nodes are known, initdead counts from then: a network that comes late does not make
	// the others dead.
	NoNetwork struct{}

	// FromScript is a frame that a local program wrote into the FIFO: text, unsigned,
	// trusted because only root can write there.
	FromScript struct{ Frame []byte }

	// Stop asks for a graceful stop (SIGTERM).
	Stop struct{}

	// Reload asks for a restart in place that keeps the resources (SIGHUP, ha.cf changed).
	Reload struct{}

	// NewKeys replaces authkeys.
	NewKeys struct{ Keys *message.Keys }

	// Standby is hb_standby through the control socket.
	Standby struct{ Class model.Class }

	// Load is the text of /proc/loadavg for the ld field.
	Load struct{ Text string }

	// GroupChanged tells that a running job has begun or ended one group.
	GroupChanged struct {
		Group int
		State model.GroupState
	}

	// JobDone ends a Run action. Failed lists groups that could not be started (they
	// were given up) or could not be stopped (they may still run). Parts lists groups of Run.Keep
	// that run but for their last resources.
	JobDone struct {
		Job    uint64
		Failed []int
		Parts  []Part
		Stuck  []int // Acquire: those of Failed that could not be stopped again either, and may still run
		Faulty []int // Acquire: In these groups of Failed, the resource that failed is no mirror, virtual IP or route.
		Absent []int // Adapt: These resources of the group do not run because a start has failed.
		Reason string
		Exit   int // of the first script that failed
	}

	// Part is a group that runs but for the resources from From on.
	Part struct{ Group, From int }

	// ByHand is "ResourceManager takegroup" or "givegroup"; ByHandDone answers it.
	ByHand struct {
		ID     uint64
		Kind   model.JobKind
		Groups []int
		From   Caller
	}

	// FenceDone ends a Fence action.
	FenceDone struct {
		Node   string
		ID     uint64 // of the Fence
		OK     bool
		Result string // OK, bad, badhost: the word of the stonith message
		Off    bool   // ProbeFence has found the node powered off.
	}

	// WantReset: somebody who depends on a dead node doing nothing any more (dopd) wants it
	// reset even if it gave its resources up. Without STONITH, or for a node that left, nothing.
	WantReset struct{ Node string }

	// ClientJoined and ClientLeft: a named API client signed on, went away.
	ClientJoined struct{ Name string }
	ClientLeft   struct{ Name, Reason string }

	// FromClient is a message of a named API client for the cluster.
	FromClient struct {
		Name string
		Msg  *message.Message
	}

	// AskClient asks whether a client is online on another node (cl_status clientstatus).
	AskClient struct {
		Node, Client string
		ID           string
	}

	// LocalClients answers: the daemon keeps the core informed of who is signed on
	// by ClientJoined/ClientLeft; nothing else is needed.
)

func (Tick) event()         {}
func (Packet) event()       {}
func (NoNetwork) event()    {}
func (FromScript) event()   {}
func (Stop) event()         {}
func (Reload) event()       {}
func (NewKeys) event()      {}
func (Standby) event()      {}
func (Load) event()         {}
func (GroupChanged) event() {}
func (JobDone) event()      {}
func (ByHand) event()       {}
func (FenceDone) event()    {}
func (WantReset) event()    {}
func (ClientJoined) event() {}
func (ClientLeft) event()   {}
func (FromClient) event()   {}
func (AskClient) event()    {}

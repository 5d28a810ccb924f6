// Package clients serves the programs that use the cluster's messaging: those of the client API, those of the respawn
// lines, and the built-in dopd. As in Heartbeat, none of them starts before the cluster's communication is up.
package clients

import (
	"context"
	"os/exec"
	"sync"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/outdate"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/clientapi"
	"example.org/classicha.git/heartbeatd/daemon/dopd"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/respawn"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/hlog"
)

// Deps are the dependencies of a Set.
type Deps struct {
	Conf    *config.Config
	API     *clientapi.Server
	Respawn respawn.Options
	Loop    *loop.Loop
	Log     *hlog.Logger

	// Only dopd needs these.
	DopdSocket string
	Env        func() []string
	Exec       func(*exec.Cmd) error
	FreshView  func(context.Context) (cluster.View, error)
	Evidence   func(outdate.Request) (dopd.Node, error)
}

// Set belongs to the main loop, except for Supervisor.
type Set struct {
	Deps
	apiOpen  bool
	respawn  *respawn.Supervisor
	wantDopd bool
	dopd     *dopd.Server // It is nil unless dopd runs.
	stopOnce sync.Once
}

// New logs the respawn lines that will not be started.
func New(deps Deps) *Set {
	s := &Set{Deps: deps}
	var clients []respawn.Client
	for _, r := range s.Conf.HA.Respawn {
		if r.Builtin != "" {
			s.wantDopd = s.wantDopd || r.Builtin == outdate.Client
			s.Log.Infof("%s is built in: \"%s\" is not started", r.Builtin, r.Command)
			continue
		}
		c, err := respawn.NewClient(r.User, r.Command, r.Failfast)
		if err != nil {
			s.Log.Errorf("client %s: %v", r.Command, err)
			continue
		}
		clients = append(clients, c)
	}
	s.respawn = respawn.New(s.Respawn, clients)
	return s
}

// Supervisor returns the supervisor of the respawn clients.
func (s *Set) Supervisor() *respawn.Supervisor { return s.respawn }

// Start carries out cluster.CommUp.
func (s *Set) Start() {
	if err := s.API.Listen(); err != nil {
		s.Log.Errorf("%v", err)
	} else {
		s.apiOpen = true
	}
	s.respawn.Start()
	s.startDopd()
}

// Stop ends the respawn clients and dopd in the background, because each may take seconds.
func (s *Set) Stop() {
	s.stopOnce.Do(func() {
		s.Loop.Go(s.respawn.Stop)
		if s.dopd != nil {
			s.Loop.Go(s.dopd.Close)
		}
	})
}

// Deliver passes a message to the clients.
func (s *Set) Deliver(m *message.Message) {
	if s.apiOpen {
		s.API.Deliver(m)
	}
	if s.dopd != nil {
		s.dopd.Deliver(m)
	}
}

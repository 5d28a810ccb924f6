package host

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/service/drillstate"
)

// Daemon controls heartbeat on a host.
type Daemon interface {
	// View returns the status as the host sees it. It returns ErrNoProgram if the host has no heartbeatd.
	View(ctx context.Context) (cluster.View, error)
	// Switchover asks heartbeat to move groups. It does not wait for them.
	Switchover(ctx context.Context, s Switchover) error
	// StartGroup starts the groups that have a resource. With restart, it stops them first, in the same request.
	StartGroup(ctx context.Context, resource string, restart bool) error
	// Obstacles returns why a standby could not start each group now.
	Obstacles(ctx context.Context) (map[string]string, error)
	// Drill runs a quick standby drill, and repeats it if it fails.
	Drill(ctx context.Context, group string) (drillstate.Result, error)
	// ClearFailures makes the cluster forget the failures of a group.
	ClearFailures(ctx context.Context, group string) error
	// NoteFenceDrill stores whether a drill has proved that a node can be fenced.
	NoteFenceDrill(ctx context.Context, node string, passed bool) error
	// WatchdogState describes the daemon's watchdog, and the progress of its drill.
	WatchdogState(ctx context.Context) (cluster.WatchdogDrill, error)
	// StarveWatchdog begins that drill, and returns just after the last feed. The daemon ends it even if the caller is killed.
	StarveWatchdog(ctx context.Context) (cluster.WatchdogDrill, error)
	// NoteWatchdogDrill stores the result of a drill of either node.
	NoteWatchdogDrill(ctx context.Context, result cluster.WatchdogDrill) error
}

// Switchover is a request to move groups.
type Switchover struct {
	Groups string // This is a word for one group, local or foreign.
	Away   bool   // The host gives the groups to its peer. Otherwise it takes them.
	Force  bool
}

const viewTime = 30 * time.Second

func (m *machine) View(ctx context.Context) (v cluster.View, err error) {
	ctx, cancel := context.WithTimeout(ctx, viewTime)
	defer cancel()
	out, err := m.read(ctx, "daemon.view")
	if errors.Is(err, ErrNoProgram) {
		software, err := m.Software(ctx)
		return v, cmp.Or(err, software.Lacks(m.name))
	}
	if json.Unmarshal([]byte(out), &v) != nil || v.Node == "" {
		return v, cmp.Or(err, fmt.Errorf("%s: hb mon has printed no status", m.name))
	}
	return v, nil
}

func (l *local) View(ctx context.Context) (cluster.View, error) {
	ctx, cancel := context.WithTimeout(ctx, viewTime)
	defer cancel()
	v, err := ctl.View(ctx, config.ControlSocket)
	if err != nil {
		return v, fmt.Errorf("%s: %w", l.name, err)
	}
	return v, nil
}

func (m *machine) Switchover(ctx context.Context, s Switchover) error {
	function, args := "daemon.hb_takeover", []string{s.Groups}
	if s.Away {
		function = "daemon.hb_standby"
	}
	if s.Force {
		args = []string{"--force", s.Groups}
	}
	return m.change(ctx, function, args...)
}

func (m *machine) StartGroup(ctx context.Context, resource string, restart bool) error {
	if restart {
		return m.change(ctx, "daemon.restart_group", resource)
	}
	return m.change(ctx, "daemon.start_group", resource)
}

func (m *machine) ClearFailures(ctx context.Context, group string) error {
	return m.change(ctx, "daemon.hb_cleanup", "--", group)
}

func (m *machine) Obstacles(ctx context.Context) (found map[string]string, err error) {
	out, err := m.read(ctx, "daemon.obstacles")
	err = m.lastJSON(out, err, &found)
	return found, err
}

func (m *machine) Drill(ctx context.Context, group string) (r drillstate.Result, err error) {
	out, err := m.call(ctx, request{function: "daemon.drill", args: []string{group}, limit: changeTime})
	if err == nil && json.Unmarshal([]byte(out), &r) != nil {
		err = fmt.Errorf("%s: hb drill has printed no result: %s", m.name, out)
	}
	return r, err
}

// Package backups runs the backups of haext.cf and persists their results. Package backup decides when and on which
// node. Neither the main loop nor a start or stop of a resource ever waits for a backup.
package backups

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/service/backup"
	"example.org/classicha.git/heartbeatd/service/backup/job"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/redact"
)

const (
	stepBackupsEvery = 500 * time.Millisecond
	// backupExitWait is the last chance for a program to unlock its repository, after the groups have been released.
	backupExitWait    = 500 * time.Millisecond
	loggedBackupLines = 10
)

// Deps are the dependencies of a Scheduler.
type Deps struct {
	Conf            *config.Config
	StateDir        string
	Loop            *loop.Loop
	Files           *statefile.Store
	Log             *hlog.Logger
	Secrets         *redact.Set
	Record          func(line string) // It adds to the event record.
	Host            func() job.Host
	View            func() *cluster.View                        // It returns nil at first.
	ReadMirrors     func(context.Context) (cluster.View, error) // It returns the state after a new reading of the mirrors.
	RestartsInPlace func() bool                                 // It is called after the loop has stopped.
}

// Scheduler is safe for concurrent use after Start.
type Scheduler struct {
	Deps
	views atomic.Pointer[[]cluster.BackupView]

	mu            sync.Mutex
	trackers      []*backup.Tracker
	running, last map[*backup.Tracker]*job.Job
	saved         map[string]backup.Record // by mirror
	report        cluster.BackupReport
	troubles      []problem.Trouble
}

// New reads no file.
func New(deps Deps) *Scheduler {
	return &Scheduler{Deps: deps, running: map[*backup.Tracker]*job.Job{}, last: map[*backup.Tracker]*job.Job{}}
}

func (b *Scheduler) file() string { return filepath.Join(b.StateDir, "hb_backups") }

// Start loads the earlier results, and starts the schedule.
func (b *Scheduler) Start() {
	b.saved = statefile.Load[map[string]backup.Record](b.Files, b.file())
	for _, line := range b.Conf.Backups {
		g := b.Conf.Resources.Groups[line.Group]
		b.trackers = append(b.trackers, &backup.Tracker{Backup: line, Record: b.saved[line.Mirror], Node: b.Conf.HA.Node, Key: g.Key, Home: g.Home, GroupName: g.Name})
	}
	b.record()
	if len(b.trackers) > 0 {
		b.Loop.Go(b.watch)
	}
}

func (b *Scheduler) watch() {
	for pause := 20 * time.Millisecond; pace.Sleep(b.Loop.Context(), pause); {
		if v := b.View(); v != nil {
			b.mu.Lock()
			b.step(v)
			b.mu.Unlock()
			pause = stepBackupsEvery
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	deadline := time.Now().Add(backupExitWait)
	for t, j := range b.running {
		b.Log.Infof("the backup of group %s is interrupted, because heartbeat is stopping or reloading", b.label(t))
		if !b.RestartsInPlace() { // A program that ignores SIGTERM would delay the shutdown of the host.
			j.KillAt(deadline)
		}
	}
}

func (b *Scheduler) step(v *cluster.View) {
	now := time.Now()
	var troubles []problem.Trouble
	for _, t := range b.trackers {
		if j := b.running[t]; j != nil && v.Shutdown {
			j.Cancel("heartbeat is stopping")
		} else if j != nil && j.Ended() && b.Loop.Context().Err() == nil {
			b.end(t, j.Progress(0))
		}
		if t.Observe(now, v); t.Due(now) {
			_ = b.begin(b.Loop.Context(), t) // After a refusal, the backup stays due.
		}
		troubles = append(troubles, t.Troubles(now)...)
	}
	b.record()
	if report := backup.Report(b.trackers); report != b.report || !slices.Equal(troubles, b.troubles) {
		b.report, b.troubles = report, troubles
		b.Loop.Post(report)
		b.Loop.Post(cluster.HostTroubles{Source: "backups", List: troubles})
	}
}

// record updates the status and the state file. The record of a line that has been removed is forgotten.
func (b *Scheduler) record() {
	records := map[string]backup.Record{}
	var views []cluster.BackupView
	for _, t := range b.trackers {
		views, records[t.Mirror] = append(views, t.View()), t.Record
	}
	b.views.Store(&views)
	if !maps.Equal(records, b.saved) {
		b.saved = records
		b.Files.SaveJSON(b.file(), "the results of the backups", records)
	}
}

// Show adds the backups to a View.
func (b *Scheduler) Show(v *cluster.View) {
	if views := b.views.Load(); views != nil {
		v.Backups = *views
	}
}

func (b *Scheduler) label(t *backup.Tracker) string {
	return b.Conf.Resources.Groups[t.Group].Label()
}

// begin reads the mirrors again first, because the standby may have been disconnected since the last poll.
func (b *Scheduler) begin(ctx context.Context, t *backup.Tracker) error {
	v, err := b.ReadMirrors(ctx)
	if err != nil {
		return err
	}
	t.Observe(time.Now(), &v)
	if err := t.Refusal(); err != nil {
		return err
	}
	b.Log.Infof("starting the backup of group %s", b.label(t))
	t.Begin(time.Now())
	j := job.Start(b.Loop.Context(), b.Host(), t.Backup, b.label(t))
	b.running[t], b.last[t] = j, j
	return nil
}

func (b *Scheduler) end(t *backup.Tracker, p job.Progress) {
	delete(b.running, t)
	t.End(time.Now(), p.Failure)
	for _, line := range p.Lines[max(len(p.Lines)-loggedBackupLines, 0):] {
		b.Log.Infof("backup of group %s: %s", b.label(t), line)
	}
	level, result := hlog.Info, "the backup of group "+b.label(t)+" has succeeded"
	if p.Failure != "" {
		level, result = hlog.Warn, "the backup of group "+b.label(t)+" has failed: "+p.Failure
	}
	b.Log.Log(level, result)
	b.Record(b.Secrets.Output(result))
}

// Handle answers "backup HOME/KEY start|cancel|LINE" with the progress of the newest backup on this node.
func (b *Scheduler) Handle(ctx context.Context, v cluster.View, args []string) (any, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.IndexFunc(b.trackers, func(t *backup.Tracker) bool { return len(args) == 2 && args[0] == t.Home+"/"+b.Secrets.Text(t.Key) })
	if i < 0 {
		return nil, errors.New("haext.cf has no backup line for this group")
	}
	defer b.step(&v) // The status has the result before the operator sees it.
	t := b.trackers[i]
	switch {
	case args[1] == "start":
		if err := b.begin(ctx, t); err != nil {
			return nil, err
		}
	case b.last[t] == nil:
		return nil, fmt.Errorf("no backup has run on %s since heartbeat was started or reloaded; its log has the earlier ones", t.Node)
	case args[1] == "cancel":
		b.last[t].Cancel(backup.Canceled)
	}
	after, _ := strconv.Atoi(args[1])
	return b.last[t].Progress(after), nil
}

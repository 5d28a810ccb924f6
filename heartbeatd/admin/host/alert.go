package host

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/alert"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/pace"
)

// noLog drops the queue's messages, because Alert returns the failures.
type noLog struct{}

func (noLog) Log(hlog.Level, string) {}

func (l *local) Alert(ctx context.Context, a cluster.Alert) (err error) {
	conf, _ := config.Load(sysenv.Files(l.dir), l.Env())
	if conf == nil || conf.Ext == nil {
		return nil
	}
	group := alert.FindMailGroup(conf, func() *cluster.View {
		if v, err := ctl.View(ctx, config.ControlSocket); err == nil {
			return &v
		}
		return nil
	})
	q := alert.New(alert.Options{Lines: conf.Ext.Alerts, Node: a.Node, Env: os.Environ(), Mail: config.MailProgram(sysenv.Executable), MailGroup: group,
		Log: noLog{}, Start: (*exec.Cmd).Start})
	defer q.Close()
	q.Tell(a)
	for slices.ContainsFunc(q.Unsent(), func(b alert.Backlog) bool { return len(b.Waiting) > 0 && b.Failure == "" }) {
		if !pace.Sleep(ctx, 50*time.Millisecond) {
			return ctx.Err()
		}
	}
	for _, b := range q.Unsent() {
		if b.Failure != "" {
			err = errors.Join(err, errors.New("the alert was not sent: "+conf.Secrets().Text(b.Failure)))
		}
	}
	return err
}

package verbs

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/provision"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/status/stopnote"
	"example.org/classicha.git/internal/redact"
)

// This file has the steps of hb add, and their way back. An interruption does not leave the service down:
//
//   - Until the copy is complete, the service starts on its original data at the next boot, and after a failed step.
//   - From then on, the node repeats the verb by itself.
//   - Meanwhile, and if that fails, the daemons report the service as down.

// adding is one run of hb add on the node that has the data.
type adding struct {
	*call
	answers *setup.Answers
	record  *addition
	nodes   *provision.Cluster
	state   *storage.State
	guest   *guestAddition // It is nil for any other service.
	texts   []setup.File   // These are appended to the files.
	first   []run.Step     // These steps prepare the cluster while the service still runs.
	begun   bool

	current, next files.Set // These are the files without and with the group.
}

func (a *addition) changeOptions() change.Options {
	_, remove := a.commands()
	return change.Options{KeepWarnings: true, Inverse: `use "` + remove + `"`, Expected: []string{model.KindMirrorResync}}
}

func (a *adding) save(ctx context.Context, p storage.Progress) error {
	a.record.Progress, a.begun = p, true
	return a.Remember(ctx, additionRecord, a.record)
}

func (a *adding) carryOut(ctx context.Context) error {
	a.nodes.Save = func(p storage.Progress) error { return a.save(ctx, p) }
	list := append([]storage.Step{{Kind: storage.Record, Stage: a.state.Progress.Stage}}, a.state.Steps()...)
	a.guest.describe(list, a.record.Job)
	apply := run.Step{Text: "Apply the new files on " + change.List(a.Nodes) + ", which starts the group.", Run: a.apply}
	steps := provision.Steps(list, a.perform)
	if steps[0].Text == "" { // Only the record precedes the files.
		steps = nil
	}
	err := a.Do(ctx, slices.Concat(a.first, steps, []run.Step{apply}, a.finishAddition(a.record)))
	if err == nil || !a.begun || a.record.finished {
		return err
	}
	return errors.Join(err, fmt.Errorf("%s %w", a.recover(ctx, err), a.record.unfinished()))
}

func (a *adding) perform(ctx context.Context, step storage.Step) error {
	if step.Kind == storage.Pause {
		if err := a.editFiles(ctx); err != nil {
			return err
		}
	}
	if step.Kind == storage.Pause || step.Kind == storage.StopServices {
		if err := a.NoteStop(ctx, a.record.note()); err != nil {
			return err
		}
	}
	if step.Kind == storage.StopServices {
		if err := a.Here.ArmResume(ctx, []string{"add", "--resume", "-y", "--", a.record.service()}); err != nil {
			return err
		}
	}
	if own, err := a.guest.perform(ctx, step.Kind, a.state); own {
		return err
	}
	return a.nodes.Perform(ctx, a.state, step)
}

// note names the socket, timer or path unit if there is one, because its service need not run all the time.
func (a *addition) note() stopnote.Note {
	n := stopnote.Note{Name: redact.Word(a.service()), Host: a.Job.Nodes[0].Name}
	n.Finish, n.GiveUp = a.commands()
	if name := guestName(a.service()); name != "" {
		n.Name = "guest " + name
	}
	for _, s := range a.Job.Services {
		if !slices.ContainsFunc(a.Job.Services, func(o storage.Service) bool { return o != s && strings.TrimSuffix(o.Word, path.Ext(o.Word)) == s.Word }) {
			n.Resources = append(n.Resources, s.Word)
		}
	}
	return n
}

func (a *adding) apply(ctx context.Context) error {
	if err := a.save(ctx, a.state.Progress); err != nil {
		return err
	}
	if err := a.nodes.HandOver(ctx); err != nil {
		return err
	}
	return change.Edit(ctx, a.Session, func(current files.Set) (files.Set, error) { return a.withGroup(ctx, current) }, a.record.changeOptions())
}

// editFiles does the slow part of withGroup before the outage.
func (a *adding) editFiles(ctx context.Context) error {
	current, err := change.Current(ctx, a.Session)
	if err == nil {
		_, err = a.withGroup(ctx, current)
	}
	return err
}

// withGroup takes the files anew, because the copy may have taken hours, in which the operator may have edited them.
// It examines the nodes only if the files have changed since its last call.
func (a *adding) withGroup(ctx context.Context, current files.Set) (files.Set, error) {
	if maps.Equal(current, a.current) {
		return a.next, nil
	}
	next, _, err := withAddition(current, a.Env(), a.texts)
	if err != nil {
		return nil, err
	}
	if next, _, err = a.withGroupSettings(ctx, current, next); err != nil {
		return nil, err
	}
	if next, err = a.withProofs(next); err != nil {
		return nil, err
	}
	a.current, a.next = current, next
	return next, nil
}

// recover follows a failure or Ctrl-C. It returns a sentence about the service.
func (a *adding) recover(ctx context.Context, cause error) string {
	lostPeer := errors.Is(cause, host.ErrCut) && ctx.Err() == nil
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Minute)
	defer cancel()
	if !lostPeer && !a.has("resume") { // The operator has seen the failure, and decides.
		_ = a.Here.DisarmResume(ctx)
	}
	resume := a.nodes.Resume
	if a.guest != nil {
		resume = a.guest.resume
	}
	if resumed, _ := resume(ctx); !resumed {
		return "the service may be stopped, but no data is lost."
	}
	_ = a.ForgetStop(ctx)
	return "the service runs on " + a.Local + " with its original data again."
}

func (c *call) finishAddition(a *addition) []run.Step {
	steps := []run.Step{{Text: "Wait until " + redact.Word(a.service()) + " is healthy.", Run: func(ctx context.Context) error {
		v, err := c.status(ctx)
		if err != nil {
			return err
		}
		i, err := findGroup(v.Groups, redact.Word(a.service()))
		if err != nil {
			return err
		}
		if err := c.awaitGroup(v.Node, v.Groups[i], "is healthy", isHealthy).Run(ctx); err != nil {
			return err
		}
		for _, node := range c.Reached() {
			if a.Job.Disk == "" {
				break
			}
			if err := c.On(node).Systemctl(ctx, host.BeginStart, "drbd.service"); err != nil { // The unit takes the cluster's first mirror down at a shutdown.
				return err
			}
		}
		return c.forgetAddition(ctx, a)
	}}}
	if !a.Job.InPlace() || len(a.Job.Nodes) == 1 {
		return steps
	}
	return append(steps, run.Step{Text: "Wait until the mirror is synchronized. The service is already running.", Run: func(ctx context.Context) error {
		return c.AwaitView(ctx, c.Local, 7*24*time.Hour, func(v cluster.View) (string, error) {
			for _, m := range v.Mirrors {
				switch {
				case m.Resource() != a.Job.Resource() || m.Disk == "UpToDate" && m.PeerDisk == "UpToDate":
				case !m.Connected() || m.PeerDisk == "Diskless":
					return "", fmt.Errorf(`the service is in the cluster, but has no second copy yet: %s; see "hb status"`, m)
				default:
					return m.String(), nil
				}
			}
			return "", nil
		})
	}})
}

// forgetAddition removes the record last, so that a repetition finds the rest.
func (c *call) forgetAddition(ctx context.Context, a *addition) error {
	if err := c.On(a.Job.Nodes[0].Name).DisarmResume(ctx); err != nil {
		return err
	}
	if err := c.ForgetStop(ctx); err != nil {
		return err
	}
	err := c.Remember(ctx, additionRecord, nil)
	a.finished = err == nil
	return err
}

// abandonAddition is hb remove for a service that has not reached the configuration.
func (c *call) abandonAddition(ctx context.Context, a *addition) error {
	nodes, source := c.setupCluster(a.Job), a.Job.Nodes[0].Name
	s, err := nodes.Examine(ctx)
	if err != nil {
		return err
	}
	s.Progress = a.Progress
	add, _ := a.commands()
	for n, f := range s.Facts {
		if a.Job.Disk != "" && a.Progress.Stage >= storage.Released && (f.Disk.Size == 0 || s.DiskContents(n) != "") && !c.has("revert") {
			return fmt.Errorf("the cluster has tried to start %s on the mirror, so %s may have newer data than the original.\n"+
				`To keep that data, finish %q. To go back to the original data, add --revert`, redact.Word(a.service()), a.Job.Disk, add)
		}
	}
	return c.Do(ctx, []run.Step{{
		Text: fmt.Sprintf(`Give up %q, and enable and start the service on %s with its original data.`, add, source),
		Run: func(ctx context.Context) error {
			if err := c.On(source).DisarmResume(ctx); err != nil {
				return err
			}
			a.Progress.Stage = min(a.Progress.Stage, storage.Claimed) // The mirror must no longer count as the current copy.
			if err := c.Remember(ctx, additionRecord, a); err != nil {
				return err
			}
			if err := nodes.Revert(ctx, s); err != nil {
				return err
			}
			if name := a.guest(); name != "" { // libvirt starts it again, and not the resource script.
				err = c.On(source).ReinstateGuest(ctx, name, a.Autostart)
			} else {
				err = nodes.StartAlone(ctx, s)
			}
			if err != nil {
				return err
			}
			if err := c.forgetAddition(ctx, a); err != nil { // The record may be gone, so the note must stay.
				return run.HalfDone(err)
			}
			return nil
		},
	}})
}

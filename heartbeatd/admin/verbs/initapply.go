package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/provision"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
)

// This file is the dialogue around the steps of hb init --apply. Package provision performs them, as it does for hb add.

// bringUp shows the remaining steps and performs them. list is nil if the configuration is already written.
func (i *initializing) bringUp(ctx context.Context, r *initRecord, list initFiles) error {
	if r.Progress.Stage == storage.Done {
		i.Printf("The setup of this cluster is complete, and nothing was changed. hb mon -1 shows its status.")
		return nil
	}
	if first := r.Job.Nodes[0].Name; i.Local != first {
		return usageError("--apply must run on the first node, %s, but this host is %s; name the node that has the data first, and run hb init there", first, i.Here.Env().Hostname)
	}
	s := &storage.State{Job: r.Job, Progress: r.Progress, NewFiles: list != nil}
	c := i.cluster(ctx, r, s, list)
	stopped := func(err error) error { return fmt.Errorf("%w\n%s", err, i.standing(ctx, c, s)) }
	if err := i.preflight(ctx, c, s, list); err != nil {
		i.saveReplies(ctx)
		switch {
		case provision.Interrupted(ctx, err):
			return stopped(errors.New("the run was interrupted while the nodes were examined"))
		case i.apply || r.begun():
			return stopped(err)
		}
		i.complain(stopped(err)) // The steps were only offered, and the files are written.
		if slices.ContainsFunc(s.Facts, func(f storage.Facts) bool { return !f.Systemd }) {
			i.nextSteps(ctx, r.Job)
		}
		return nil
	}
	if list != nil && !i.Yes {
		i.show(list)
	}
	steps := s.Steps()
	i.showSteps(s, steps)
	i.showRemovals(ctx, s, steps, list)
	if i.Preview {
		return nil
	}
	if err := i.confirmSteps(ctx, s); err != nil && i.apply {
		return stopped(err)
	} else if err != nil {
		i.Printf("%s", i.standing(ctx, c, s))
		return nil
	}
	if err := i.Perform(ctx, provision.Steps(steps, func(ctx context.Context, step storage.Step) error { return c.PerformNamed(ctx, s, step) })); err != nil {
		i.saveReplies(ctx)
		return stopped(err)
	}
	i.summarize(ctx, s.Job)
	finishGroups(ctx, i.Session, "")
	i.expected = expectations{}
	i.excuseNewGroups(ctx)
	return i.requireWorking(ctx)
}

func (i *initializing) cluster(ctx context.Context, r *initRecord, s *storage.State, list initFiles) *provision.Cluster {
	return &provision.Cluster{
		Job: r.Job, Session: i.Session,
		Write: func() error {
			if err := i.writeFiles(ctx, list, nil); err != nil {
				return err
			}
			err := i.saveRecord(ctx, r)
			s.NewFiles = err != nil
			return err
		},
		Propagate: func(node string) error { return i.push(ctx, node, i.peerFiles[node]) },
		Check: func() error {
			if i.check(i.Dir, slices.Sorted(maps.Values(i.logins))) > 1 {
				return errors.New("hb check has found the failures above")
			}
			_ = change.Baseline(ctx, i.Session) // Without it, the first change takes the old files from the daemons.
			return i.Here.RemoveTree(ctx, i.repliesPath())
		},
		Save: func(p storage.Progress) error {
			r.Progress = p
			return i.saveRecord(ctx, r)
		},
	}
}

// keyAdvice does without ssh-copy-id, which needs the password login that Debian denies to root.
const keyAdvice = `If %[1]s has no ssh key for %[2]s yet:
  1. On %[1]s, unless the file exists: ssh-keygen -t ed25519 -N '' -f /root/.ssh/id_ed25519
  2. On your workstation: ssh root@%[1]s cat .ssh/id_ed25519.pub | ssh root@%[2]s 'mkdir -p -m 700 .ssh; cat >>.ssh/authorized_keys'
     Or append that public key to /root/.ssh/authorized_keys on the console of %[2]s.
  3. On %[1]s, to accept the host key: ssh root@%[2]s true
If root may not log in, do this for an account that has sudo without a password, and use --node=USER@%[2]s=ADDRESS.`

// reach logs in to the peers, by name or else by address. The preflight checks which hosts have answered.
func (i *initializing) reach(ctx context.Context, job *storage.Job) error {
	i.Nodes, i.logins = job.Names(), map[string]string{}
	for _, n := range job.Nodes[1:] {
		user := ""
		if n.User != "" {
			user = n.User + "@"
		}
		i.logins[n.Name] = user + n.Name
		byName := i.Reach(ctx, n.Name, i.logins[n.Name])
		if byName == nil {
			continue
		}
		i.logins[n.Name] = user + n.Addr.String()
		if byAddress := i.Reach(ctx, n.Name, i.logins[n.Name]); byAddress != nil {
			return fmt.Errorf("cannot log in to %s as %s with ssh\n  by name: %w\n  by address: %w\n%s",
				n.Name, cmp.Or(n.User, "root"), byName, byAddress, fmt.Sprintf(keyAdvice, i.Local, n.Name))
		}
	}
	return nil
}

// preflight takes the lock, fills in the facts, and returns all reasons not to go on as one error.
func (i *initializing) preflight(ctx context.Context, c *provision.Cluster, s *storage.State, list initFiles) (err error) {
	i.Printf("Examining the nodes...")
	if err := i.reach(ctx, s.Job); err != nil {
		return err
	}
	if !i.Preview {
		if err := i.Lock(ctx); err != nil {
			return err
		}
	}
	if err := i.RefuseOldReleases(ctx, i.Nodes[1:]...); err != nil {
		return err
	}
	set := list.set()
	if list == nil { // The operator may have edited the files.
		if set, err = change.Read(ctx, i.Session, i.Local); err != nil {
			return err
		}
	}
	conf, invalid := set.Config(i.Env()) // Foresee reports the errors.
	if invalid == nil {
		s.Job.Provided, s.Job.HeartbeatPorts = storage.Provided(conf), storage.HeartbeatPorts(conf.HA)
		for _, w := range conf.Ext.Same {
			s.Job.Same = append(s.Job.Same, w.Text)
		}
	}
	if s.Facts, err = c.Observe(ctx); err != nil {
		return err
	}
	if s.Progress.Stage >= storage.Released {
		return storage.Refuse(s.Refusals())
	}
	s.Facts[0].Foreseen, s.Facts[0].Warnings = i.Here.Foresee(list.set())
	refusals := s.Refusals()
	i.peerFiles = map[string]files.Set{}
	for _, node := range i.Nodes[1:] {
		own, more, err := i.filesFor(ctx, node, set)
		if err != nil {
			return cmp.Or(storage.Refuse(refusals), err)
		}
		i.peerFiles[node], refusals = files.Set{config.HACfName: own[config.HACfName]}, append(refusals, more...)
	}
	if invalid != nil {
		return storage.Refuse(refusals)
	}
	more, err := i.linkRefusals(ctx, s, conf.HA)
	return cmp.Or(storage.Refuse(append(refusals, more...)), err)
}

func (i *initializing) showSteps(s *storage.State, steps []storage.Step) {
	i.Record.NotePlan(provision.Steps(steps, nil)...)
	i.Printf("Remaining steps:")
	for n, step := range provision.Steps(steps, nil) {
		i.Printf("%3d. %s", n+1, step.Text)
	}
	for _, note := range slices.Concat(s.Notes(), syncfsNote(s.Job), s.Job.Hints()) {
		i.Printf("Note: %s", note)
	}
	i.showWarnings(s)
	for _, loss := range s.Losses() {
		i.Printf("DATA LOSS: %s, which would be erased.", loss)
	}
}

// showRemovals names the files that the steps remove on the peers. After an error it names none, so none is removed.
func (i *initializing) showRemovals(ctx context.Context, s *storage.State, steps []storage.Step, list initFiles) {
	set := list.set()
	if list == nil {
		set, _ = change.Read(ctx, i.Session, i.Local)
	}
	conf, err := set.Config(i.Env())
	for _, step := range steps {
		for _, n := range step.Nodes {
			if step.Kind == storage.Propagate && err == nil {
				_, _ = i.announceRemovals(ctx, conf, s.Job.Nodes[n].Name)
			}
		}
	}
}

// confirmSteps gets the operator's consent. -y does not cover the loss of data.
func (i *initializing) confirmSteps(ctx context.Context, s *storage.State) error {
	if disk := s.Job.Disk; len(s.Losses()) > 0 && !slices.Contains(i.overwrite, disk) {
		if i.Yes {
			return fmt.Errorf("%s is not empty; choose another disk, or add --overwrite=%[1]s to erase it on both nodes", disk)
		}
		if answer, _ := i.Ask(ctx, "To erase it on both nodes, type the name of the disk ("+disk+"): "); strings.TrimSpace(answer) != disk {
			return fmt.Errorf("erasing %s was not confirmed", disk)
		}
	}
	if !i.Yes && !i.Agrees(ctx, "Perform these steps now?") {
		return errors.New("the steps were not confirmed")
	}
	return nil
}

package tools

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/admin/provision"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/setup"
	"example.org/classicha.git/internal/redact"
)

// This file is the dialogue around the steps of hb_init --apply.

// isFirst reports that this machine is the job's first node.
func (i *initializing) isFirst(job *storage.Job) bool {
	return strings.EqualFold(sysenv.Env(i.dir).Hostname, job.Nodes[0].Name)
}

// isNode reports that this machine is one of the job's nodes.
func (i *initializing) isNode(job *storage.Job) bool {
	host := sysenv.Env(i.systemDir).Hostname
	return slices.ContainsFunc(job.Nodes, func(n storage.Node) bool { return strings.EqualFold(n.Name, host) })
}

// bringUp shows the remaining steps and performs them. files is nil if the configuration is already written.
func (i *initializing) bringUp(r *initRecord, files []setup.File) int {
	if r.Progress.Stage == storage.Done {
		i.say("The setup of this cluster is complete, and nothing was changed. hb_mon -1 shows its status.")
		return initDone
	}
	if !i.isFirst(r.Job) {
		return i.fail(initUsage, fmt.Errorf("--apply must run on the first node, %s, but this host is %s; name the node that has the data first, and run hb_init there",
			r.Job.Nodes[0].Name, sysenv.Env(i.dir).Hostname))
	}
	unlock, err := i.lock()
	if err != nil {
		return i.fail(initNot, err)
	}
	defer unlock()
	c := i.cluster(r, files)
	s := &storage.State{Job: r.Job, Progress: r.Progress, NewFiles: files != nil}
	if err := i.preflight(c, s, files); err != nil {
		i.saveReplies()
		if provision.Interrupted(i.ctx, err) {
			return i.fail(initNot, fmt.Errorf("the run was interrupted while the nodes were examined\n%s", i.standing(c, s)))
		}
		code := i.fail(initNot, fmt.Errorf("%w\n%s", err, i.standing(c, s)))
		if !i.apply && !r.begun() { // The steps were only offered, and the files are written.
			if slices.ContainsFunc(s.Facts, func(f storage.Facts) bool { return !f.Systemd }) {
				i.nextSteps(r.Job)
			}
			return initDone
		}
		return code
	}
	steps := s.Steps()
	if files != nil && !i.yes {
		i.show(files)
	}
	if i.showSteps(s, steps); i.preview {
		return initDone
	}
	if err := i.confirmSteps(s); err != nil {
		if !i.apply {
			i.say("%s", i.standing(c, s))
			return initDone
		}
		return i.fail(initNot, fmt.Errorf("%w\n%s", err, i.standing(c, s)))
	}
	if err := c.Apply(i.ctx, s, steps); err != nil {
		i.saveReplies()
		s.NewFiles = !i.continues(i.savedRecord())
		return i.fail(initNot, fmt.Errorf("%w\n%s", err, i.standing(c, s)))
	}
	_ = os.Remove(i.repliesPath())
	i.summarize(s)
	return initDone
}

func (i *initializing) savedRecord() *initRecord {
	r, _ := i.loadRecord()
	return r
}

// lock keeps a second hb_init out. The kernel releases the lock if this one is killed.
func (i *initializing) lock() (unlock func(), err error) {
	dir, err := os.Open(i.dir)
	if err != nil {
		return nil, fmt.Errorf("%w; install heartbeatd first", err)
	}
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		_ = dir.Close()
		return nil, errors.New("another hb_init is running on this node; wait until it has ended")
	}
	return func() { _ = dir.Close() }, nil
}

func (i *initializing) cluster(r *initRecord, files []setup.File) *provision.Cluster {
	return &provision.Cluster{
		Job: r.Job, Session: i.session,
		Write: func() error {
			if err := i.writeFiles(files); err != nil {
				return err
			}
			return i.saveRecord(r)
		},
		Propagate: func(node string) error {
			remarks, err := copyConfiguration(i.dir, i.logins[node], i.stdin)
			for _, text := range remarks {
				i.say("%s", text)
			}
			return err
		},
		Check: func() error {
			var code int
			hosts := slices.Sorted(maps.Values(i.logins))
			if len(hosts) == 0 {
				code = Check(i.dir, i.stdout, i.stderr)
			} else {
				code = Check(i.dir, i.stdout, i.stderr, Peers(i.dir, hosts, false, i.person))
			}
			if code > 1 {
				return errors.New("hb_check has found the failures above")
			}
			return nil
		},
		Save: func(p storage.Progress) error {
			r.Progress = p
			return i.saveRecord(r)
		},
	}
}

// preflight fills in the facts, and returns all reasons not to go on as one error.
func (i *initializing) preflight(c *provision.Cluster, s *storage.State, files []setup.File) (err error) {
	i.say("Examining the nodes...")
	if err := i.reach(c); err != nil {
		return err
	}
	for _, node := range c.Job.Names() { // A step that an interrupted run has left behind would make the facts out of date.
		if err := i.session.AwaitScripts(i.ctx, node); err != nil {
			return err
		}
	}
	if s.Facts, err = c.Observe(i.ctx); err != nil {
		return err
	}
	if s.Progress.Stage < storage.Released {
		s.Facts[0].Foreseen = i.foresee(files)
	}
	return storage.Refuse(s.Refusals())
}

func (i *initializing) reach(c *provision.Cluster) (err error) {
	i.logins, err = c.Reach(i.ctx)
	return err
}

func (i *initializing) foresee(files []setup.File) []storage.Refusal {
	texts := map[string]string{}
	for _, f := range files {
		texts[f.Name] = f.Text
	}
	return i.session.Here.Foresee(texts)
}

func (i *initializing) showSteps(s *storage.State, steps []storage.Step) {
	i.say("Remaining steps:")
	for n, step := range slices.DeleteFunc(slices.Clone(steps), func(s storage.Step) bool { return s.Text == "" }) {
		i.say("%3d. %s", n+1, step.Text)
	}
	for _, note := range slices.Concat(s.Notes(), s.Job.Hints()) {
		i.say("Note: %s", note)
	}
	for _, loss := range s.Losses() {
		i.say("DATA LOSS: %s, which would be erased.", loss)
	}
}

// confirmSteps gets the operator's consent. -y does not cover the loss of data.
func (i *initializing) confirmSteps(s *storage.State) error {
	if len(s.Losses()) > 0 && !slices.Contains(i.overwrite, s.Job.Disk) {
		if i.yes {
			return fmt.Errorf("%s is not empty; choose another disk, or add --overwrite=%[1]s to erase it on both nodes", s.Job.Disk)
		}
		_, _ = fmt.Fprintf(i.stdout, "To erase it on both nodes, type the name of the disk (%s): ", s.Job.Disk)
		if answer, _ := readAnswer(i.ctx, i.in); answer != s.Job.Disk {
			return fmt.Errorf("erasing %s was not confirmed", s.Job.Disk)
		}
	}
	if !i.yes && !i.agrees("Perform these steps now?") {
		return errors.New("the steps were not confirmed")
	}
	return nil
}

// standing says how far the setup has come, whether the services run, and how to go on.
func (i *initializing) standing(c *provision.Cluster, s *storage.State) string {
	return describeStanding(s, func() string {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(i.ctx), 30*time.Second)
		defer cancel()
		facts, err := i.session.Here.Services(ctx, c.Targets())
		if err != nil {
			facts = nil
		}
		return describeServices(s, facts)
	})
}

// describeServices returns a sentence for each service. facts are those of the first node, or nil if they are unknown.
func describeServices(s *storage.State, facts []storage.ServiceFacts) (text string) {
	for n, service := range s.Job.Services {
		format := " %s is STOPPED on %s, and stays stopped until you continue or go back."
		switch {
		case facts == nil || facts[n].Kind == "":
			format = " hb_init cannot tell whether %s is running on %s."
		case len(facts[n].Running) > 0:
			format = " %s is running on %s."
		case s.Progress.Stage >= storage.Released:
			format = " %s is STOPPED on %s; hb_mon -1 shows whether it runs on another node."
		}
		text += fmt.Sprintf(format, redact.Word(service.Word), s.Job.Nodes[0].Name)
	}
	return text
}

func describeStanding(s *storage.State, services func() string) string {
	const again = " To continue, repeat the command or run: hb_init --apply"
	intact := " The original data in " + s.Job.DirList() + " is intact."
	switch stage := s.Progress.Stage; {
	case stage == storage.Configured && s.NewFiles:
		return "No file was written, and no disk or service was changed. To continue, repeat the command."
	case stage == storage.Configured && s.Job.Disk == "":
		return "The configuration is written, but the cluster has not been started." + services() + again
	case stage == storage.Configured:
		return "The configuration is written. The disks and the service are unchanged." + again
	case stage == storage.Claimed:
		return "The mirror is not complete yet." + services() + intact + again
	case stage < storage.Released:
		return "The cluster has not been started." + services() + intact + again + "\nTo go back instead, see STARTING OVER in hb_init(8)."
	case s.Job.Disk != "":
		return "The data is on the mirror, and will not be copied again." + services() + again
	}
	return "Only the start and the check of the cluster remain." + services() + again
}

func (i *initializing) summarize(s *storage.State) {
	i.say("The cluster is running.")
	if s.Job.Disk != "" {
		i.say("The data is now on the mirror. The original is still in %s on %s, hidden while the mirror is mounted there;\n"+
			"it is stale from now on. See THE ORIGINAL DATA in hb_init(8).", s.Job.DirList(), s.Job.Nodes[0].Name)
	}
	for _, hint := range s.Job.Hints() {
		i.say("Note: %s", hint)
	}
	if len(s.Job.Nodes) == 1 {
		i.say("Next, add the second node with: hb node add HOST")
		return
	}
	i.say("Next, test a switchover. Run on %s: hb_drill -y --back", s.Job.Nodes[1].Name)
}

func hasSystemd() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil
}

// diskWarning says what the manual steps would destroy. It examines the disk only if this machine is one of the nodes.
func (i *initializing) diskWarning(job *storage.Job) (text string, disk storage.Disk) {
	text = fmt.Sprintf("WARNING: these commands ERASE %s on both nodes. First run \"lsblk -f %[1]s\" on each node, and make sure that the disk is unused and holds nothing that you need.", job.Disk)
	host := sysenv.Env(i.dir).Hostname
	if !i.isNode(job) {
		return text, disk
	}
	disk, err := i.session.Here.Disk(i.ctx, job.Disk)
	if len(disk.Signatures) > 1 && slices.Contains(disk.Signatures, "drbd") {
		disk.Users = append(disk.Users, "it holds the data of a DRBD mirror (see STARTING OVER in hb_init(8))")
	}
	switch {
	case err != nil || disk.Size == 0:
		text += fmt.Sprintf("\nhb_init could not examine %s on %s.", job.Disk, host)
		return text, storage.Disk{}
	case len(disk.Users) > 0:
		return fmt.Sprintf("WARNING: %s is in use on %s: %s.\nThe remaining commands would erase it, so they are not shown. Choose another disk, or release this one, and run hb_init again.",
			job.Disk, host, strings.Join(disk.Users, ", ")), disk
	case disk.Dirty || len(disk.Signatures) > 0:
		text += fmt.Sprintf("\n%s on %s is NOT EMPTY.", job.Disk, host)
	}
	return text, disk
}

// nextSteps prints the commands that remain when only the files were written.
func (i *initializing) nextSteps(job *storage.Job) {
	if i.usual() || i.isNode(job) {
		reason := heartbeatInUse()
		if reason == "" && job.Disk != "" {
			reason = i.mirrorInUse()
		}
		if reason != "" {
			i.say("WARNING: %s. The commands for a new cluster would destroy the existing one, so they are not shown.\n%s.", reason, changeAdvice)
			return
		}
	}
	first := job.Nodes[0].Name
	systemd, warning := hasSystemd(), ""
	var disk storage.Disk
	if job.Disk != "" {
		if warning, disk = i.diskWarning(job); len(disk.Users) > 0 {
			i.say("%s", warning)
			return
		}
	}
	switch {
	case !i.usual():
		i.say("Next, copy the files to %s on %s (drbd.conf belongs in /etc), and run these commands:", i.systemDir, first)
	case systemd:
		i.say("Next, run \"hb_init --apply\" on %s. To do the remaining steps by hand instead:", first)
	default:
		i.say("This machine does not run systemd, so do the remaining steps by hand:")
	}
	if warning != "" {
		i.say("%s", warning)
	}
	for _, command := range storage.ManualSteps(job, systemd, disk.Size) {
		where := first
		if command.Everywhere {
			where = "all nodes"
		}
		i.say("  %-*s %s", max(len(first), len("all nodes"))+1, where+":", redact.Text(command.Line))
	}
	for _, hint := range job.Hints() {
		i.say("Note: %s", hint)
	}
}

package verbs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/provision"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
)

var addVerb = verb{
	Name: "add", Operands: "[SERVICE...]", Summary: "add a service, its mirror and its virtual IP",
	Details: `This verb makes a new group of the services, which start in the given order. Install them on all nodes first.
A socket, timer or path unit that starts a service joins the group. The other groups keep running.

    hb add mariadb --disk=/dev/sdc --vip=192.0.2.20/24

It finds the data, the files, the accounts and the ports of a service from its package, its unit and its processes, so the service should be running.
The plan shows them, and DISK:DIR, --same, --per-node and --monitor correct them. See DISCOVERY in hb_service(8).
A file that has the name or an address of this node needs --same or --per-node. A unit that each node needs, such as ssh or cron, is refused.
Without a service, --name and --disk make a group that only mirrors a directory.

With --disk, it creates a mirror with the next free resource name, device and TCP port (7789 for the second mirror).
With --size, the mirror is in a new file, which is /var/lib/drbd/SERVICE.img unless --disk names another.
It refuses directories that omit data which the service's settings or StateDirectory= name, or which it has open for writing, unless --unmirrored names it.
It copies and verifies the data while the services run. It then stops them, repeats that for the files that have changed
or were open for writing, and starts the group.
The original data stays below the mount point; see THE ORIGINAL DATA in hb-init(8).
If no service listens on the virtual IP, the verb finishes its work and says what is left to do.

Unless the service is known to sync before it answers, the writes in its directories become synchronous; see sync_writes in haext.cf(5).
--async declines that. --sync applies to the whole file system instead, and so also slows a database on it.

The data and the service's configuration come from the only node on which the service runs, or else from the node on which you run the verb.
If the peer then has more data, you must choose with --from. The chosen node becomes the preferred node.

For a group that exists, the verb changes nothing. Only if --name has its name, another --vip replaces its virtual IP, as "hb apply" would.

After "hb remove", name the same disk again. Its file system stays, and the directories and the virtual IP default to the earlier ones.
A full sync replaces the old copy on the peer's disk. That needs --overwrite, because the verb cannot know whether that copy was changed.
Data on a volume from /etc/fstab is copied, unless DISK is that volume and has room for DRBD's metadata behind its ext4 or XFS file system.

"hb add vm NAME" makes a group of a libvirt guest:

    hb add vm web --disk=/dev/sdc

It shuts the guest down, and copies its disks, definition, NVRAM and TPM state onto the new mirror, which is mounted on /srv/vm/NAME.
It removes the definition from libvirt on all nodes, so that only the cluster can start the guest. The original files stay where they are.
See VirtualMachine in haresources(5).

If the copy fails or the node reboots during it, the service starts again on its original data. After the copy, the unit hb-resume.service
finishes an interrupted run. While the service stays down, the status is CRITICAL.
Repeat the command, or go back to the original data with "hb remove SERVICE".`,
	Options: getopt.Table{
		{Name: "disk", Value: "DISK[:DIR,...]", Help: "mirror DISK and keep the data directories on it"},
		{Name: "vip", Value: "IP/BITS", Help: "the virtual IP, optionally with /INTERFACE"},
		sizeOption, nameOption, fstypeOption, syncOption, asyncOption, localOption, sameOption, ownOption, monitorOption,
		{Name: "from", Value: "NODE", Help: "the node that has the data"},
		{Name: "replication", Value: "NODE=IP", Help: "a node's address for the mirror\n(default: the first mirror's, or the only network)"},
		{Name: "overwrite", Value: "DISK", Help: "erase DISK although it is not empty"},
		{Name: "resume", Help: "only finish an addition that was interrupted"},
	},
	Run: func(ctx context.Context, c *call) error { return c.add(ctx) },
}

// additionRecord is the name under which an addition is stored.
const additionRecord = "add"

// addition is an unfinished hb add. Its first node has the data.
type addition struct {
	Job      *storage.Job
	Progress storage.Progress
	VIP      string
	Name     string `json:",omitempty"`
	Secret   string
	Local    []string `json:",omitempty"` // These are the values of --unmirrored.

	Corrections setup.Corrections          `json:",omitzero"`
	Found       map[string]services.Layout `json:",omitempty"` // A stopped service shows less.

	Async     bool `json:",omitempty"`
	Autostart bool `json:",omitempty"` // libvirt started the guest at boot.

	Removals map[string][]string `json:",omitempty"` // See run.Session.

	finished bool // This process has removed the record.
}

// guest returns the name of a guest that comes from libvirt, or "". After hb remove, its resource script runs a guest.
func (a *addition) guest() string {
	if a.Job.Former != nil && len(a.Job.Former.Files) > 0 {
		return ""
	}
	return guestName(a.service())
}

func (a *addition) has(service string) bool {
	return a.Job != nil && (service == a.service() || slices.ContainsFunc(a.Job.Services, func(s storage.Service) bool {
		return s.Word == strings.TrimSuffix(service, ".service") || s.Word == guestWord(service)
	}))
}

// service returns a word by which the operator can refer to the addition.
func (a *addition) service() string {
	if len(a.Job.Services) == 0 {
		return a.Name
	}
	return a.Job.Services[len(a.Job.Services)-1].Word
}

// added returns the word by which the command line refers to the new group.
func (c *call) added() string {
	if len(c.Args) == 0 {
		return c.value("name")
	}
	return c.Args[0]
}

func (a *addition) unfinished() error {
	add, remove := a.commands()
	return run.HalfDone(fmt.Errorf(`%q is not finished; repeat that command, or give it up with %q`, add, remove))
}

// commands returns the commands that finish the addition and that give it up.
func (a *addition) commands() (add, remove string) {
	if name := guestName(a.service()); name != "" {
		return "hb add vm " + name, "hb remove " + name
	}
	if len(a.Job.Services) == 0 {
		return "hb add --name=" + a.Name, "hb remove " + a.Name
	}
	return "hb add " + redact.Word(a.service()), "hb remove " + redact.Word(a.service())
}

// recallGroupWork reads what hb add and hb remove have left unfinished.
func (c *call) recallGroupWork(ctx context.Context) (a addition, r removal, err error) {
	if _, err = c.Recall(ctx, additionRecord, &a); err == nil {
		_, err = c.Recall(ctx, removalRecord, &r)
	}
	return a, r, err
}

// requireEveryNode does not accept --without.
func (c *call) requireEveryNode() error {
	for _, node := range c.Nodes {
		if err := c.Unreachable(node); err != nil {
			return fmt.Errorf("%w\nNothing was changed, because %q needs all nodes", err, c.Title)
		}
	}
	return nil
}

func (c *call) setupCluster(job *storage.Job) *provision.Cluster {
	return &provision.Cluster{Session: c.Session, Job: job}
}

// guard brings the mount guards of nodes in line with a configuration. mirrors may be nil.
func (c *call) guard(ctx context.Context, conf *config.Config, mirrors *drbd.Config, nodes ...string) error {
	guards := storage.Guards(conf, mirrors, c.Here.Locate)
	for _, node := range nodes {
		if err := c.On(node).Guard(ctx, guards); err != nil {
			return err
		}
	}
	return nil
}

func (c *call) add(ctx context.Context) error {
	if c.added() == "" {
		return usageError("name a service, as in \"hb add postfix --size=10G\", or a group that only mirrors a directory, as in \"hb add --name=files --disk=/dev/sdc:/srv/files\"")
	}
	if c.has("size") && !c.has("disk") {
		named := c.Args
		if len(named) == 2 && named[0] == "vm" {
			named = named[1:]
		}
		c.options["disk"] = []string{setup.DefaultFile(named)}
	}
	if err := c.readGuestOperands(); err != nil {
		return err
	}
	old, leaving, err := c.recallGroupWork(ctx)
	switch err := cmp.Or(c.requireEveryNode(), err); {
	case err != nil:
		return err
	case c.has("resume") && (!old.has(c.added()) || old.Job.Nodes[0].Name != c.Local):
		return c.endResume(ctx, "No addition is to be finished.", c.Here.DisarmResume)
	case leaving.committed():
		return leaving.unfinished()
	case old.Job != nil && !old.has(c.added()):
		return old.unfinished()
	}
	if err := c.requireNoOutage(ctx, &leaving, c.added()); err != nil {
		return err
	}
	source, err := c.dataSource(ctx, &old)
	if err != nil {
		return err
	}
	if source != c.Local {
		return c.addOn(ctx, source)
	}
	return c.addHere(ctx, &old)
}

// addHere is the verb on the node that has the data.
func (c *call) addHere(ctx context.Context, old *addition) error {
	current, conf, err := c.configuration(ctx)
	if err != nil {
		return err
	}
	v, err := c.status(ctx)
	mirrors, drbdErr := current.DRBD(c.Env(), c.Local)
	if err := cmp.Or(err, drbdErr, refuseMaintenance(v)); err != nil {
		return err
	}
	request := groupRequest{Nodes: c.Reached(), Services: c.Args, Disk: c.value("disk"), VIP: c.value("vip"), Replication: c.options["replication"],
		Layout: c.Here.Layout, Size: c.value("size"), Name: c.value("name"), FSType: c.value("fstype"), Sync: c.has("sync"), Async: c.has("async"), Local: c.options["unmirrored"]}
	if err := c.readCorrections(&request, conf); err != nil {
		return err
	}
	if old := request.replacedVIP(conf, mirrors); old != nil {
		return c.conclude(ctx, c.replaceVIP(ctx, current, *old, request.VIP))
	}
	g, err := request.existing(conf, mirrors)
	if err != nil {
		return err
	}
	if g != nil {
		c.Printf("%s is already in group %s.", redact.Word(c.added()), redact.Word(g.Label()))
		if old.Job == nil {
			if v, err := c.status(ctx); err == nil && !c.Preview {
				if left := notListening(v, redact.Word(g.Key)); left != "" {
					c.Printf("Warning: %s", left)
				}
			}
			return nil
		}
		return c.concludeAddition(ctx, old.service(), c.Do(ctx, c.finishAddition(old)))
	}
	a, err := c.newAdding(ctx, request, old, conf, mirrors)
	if err != nil {
		return err
	}
	c.Printf("Examining the nodes...")
	if a.state.Facts, err = a.nodes.Observe(ctx); err != nil {
		return err
	}
	if c.has("resume") && runsService(a.state.Facts[0]) {
		return c.endResume(ctx, "The service has been started again, so it is not stopped a second time.", c.Here.DisarmResume)
	}
	if err := a.check(ctx, current); err != nil {
		return err
	}
	if len(conf.Backups) > 0 && a.record.Job.Disk != "" {
		c.Printf(`Note: the new group has no backup until you repeat "hb backup --restic".`)
	}
	return c.concludeAddition(ctx, a.record.service(), a.carryOut(ctx))
}

// readCorrections completes a request with what the operator has decided about the files, now or in haext.cf.
func (c *call) readCorrections(r *groupRequest, conf *config.Config) error {
	for _, o := range []struct {
		name string
		take func(string) error
	}{{"same", r.Corrections.AddSame}, {"per-node", r.Corrections.AddPerNode}, {"monitor", r.Corrections.SetCheck}} {
		for _, value := range c.options[o.name] {
			if err := o.take(value); err != nil {
				return usageError("--%s: %v", o.name, err)
			}
		}
	}
	for _, w := range slices.Concat(conf.Ext.Same, conf.Ext.PerNode) {
		r.Listed = append(r.Listed, w.Text)
	}
	for _, g := range conf.Resources.Groups {
		for _, s := range g.Specs() {
			r.OtherVIPs = append(r.OtherVIPs, s.VIP.IP.String())
		}
	}
	return nil
}

// newAdding turns the request into a job.
func (c *call) newAdding(ctx context.Context, request groupRequest, old *addition, conf *config.Config, mirrors *drbd.Config) (_ *adding, err error) {
	var former *storage.Former
	if old.Job != nil {
		former = old.Job.Former
	} else if former, err = c.findFormer(ctx, &request); err != nil {
		return nil, err
	}
	if old.Job == nil && request.Disk != "" && len(request.Replication)+len(mirrors.Resources) == 0 {
		if request.Replication, err = c.onlyNetwork(ctx, conf.HA); err != nil {
			return nil, err
		}
	}
	answers, err := request.answers(mirrors, old)
	if err != nil {
		return nil, err
	}
	if err := overlap(conf, answers); err != nil {
		return nil, err
	}
	if err := c.nameDisks(ctx, answers); err != nil {
		return nil, err
	}
	if answers.Peers, err = reachedPeers(ctx, c.Session); err != nil {
		return nil, err
	}
	if answers.Disk != "" {
		for _, node := range c.Reached() {
			drbdd, err := c.On(node).Drbdd(ctx)
			if err != nil {
				return nil, err
			}
			if !drbdd.TLS && len(mirrors.Resources) > 0 { // The node mirrors with the kernel's DRBD.
				answers.Encrypt, answers.Peers = false, setup.AssumedPeers
			}
		}
	}
	job := answers.Job()
	job.Adds, job.Former, job.Provided = true, former, append(job.Provided, storage.Provided(conf)...)
	if former != nil {
		if err := former.Fits(job); err != nil {
			return nil, err
		}
	}
	record := &addition{Job: job, Progress: old.Progress, VIP: answers.Address, Name: answers.Name, Secret: answers.Secret, Local: answers.Local, Async: answers.Async,
		Autostart: old.Autostart, Removals: old.Removals, Corrections: answers.Corrections, Found: map[string]services.Layout{}}
	for _, word := range answers.Services {
		if services.Find(word) == nil {
			record.Found[word] = answers.Layout(word)
		}
	}
	a := &adding{call: c, answers: answers, record: record, nodes: c.setupCluster(job), state: &storage.State{Job: job, Progress: old.Progress},
		texts: append(answers.Addition(conf), guestMonitor(record.service(), conf)...)}
	if err := c.RequireHeartbeatd(ctx, c.Title, c.Nodes...); err != nil {
		return nil, err
	}
	if a.guest, err = c.adoptGuest(ctx, record, old.Job != nil, conf); err != nil {
		return nil, err
	}
	for _, text := range answers.Unknowns() {
		c.Printf("Warning: %s", redact.Text(text))
	}
	if dirs := answers.DataDir(); answers.Disk == "" && dirs != "" {
		c.Printf("Warning: without --disk, each node has its own data in %s.", dirs)
	}
	return a, nil
}

// check returns all that can be known to fail before the first step, and shows what the plan does not say.
func (a *adding) check(ctx context.Context, current files.Set) error {
	s, disk := a.state, a.record.Job.Disk
	next, resource, err := withAddition(current, a.Env(), a.texts)
	if err != nil {
		return err
	}
	a.nodes.DRBDConf = resource
	if err := doubtSource(s); err != nil && !a.has("from") && s.Progress.UUID == "" {
		return err
	}
	s.Facts[0].Foreseen, s.Facts[0].Warnings = a.newFindings(next)
	if err := storage.Refuse(append(a.guest.examine(ctx, s), s.Refusals()...)); err != nil {
		return err
	}
	next, d, err := a.withGroupSettings(ctx, current, next)
	if err != nil {
		return err
	}
	a.nameKept(d)
	if longer := d.LongerStopTime(); len(longer) > 0 {
		raised, err := design.Apply(current, a.Env(), longer)
		if err != nil {
			return err
		}
		a.first = a.applyStep("Raise the stop time of no_quorum, because the new group has no mirror or cannot be paused. A failover without fencing then takes longer.", current, raised)
	}
	if next, err = a.withProofs(next); err != nil {
		return err
	}
	prepared, err := change.Prepare(ctx, a.Session, next, a.record.changeOptions())
	if err != nil {
		return err
	}
	for _, line := range a.answers.Found(prepared.Differences) {
		a.Printf("%s", redact.Text(line))
	}
	change.Show(a.Session, current, next)
	if a.Resumes { // No operator sees this plan.
		a.Removals = a.record.Removals
	} else {
		prepared.AnnounceRemovals()
		a.record.Removals = a.Removals
	}
	for _, note := range slices.Concat(s.Notes(), syncfsNote(s.Job), s.Job.Hints()) {
		a.Printf("Note: %s", note)
	}
	a.showWarnings(s)
	losses := s.Losses()
	for _, loss := range losses {
		a.Printf("DATA LOSS: %s, which would be erased.", loss)
	}
	if len(losses) == 0 || slices.Contains(a.options["overwrite"], disk) {
		return nil
	}
	return fmt.Errorf("nothing was changed, because %s.\nSave what you still need from there, or choose another disk. To erase it, run:\n    hb add --overwrite=%s%s",
		strings.Join(losses, ", and "), quoted(disk), strings.TrimPrefix(a.Command, "hb add"))
}

// newFindings returns what hb_check would find with the new files, and does not find now.
func (c *call) newFindings(next files.Set) (failures, warnings []storage.Refusal) {
	if failures, warnings = c.Here.Foresee(next); len(failures)+len(warnings) == 0 {
		return nil, nil
	}
	known := slices.Concat(c.Here.Foresee(nil))
	isKnown := func(r storage.Refusal) bool { return slices.Contains(known, r) }
	return slices.DeleteFunc(failures, isKnown), slices.DeleteFunc(warnings, isKnown)
}

func (c *call) showWarnings(s *storage.State) {
	for _, w := range s.Facts[0].Warnings {
		c.Printf("Warning: %s\n    -> %s", w.Problem, w.Remedy)
	}
}

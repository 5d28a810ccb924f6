package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"

	"example.org/classicha.git/heartbeatd/internal/admin/change"
	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/internal/admin/provision"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/setup"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
)

var addVerb = verb{
	Name: "add", Operands: "SERVICE...", Summary: "add a service, its mirror and its virtual IP",
	Details: `This verb makes a new group of the services, which start in the given order. Install them on all nodes first.
The other groups keep running.

    hb add mariadb --disk=/dev/sdc --vip=192.0.2.20/24

With --disk, it creates a mirror with the next free resource name, device and TCP port (7789 for the second mirror).
It then stops the services, copies their data onto the mirror, verifies the copy, and starts the group.
The original data stays below the mount point; see THE ORIGINAL DATA in hb_init(8).

A failover after a crash keeps only what the service has synced to disk. SQLite's defaults can lose the last commit;
it needs PRAGMA synchronous=EXTRA, or journal_mode=WAL with synchronous=FULL.

The data and the service's configuration come from the only node on which the service runs, or else from the node on which you run the verb.
If the peer then has more data, you must choose with --from. The chosen node becomes the preferred node.

"hb add vm NAME" makes a group of a libvirt guest:

    hb add vm web --disk=/dev/sdc

It shuts the guest down, and copies its disks, definition, NVRAM and TPM state onto the new mirror, which is mounted on /srv/vm/NAME.
It removes the definition from libvirt on all nodes, so that only the cluster can start the guest. The original files stay where they are.
See VirtualMachine in haresources(5).

After an interruption or a failure, repeat the command, or go back to the original data with "hb remove SERVICE".`,
	Options: getopt.Table{
		{Name: "disk", Value: "DISK[:DIR,...]", Help: "mirror DISK and keep the data directories on it"},
		{Name: "vip", Value: "IP/BITS", Help: "the virtual IP, optionally with /INTERFACE"},
		{Name: "from", Value: "NODE", Help: "the node that has the data"},
		{Name: "replication", Value: "NODE=IP", Help: "a node's address for the mirror\n(default: that of the first mirror)"},
		{Name: "overwrite", Value: "DISK", Help: "erase DISK although it is not empty"},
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
	Secret   string

	Autostart bool `json:",omitempty"` // libvirt started the guest at boot.
}

func (a *addition) has(service string) bool {
	return a.Job != nil && slices.ContainsFunc(a.Job.Services, func(s storage.Service) bool {
		return s.Word == strings.TrimSuffix(service, ".service") || s.Word == guestWord(service)
	})
}

// service returns a word by which the operator can refer to the addition.
func (a *addition) service() string { return a.Job.Services[len(a.Job.Services)-1].Word }

func (a *addition) unfinished() error {
	add, remove := a.commands()
	return run.HalfDone(fmt.Errorf(`%q is not finished; repeat that command, or give it up with %q`, add, remove))
}

// commands returns the commands that finish the addition and that give it up.
func (a *addition) commands() (add, remove string) {
	if name := guestName(a.service()); name != "" {
		return "hb add vm " + name, "hb remove " + name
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
	if err := c.readGuestOperands(); err != nil {
		return err
	}
	old, leaving, err := c.recallGroupWork(ctx)
	switch err := cmp.Or(c.requireEveryNode(), err); {
	case err != nil:
		return err
	case leaving.committed():
		return leaving.unfinished()
	case old.Job != nil && !old.has(c.Args[0]):
		return old.unfinished()
	}
	if source, err := c.dataSource(ctx, &old); err != nil {
		return err
	} else if source != c.Local {
		return c.addOn(ctx, source)
	}
	files, conf, err := c.configuration(ctx)
	if err != nil {
		return err
	}
	v, err := c.status(ctx)
	mirrors, drbdErr := files.DRBD(c.Env(), c.Local)
	if err := cmp.Or(err, drbdErr, refuseMaintenance(v)); err != nil {
		return err
	}
	request := groupRequest{Nodes: c.Reached(), Services: c.Args, Disk: c.value("disk"), VIP: c.value("vip"), Replication: c.options["replication"],
		Layout: c.Here.Layout}
	if g, err := request.existing(conf, mirrors); err != nil {
		return err
	} else if g != nil {
		c.Printf("%s is already in group %s.", redact.Word(c.Args[0]), redact.Word(g.Label()))
		if old.Job == nil {
			return nil
		}
		return c.conclude(ctx, c.Do(ctx, []run.Step{c.finishAddition(&old)}))
	}
	answers, err := request.answers(mirrors, &old)
	if err != nil {
		return err
	}
	if err := overlap(conf, answers); err != nil {
		return err
	}
	next := &addition{Job: answers.Job(), Progress: old.Progress, VIP: answers.Address, Secret: answers.Secret, Autostart: old.Autostart}
	next.Job.Adds = true
	guest, err := c.adoptGuest(ctx, next, old.Job != nil, conf)
	if err != nil {
		return err
	}
	for _, text := range answers.Unknowns() {
		c.Printf("Warning: %s", redact.Text(text))
	}
	if dirs := answers.DataDir(); answers.Disk == "" && dirs != "" {
		c.Printf("Warning: without --disk, each node has its own data in %s.", dirs)
	}
	return c.conclude(ctx, c.addGroup(ctx, next, guest, files, append(answers.Addition(conf), guest.monitor(conf)...)))
}

// addGroup examines the nodes and carries out the steps that remain. texts are to be appended to the files. guest may be nil.
func (c *call) addGroup(ctx context.Context, a *addition, guest *guestAddition, files files.Set, texts []setup.File) (err error) {
	next, resource, err := withAddition(files, c.Env(), texts)
	if err != nil {
		return err
	}
	nodes, s := c.setupCluster(a.Job), &storage.State{Job: a.Job, Progress: a.Progress}
	c.Printf("Examining the nodes...")
	if s.Facts, err = nodes.Observe(ctx); err != nil {
		return err
	}
	if err := doubtSource(s); err != nil && !c.has("from") && a.Progress.UUID == "" {
		return err
	}
	s.Facts[0].Foreseen = c.newFailures(next)
	if err := storage.Refuse(append(guest.examine(ctx, s), s.Refusals()...)); err != nil {
		return err
	}
	if next, err = c.withSettings(files, next); err != nil {
		return err
	}
	change.Show(c.Session, files, next)
	for _, note := range slices.Concat(s.Notes(), a.Job.Hints()) {
		c.Printf("Note: %s", note)
	}
	for _, loss := range s.Losses() {
		c.Printf("DATA LOSS: %s, which would be erased.", loss)
	}
	if len(s.Losses()) > 0 && !slices.Contains(c.options["overwrite"], a.Job.Disk) {
		return fmt.Errorf("%s is not empty, and nothing was changed; choose another disk, or add --overwrite=%[1]s to erase it on %s", a.Job.Disk, change.List(c.Nodes))
	}
	begun := false
	nodes.DRBDConf, nodes.Save = resource, func(p storage.Progress) error {
		a.Progress, begun = p, true
		return c.Remember(ctx, additionRecord, a)
	}
	apply := run.Step{Text: "Apply the new files on " + change.List(c.Nodes) + ", which starts the group.", Run: func(ctx context.Context) error {
		if err := cmp.Or(nodes.Save(s.Progress), nodes.HandOver(ctx)); err != nil {
			return err
		}
		// The copy may have taken hours, in which the operator may have edited the files.
		files, err := change.Current(ctx, c.Session)
		if err != nil {
			return err
		}
		next, _, err := withAddition(files, c.Env(), texts)
		if err != nil {
			return err
		}
		_, remove := a.commands()
		return change.Apply(ctx, c.Session, next, change.Options{KeepWarnings: true, Inverse: `use "` + remove + `"`})
	}}
	err = c.Do(ctx, append(setupSteps(nodes, s, guest), apply, c.finishAddition(a)))
	if err != nil && begun {
		return errors.Join(err, fmt.Errorf("the service may be stopped, but no data is lost. %w", a.unfinished()))
	}
	return err
}

// newFailures returns what hb_check would fail on with the new files, and does not fail on now.
func (c *call) newFailures(next files.Set) []storage.Refusal {
	found := c.Here.Foresee(next)
	if len(found) == 0 {
		return nil
	}
	known := c.Here.Foresee(nil)
	return slices.DeleteFunc(found, func(r storage.Refusal) bool { return slices.Contains(known, r) })
}

// setupSteps stores the progress before the first step.
func setupSteps(nodes *provision.Cluster, s *storage.State, guest *guestAddition) []run.Step {
	list := append([]storage.Step{{Kind: storage.Record, Stage: s.Progress.Stage}}, s.Steps()...)
	if guest == nil {
		return provision.Steps(list, func(ctx context.Context, step storage.Step) error { return nodes.Perform(ctx, s, step) })
	}
	own := func(step storage.Step) run.Step {
		return guest.replace(step.Kind, s, run.Step{Text: step.Text, Run: func(ctx context.Context) error { return nodes.Perform(ctx, s, step) }})
	}
	for i, step := range list {
		list[i].Text = own(step).Text
	}
	return provision.Steps(list, func(ctx context.Context, step storage.Step) error { return own(step).Run(ctx) })
}

func (c *call) finishAddition(a *addition) run.Step {
	return run.Step{Text: "Wait until " + redact.Word(a.service()) + " is healthy.", Run: func(ctx context.Context) error {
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
		if a.Job.Disk != "" { // The unit takes the cluster's first mirror down at a shutdown.
			if err := c.changeEach(ctx, c.Reached(), func(string) string { return "systemctl start --no-block drbd" }); err != nil {
				return err
			}
		}
		return c.Remember(ctx, additionRecord, nil)
	}}
}

// changeEach runs a script on the nodes in their order, and stops at the first failure.
func (c *call) changeEach(ctx context.Context, nodes []string, script func(node string) string) error {
	for _, node := range nodes {
		if _, err := c.Change(ctx, node, script(node)); err != nil {
			return err
		}
	}
	return nil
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
			a.Progress.Stage = min(a.Progress.Stage, storage.Claimed) // The mirror must no longer count as the current copy.
			if err := c.Remember(ctx, additionRecord, a); err != nil {
				return err
			}
			if err := nodes.Revert(ctx, s); err != nil {
				return err
			}
			if name := guestName(a.service()); name != "" { // libvirt starts it again, and not the resource script.
				err = c.libvirt(source).Reinstate(ctx, name, a.Autostart)
			} else {
				err = nodes.StartAlone(ctx, s)
			}
			if err != nil {
				return err
			}
			return c.Remember(ctx, additionRecord, nil)
		},
	}})
}

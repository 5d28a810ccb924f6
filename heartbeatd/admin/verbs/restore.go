package verbs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/internal/getopt"
)

const (
	restoreDir    = config.StateDir + "/restore"
	restoreRecord = restoreDir + "/progress.json"
)

var restoreVerb = verb{
	Name: "restore", Operands: "COMMAND...", Summary: "get files back, or restore onto blank servers",
	UnlockedWith: []string{"to"}, UnlockedOperands: "PATH",
	Details: `With --to, the operand is a path on a mirror or below /etc, or a group. The verb copies it into a new directory, and overwrites nothing.
It takes the newest copy that has the path, among the snapshots of this node and the backups of "hb backup --restic", and prints its time. The services keep running.

    hb restore /var/mail/alice --to=/root/back
    hb restore mail --at="2026-12-24 18:00" --to=/root/back

Without --to, the verb restores the whole cluster. Run it on one of the new servers, which must be able to log in to the others with ssh. They need the old host names and addresses,
the packages of the cluster and of its services, and empty disks. Make sure that the old nodes stay off.

COMMAND gets a path as its last argument, and must extract that path from the backup into its working directory, with numeric owners.
It runs first for /etc, and then for /run/drbdd/mnt/MIRROR@backup of each mirror, which the verb has created and mounted there.

    hb restore /etc/backup/extract 2026-12-24

Before it writes to a disk, the verb refuses if the backup says that its data would not fit.
The verb installs drbdd.cf and the files that "hb apply" would copy, except those that already exist in the directory of COMMAND.
It gives the files the IDs that their owners have on the new servers, tests the fence devices, and starts the cluster.
It refuses that start while a node lacks an account that owns the data, or a program, account or file that a unit needs, and prints the commands for each node.

The old /etc is kept in ` + restoreDir + `. If the disks, the links or the fence devices have changed, run the verb with -n,
edit the files there, and repeat it.`,
	Options: getopt.Table{
		{Name: "to", Value: "DIR", Help: "only copy a path into this new directory"},
		{Name: "at", Value: "TIME", Help: "with --to: use no later copy than that of 2h or\n3d ago, or of a day or a time"},
		{Name: "overwrite", Value: "DISK", Help: "erase DISK although it is not empty"},
		{Name: "size", Value: "SIZE", Help: "keep each mirror whose file is missing in one of\nSIZE (default: the size in the backup)"},
		{Name: "no-start", Help: "do not start the cluster until the verb is\nrepeated without this option"},
	},
	Run: func(ctx context.Context, c *call) error {
		switch {
		case c.has("to"):
			return c.fetch(ctx)
		case c.has("at"):
			return usageError("--at needs --to; for a whole restore, give COMMAND the day")
		}
		return c.restore(ctx)
	},
}

// restoreProgress lets a repeated command continue. From storage.Copied on, the mirrors have the data and are not erased.
type restoreProgress struct {
	Command []string
	Stage   storage.Stage
	Disks   map[string]string // This has the ID of each disk that was erased, by "NODE DISK".
	Owners  []dataOwner       `json:",omitempty"` // It is stored with storage.Copied.
}

// restoration is one run of hb restore.
type restoration struct {
	*call
	progress restoreProgress
	program  string

	files         files.Set
	conf          *config.Config
	drbdConf      *drbd.Config
	saved         map[string]samefiles.File // These are the files of the services in the backup.
	users, groups accounts
	volumes       []*restoredVolume
	states        []*storage.State // There is one for each job of each node, which is the second node of the job.
}

func (c *call) restore(ctx context.Context) error {
	r := &restoration{call: c}
	for _, stage := range []func(context.Context) error{r.begin, r.readFiles, r.joinNodes, r.renameDisks, r.findVolumes, r.readAccounts, r.examine} {
		if err := stage(ctx); err != nil {
			return err
		}
	}
	var steps []run.Step
	if r.progress.Stage < storage.Copied {
		r.progress.Owners = nil
		data, err := r.dataSteps(ctx)
		if err != nil {
			return err
		}
		steps = slices.Concat(r.configSteps(), data)
	}
	if !c.has("no-start") {
		return c.conclude(ctx, c.Do(ctx, append(steps, run.Step{Text: "Start the cluster, and wait until it is OK.", Run: r.start})))
	}
	err := c.Do(ctx, steps)
	if err == nil {
		c.Printf("The backup is restored. To start the cluster, repeat the command without --no-start.")
	}
	return err
}

// begin extracts the configuration, unless an earlier run of the same command has done that.
func (r *restoration) begin(ctx context.Context) (err error) {
	if len(r.Without) > 0 {
		return usageError("--without is not possible; every node must take part in a restore")
	}
	if r.program, err = r.Here.FindProgram(r.Args[0]); err != nil {
		return usageError("%v; name the program that extracts the backup, or add --to=DIR to get only that path back", err)
	}
	text, err := r.Here.ReadText(ctx, restoreRecord)
	if err == nil && text != "" {
		err = json.Unmarshal([]byte(text), &r.progress)
	}
	if err != nil {
		return fmt.Errorf("cannot read %s: %w", restoreRecord, err)
	}
	if slices.Equal(r.progress.Command, r.Args) {
		return nil
	}
	if r.progress.Stage >= storage.Released {
		return fmt.Errorf("the cluster has already been started from another backup; finish that with: hb restore %s", strings.Join(r.progress.Command, " "))
	}
	if err := r.requireBlank(ctx, r.Local); err != nil {
		return err
	}
	r.progress.Command = nil
	if err := r.save(ctx, min(r.progress.Stage, storage.Claimed)); err != nil {
		return err
	}
	if err := r.Here.RemoveTree(ctx, restoreDir+"/etc"); err != nil {
		return err
	}
	if err := r.extract(ctx, "/etc", restoreDir); err != nil {
		return err
	}
	if file := path.Join(restoreDir, r.Dir, config.HACfName); !r.Here.Exists(file) {
		return fmt.Errorf("the command has not extracted the cluster's configuration: %s is missing", file)
	}
	r.progress.Command = r.Args
	return r.save(ctx, r.progress.Stage)
}

// requireBlank accepts a configuration only if this restore may have installed it.
func (r *restoration) requireBlank(ctx context.Context, node string) error {
	file := path.Join(r.Dir, config.HACfName)
	text, err := r.On(node).ReadText(ctx, file)
	if err == nil && text != "" && r.progress.Stage < storage.Claimed {
		return fmt.Errorf(`%s already has %s, so it is not a blank server; to replace one node use "hb node add", and to return to earlier data see "drbdadm help rollback"`, node, file)
	}
	return err
}

func (r *restoration) save(ctx context.Context, stage storage.Stage) error {
	r.progress.Stage = stage
	data, err := json.Marshal(r.progress)
	if err != nil {
		return err
	}
	return r.Here.WritePrivate(ctx, restoreRecord, string(data))
}

func (r *restoration) extract(ctx context.Context, dir, root string) error {
	if err := r.Here.Extract(ctx, slices.Concat([]string{r.program}, r.Args[1:], []string{dir}), root); err != nil {
		return fmt.Errorf("%s could not extract %s: %w", r.program, dir, err)
	}
	return nil
}

func (r *restoration) joinNodes(ctx context.Context) error {
	for _, node := range r.conf.HA.Nodes {
		if r.Unreachable(node) != nil {
			if err := r.Join(ctx, node, node); err != nil {
				return err
			}
		}
		if err := cmp.Or(r.RefuseOldReleases(ctx, node), r.AwaitScripts(ctx, node), r.requireBlank(ctx, node)); err != nil {
			return err
		}
	}
	return nil
}

// examine fails with all the reasons for which the nodes could not run the groups.
func (r *restoration) examine(ctx context.Context) error {
	if r.progress.Stage >= storage.Released {
		return nil
	}
	var refusals []storage.Refusal
	r.states = nil
	for _, node := range r.Reached() {
		_, list, err := r.filesFor(ctx, node, r.files)
		if err != nil {
			return err
		}
		states, err := r.examineBlank(ctx, r.conf, r.drbdConf, r.Local, node, slices.Collect(maps.Keys(r.saved)))
		if err != nil {
			return err
		}
		for _, s := range states {
			size, err := r.fileSize(ctx, s.Job)
			if err != nil {
				return err
			}
			s.Facts[1].Disk = s.Facts[1].Disk.Planned(size)
			list = append(list, s.JoinRefusals(1)...)
			if s.Facts[1].HeartbeatRunning {
				list = append(list, storage.Refusal{Problem: node + ": heartbeat is running, so the node is in use", Remedy: `see "hb status" there`})
			}
		}
		r.states, refusals = append(r.states, states...), appendNew(refusals, list)
	}
	if err := storage.Refuse(refusals); err != nil {
		return fmt.Errorf("%w\n%s", err, r.editAdvice())
	}
	return nil
}

func (r *restoration) editAdvice() string {
	return "To change the configuration, edit the files in " + path.Dir(r.sourceRoot()+r.Dir) + " on " + r.Local + ". Then repeat the command."
}

// everyNode returns a job without a disk, for the steps that concern the whole cluster.
func (r *restoration) everyNode() (job *storage.Job, all []int) {
	job = &storage.Job{Fenced: r.conf.HA.FencingConfigured()}
	for n, node := range r.Reached() {
		job.Nodes, all = append(job.Nodes, storage.Node{Name: node}), append(all, n)
	}
	return job, all
}

func (r *restoration) perform(ctx context.Context, s *storage.State, kind storage.Kind, nodes ...int) error {
	c := r.setupCluster(s.Job)
	c.Advice = r.editAdvice()
	return c.Perform(ctx, s, storage.Step{Kind: kind, Nodes: nodes})
}

func (r *restoration) start(ctx context.Context) error {
	job, all := r.everyNode()
	if len(r.volumes) > 0 {
		job.Disk = r.volumes[0].job.Disk // It makes the step start DRBD too.
	}
	if r.progress.Stage < storage.Released {
		if err := r.requireAccountsAndPrograms(); err != nil {
			return err
		}
		if err := r.connectMirrors(ctx, storage.AwaitSync); err != nil { // The nodes may have rebooted.
			return err
		}
	}
	if err := r.save(ctx, storage.Released); err != nil {
		return err
	}
	if err := r.perform(ctx, &storage.State{Job: job}, storage.Start, all...); err != nil {
		return err
	}
	// The repository may be read-only, and the restore may have filled a snapshot store.
	if err := r.AwaitOK(ctx, recoveryTime, cluster.KindBackupFailed, model.KindSnapshotStore); err != nil {
		return err
	}
	r.Printf("    The old /etc is still in %s. Delete it when you no longer need it, because it has secrets.", restoreDir)
	if err := change.Baseline(ctx, r.Session); err != nil {
		return err
	}
	return r.Here.RemoveTree(ctx, restoreRecord)
}

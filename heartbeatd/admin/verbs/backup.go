package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/service/backup"
	"example.org/classicha.git/heartbeatd/service/backup/job"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/pace"
)

var backupVerb = verb{
	Name: "backup", Operands: "[GROUP]", Summary: "set up backups, or run them now", Access: actsUnlocked, RunWith: []string{"restic"},
	Details: `This verb runs the program of the group's "backup" line in haext.cf, on the node that would run the next scheduled backup. "all" means each group that has such a line.
It shows the output, and fails if a backup fails. The result counts like that of a scheduled backup.
If a backup is already running, the verb waits for it and then starts another. The backup continues if you interrupt the verb.

With --restic, the verb sets up backups for each group that has one mirror. Install restic on all nodes first, and repeat the command after "hb add".

    hb backup --restic=sftp:restic@backup.example.org:shop

It writes the recovery kit /etc/backup with a new password, creates the repository, schedules the backups, and waits for the first ones.
For sftp, the kit gets a key of its own, and trusts the first host key that it sees. If root can log in to that account, the verb authorizes the key there; otherwise it prints the line to add.
For any other repository, first put its credentials into /etc/backup/environment, as lines such as AWS_ACCESS_KEY_ID=VALUE. For an existing repository, put its password into /etc/backup/password.
A mirror without a snapshot store gets one in /var/lib/drbdd. That has a tenth of the mirror's size but at least 256M, as far as there is room.`,
	Options: getopt.Table{
		{Name: "log", Help: "only show the output of the running or last backup"},
		{Name: "cancel", Help: "stop the running backup, which counts as a failure"},
		{Name: "restic", Value: "REPOSITORY", Help: "set up the backups of all groups with restic"},
		{Name: "every", Value: "TIME", Help: "with --restic: their interval [1h]"},
	},
	Run: func(ctx context.Context, c *call) error {
		switch {
		case c.has("restic"):
			return c.conclude(ctx, c.setUpBackups(ctx))
		case c.has("every"):
			return usageError("--every needs --restic")
		case len(c.Args) == 0:
			return usageError(`name a group or "all", or set up backups with --restic=REPOSITORY`)
		}
		err := c.backUpGroups(ctx)
		if ctx.Err() != nil {
			c.Printf("A backup that has begun continues. Add --log to follow it, or --cancel to stop it.")
		}
		return err
	},
}

// backUpGroups goes on after a failure, so that one group cannot keep the others from their backups.
func (c *call) backUpGroups(ctx context.Context) (failures error) {
	v, g, err := c.group(ctx)
	switch {
	case err == nil:
		return c.backup(ctx, v, g)
	case c.Args[0] != "all" || v.Node == "":
		return err
	case len(v.Backups) == 0:
		return errors.New(`no group has a backup; set them up with "hb backup --restic=REPOSITORY"`)
	}
	for _, g := range v.Groups {
		if _, configured := v.BackupOf(g); configured && !g.Disabled && ctx.Err() == nil {
			if err := c.backup(ctx, v, g); !errors.Is(err, run.ErrPreview) {
				failures = errors.Join(failures, err)
			}
		}
	}
	return failures
}

func (c *call) backup(ctx context.Context, v cluster.View, g cluster.GroupView) (err error) {
	b, configured := v.BackupOf(g)
	var p job.Progress
	switch {
	case c.has("log") && c.has("cancel"):
		return usageError("--log cannot be combined with --cancel")
	case !configured:
		return fmt.Errorf(`group %s has no backup; run "hb backup --restic=REPOSITORY", or add "backup %[1]s every=1h /PROGRAM" to haext.cf`, g.Label())
	case c.has("cancel") && !b.Running:
		c.Printf("No backup of group %s is running.", g.Label())
		return nil
	case c.has("cancel"):
		if err := c.Announce(ctx, "Stop the backup of group "+g.Label()+" on "+b.Node+", which counts as a failure."); err != nil {
			return err
		}
		p, err = c.askBackup(ctx, b, "cancel")
	case c.has("log"):
		b.Node = lastBackupNode(v, b)
		p, err = c.askBackup(ctx, b, "0")
	default:
		if err := c.Announce(ctx, "Run the backup of group "+g.Label()+" on "+cmp.Or(b.Node, "a node that has its data")+"."); err != nil {
			return err
		}
		b, p, err = c.startBackup(ctx, v.Node, g)
	}
	if err != nil {
		return err
	}
	if p, err = c.followBackup(ctx, b, p); err != nil {
		return err
	}
	if b.Node != v.Node { // The result reaches this node's status with a heartbeat.
		pace.Sleep(ctx, time.Second+time.Duration(v.KeepaliveMS)*time.Millisecond)
	}
	switch {
	case p.Failure == "":
		c.Printf("The backup of group %s has succeeded on %s.", g.Label(), b.Node)
	case c.has("cancel"):
		c.Printf("The backup of group %s has been stopped on %s.", g.Label(), b.Node)
	default:
		return fmt.Errorf("the backup of group %s has failed on %s: %s", g.Label(), b.Node, p.Failure)
	}
	return nil
}

// lastBackupNode returns the node that has the newest output.
func lastBackupNode(v cluster.View, b cluster.BackupView) string {
	if b.Running {
		return b.Node
	}
	for _, t := range v.Troubles {
		if t.Kind == cluster.KindBackupFailed && t.Subject == b.Group {
			return t.Node
		}
	}
	return cmp.Or(b.LastNode, v.Node)
}

// startBackup tries for a while, because the nodes disagree for a moment after a change of roles.
func (c *call) startBackup(ctx context.Context, viewer string, g cluster.GroupView) (b cluster.BackupView, p job.Progress, err error) {
	const retryTime, reportTime = 15 * time.Second, 5 * time.Second
	since := time.Now()
	err = c.AwaitView(ctx, viewer, 24*time.Hour, func(v cluster.View) (string, error) {
		if b, _ = v.BackupOf(g); b.Running {
			since = time.Now()
			return "an earlier backup is still running on " + b.Node, nil
		}
		inSync := slices.ContainsFunc(v.Mirrors, func(m model.MirrorView) bool { return m.Group == g.Key && m.Whole() })
		if b.Node == g.Owner && inSync && time.Since(since) < reportTime {
			return "the standby has not yet offered to run the backup", nil
		}
		err := backup.ErrNoNode
		if b.Node != "" {
			p, err = c.askBackup(ctx, b, "start")
		}
		if err != nil && !c.IsPermanent(b.Node, err) && time.Since(since) < retryTime {
			return err.Error(), nil
		}
		return "", err
	})
	return b, p, err
}

// followBackup prints the output until the backup has ended.
func (c *call) followBackup(ctx context.Context, b cluster.BackupView, p job.Progress) (job.Progress, error) {
	for shown := 0; ; {
		if lost := p.Count - len(p.Lines) - shown; lost > 0 {
			c.Printf("(%d lines are left out)", lost)
		}
		for _, line := range p.Lines {
			c.Printf("%s", line)
		}
		if shown = p.Count; p.Ended || !pace.Sleep(ctx, 500*time.Millisecond) {
			return p, ctx.Err()
		}
		next, err := c.askBackup(ctx, b, strconv.Itoa(shown))
		if err == nil && next.ID != p.ID {
			err = errors.New("the next one has begun")
		}
		if err != nil {
			return p, fmt.Errorf(`the result of the backup is unknown (see "hb status"): %w`, err)
		}
		p = next
	}
}

func (c *call) askBackup(ctx context.Context, b cluster.BackupView, action string) (p job.Progress, err error) {
	if err := c.Unreachable(b.Node); err != nil {
		return p, fmt.Errorf("%s is responsible for the backup, so run this command there: %w", b.Node, err)
	}
	return c.On(b.Node).Backup(ctx, b.Home+"/"+b.Group, action)
}

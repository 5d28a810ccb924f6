package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/filetext/typed"
	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/wording"
)

// This file is hb backup --restic, which sets up the backups of all groups.

const (
	kitProgram = host.KitDir + "/run"
	kitMark    = "# hb backup --restic writes this file."
	storeDir   = "/var/lib/drbdd"
)

var (
	kitFiles       = []string{"", "/environment", "/extract", "/key", "/key.pub", "/known_hosts", "/password", "/restic", "/run"}
	repositoryForm = regexp.MustCompile(`^(/|(local|sftp|rest|s3|swift|b2|azure|gs|rclone):)[[:print:]]+$`)
	// sftpLogin has the login of the form with slashes, or else that of the form with a colon.
	sftpLogin = regexp.MustCompile(`^sftp:(?:(//(?:\w[\w.-]*@)?(?:\w[\w.-]*|\[[0-9a-fA-F:]+\])(?::\d+)?)/|((?:\w[\w.-]*@)?\w[\w.-]*):).`)
)

// kitScript returns the text of host.KitRestic, and the login if the repository uses sftp.
func kitScript(repository string) (script, login string, _ error) {
	m, options := sftpLogin.FindStringSubmatch(repository), ""
	if !repositoryForm.MatchString(repository) || m == nil && strings.HasPrefix(repository, "sftp:") {
		return "", "", usageError("--restic: this is not a repository; write it as for restic -r, as in sftp:USER@HOST:DIR or s3:https://HOST/BUCKET")
	}
	if m != nil {
		login = cmp.Or(m[2], "ssh:"+m[1])
		options = fmt.Sprintf(` -o sftp.command='ssh -i %[1]s/key -o IdentitiesOnly=yes -o BatchMode=yes -o ServerAliveInterval=30`+
			` -o UserKnownHostsFile=%[1]s/known_hosts -o StrictHostKeyChecking=accept-new -o UpdateHostKeys=no %s -s sftp'`, host.KitDir, login)
	}
	return fmt.Sprintf(`#!/bin/sh
%s Put further variables, such as AWS_ACCESS_KEY_ID, into %s/environment.
set -a
RESTIC_REPOSITORY=%s
RESTIC_PASSWORD_FILE=%[2]s/password
[ ! -e %[2]s/environment ] || . %[2]s/environment
exec restic%[4]s "$@"
`, kitMark, host.KitDir, shellescape.Quote(repository), options), login, nil
}

func (c *call) setUpBackups(ctx context.Context) error {
	repository, every := c.value("restic"), cmp.Or(c.value("every"), "1h")
	if interval, ok := typed.Time(every); !ok || interval < time.Minute {
		return usageError("--every: %q is not a time of at least a minute; write 30m, 1h or 1d", every)
	} else if len(c.Args) > 0 || c.has("log") || c.has("cancel") {
		return usageError("--restic sets up the backups of all groups, and takes neither a group nor --log or --cancel")
	}
	script, login, err := kitScript(repository)
	if err := cmp.Or(err, c.requireEveryNode()); err != nil {
		return err
	}
	present, err := c.Here.ReadText(ctx, host.KitRestic)
	if err == nil && present != "" && !strings.Contains(present, kitMark) {
		if script, login = present, ""; !strings.Contains(present, repository) {
			return fmt.Errorf(`%s is your own script, and names another repository; edit it and run "hb apply", or delete it`, host.KitRestic)
		}
	}
	if err != nil {
		return err
	}
	current, conf, err := c.configuration(ctx)
	if err != nil {
		return err
	}
	prepared, scheduled, err := c.withBackups(ctx, current, conf, every)
	if err != nil {
		return err
	}
	differs, err := c.examineKits(ctx, script)
	if err != nil {
		return err
	}
	if !differs && maps.Equal(current, scheduled) {
		c.Printf("The backups are already set up.")
		return nil
	}
	if _, err := change.Prepare(ctx, c.Session, prepared, change.Options{Services: change.NoServices}); err != nil {
		return err
	}
	change.Show(c.Session, current, scheduled)
	steps := slices.Concat([]run.Step{
		{Text: "Write the recovery kit " + host.KitDir + ", and create the repository " + redact.Word(repository) + " unless it exists.", Run: func(ctx context.Context) error {
			return c.Here.CreateKit(ctx, script, login)
		}},
		{Text: "Copy the kit to each peer, and open the repository from there.", Run: c.shareKit}},
		c.applyStep("Keep the kit equal on the nodes, and give each mirror a snapshot store. A restart of drbdd makes I/O wait briefly.", current, prepared),
		c.applyStep("Schedule the backups.", prepared, scheduled),
		[]run.Step{{Text: "Wait until each group that runs has a backup.", Run: c.awaitBackups}})
	if err = c.Do(ctx, steps); err == nil {
		c.Printf("Copy %s to a safe place outside the cluster. Without its password, no backup can be restored.", host.KitDir)
	}
	return err
}

// examineKits reports whether a node lacks the script. It fails if one lacks restic.
func (c *call) examineKits(ctx context.Context, script string) (differs bool, _ error) {
	for _, node := range c.Reached() {
		installed, err := c.On(node).HasRestic(ctx)
		if err == nil && !installed {
			err = fmt.Errorf("restic is not installed on %s; install it on each node", node)
		}
		text, readErr := c.On(node).ReadText(ctx, host.KitRestic)
		if err := cmp.Or(err, readErr); err != nil {
			return false, err
		}
		differs = differs || text != script
	}
	return differs, nil
}

func (c *call) shareKit(ctx context.Context) error {
	var paths []string
	for _, name := range kitFiles {
		paths = append(paths, host.KitDir+name)
	}
	kit, err := c.Here.SaveFiles(ctx, paths)
	for _, node := range c.Reached()[1:] {
		if err == nil {
			err = c.On(node).RestoreFiles(ctx, nil, kit)
		}
		if err == nil {
			err = c.On(node).OpenRepository(ctx)
		}
	}
	return err
}

// withBackups returns the files with all that a backup needs, and then with its schedule too.
func (c *call) withBackups(ctx context.Context, current files.Set, conf *config.Config, every string) (prepared, scheduled files.Set, _ error) {
	mirrors, err := current.DRBD(c.Env(), c.Local)
	if err != nil {
		return nil, nil, err
	}
	var lines []string
	e, settings, saved := current.Edit(c.Env()), storage.DrbddSettings(current[design.DrbddCF]), 0
	for i, g := range conf.Resources.Groups {
		own := slices.DeleteFunc(slices.Clone(mirrors.Resources), func(r *drbd.Resource) bool { return !(&mirroredGroup{Group: g}).promotes(r) })
		line := slices.IndexFunc(conf.Backups, func(b config.Backup) bool { return b.Group == i })
		switch {
		case len(own) != 1:
			c.Printf("Note: group %s gets no backup, because it has %s.", redact.Word(g.Label()), wording.Count(len(own), "mirror", "mirrors"))
			continue
		case line < 0:
			lines = append(lines, "backup "+g.Label()+" every="+every+" "+kitProgram)
		case conf.Backups[line].Program[0] != kitProgram:
			c.Printf("Note: group %s keeps its own backup program.", redact.Word(g.Label()))
			continue
		}
		if saved++; !settings.Has("snapshot-store", own[0].Name) {
			store, err := c.newStore(ctx, current, own[0].Name, len(mirrors.Resources))
			if err != nil {
				return nil, nil, err
			}
			settings = settings.WithDefault(store, "snapshot-store", own[0].Name)
		}
	}
	if saved == 0 {
		return nil, nil, errors.New(`no group can get a backup; "hb add" gives a service a mirror`)
	}
	if !slices.ContainsFunc(conf.Ext.Same, func(w config.Word) bool { return strings.TrimSuffix(w.Text, "/") == host.KitDir }) {
		e.Add(config.ExtName, "same "+host.KitDir)
	}
	if prepared, err = e.Done(); err != nil {
		return nil, nil, err
	}
	prepared[design.DrbddCF] = string(settings)
	scheduled, err = withSchedule(prepared.Edit(c.Env()), lines, c.value("every"))
	return prepared, scheduled, err
}

// withSchedule adds lines, and gives the kit's other lines an interval unless that is empty.
func withSchedule(e *files.Editor, lines []string, every string) (files.Set, error) {
	e.Rewrite(config.ExtName, func(words []string) []string {
		at := slices.IndexFunc(words, func(w string) bool { return strings.HasPrefix(w, "every=") })
		if every != "" && words[0] == "backup" && at > 0 && slices.Contains(words, kitProgram) {
			words[at] = "every=" + every
		}
		return words
	})
	for _, line := range lines {
		e.Add(config.ExtName, line)
	}
	return e.Done()
}

// newStore returns the file and the size of a mirror's snapshot store. It holds what is overwritten during one backup, for which
// a tenth of the mirror is the estimate. All stores together take at most half of the room on a node.
func (c *call) newStore(ctx context.Context, set files.Set, mirror string, stores int) (string, error) {
	const usual, smallest, largest = 256 << 20, 16 << 20, 4 << 40
	volumes, err := c.observeMirrors(ctx, set, func(r *drbd.Resource) bool { return r.Name == mirror })
	if err != nil {
		return "", err
	}
	file, size := storeDir+"/"+url.QueryEscape(mirror)+".snap", int64(0)
	for _, v := range volumes {
		size += v[0].Size
	}
	size = min(max(size/10, usual), largest)
	for _, node := range c.Reached() {
		disk, err := c.On(node).Disk(ctx, file)
		if err != nil {
			return "", err
		}
		if size = min(size, disk.File.Room()/2/int64(stores)); size < smallest {
			return "", fmt.Errorf(`%s on %s has no room for a snapshot store; free some space, or add a "snapshot-store %s" line for another disk to drbdd.cf`, storeDir, node, mirror)
		}
	}
	return fmt.Sprintf("%s %dM", file, size>>20), nil
}

// awaitBackups lets the schedule run the first backups, and fails with the first one that fails.
func (c *call) awaitBackups(ctx context.Context) error {
	return c.AwaitView(ctx, c.Local, 24*time.Hour, func(v cluster.View) (string, error) {
		for _, g := range v.Groups {
			b, configured := v.BackupOf(g)
			failed := slices.IndexFunc(v.Troubles, func(t problem.Trouble) bool { return t.Kind == cluster.KindBackupFailed && t.Subject == b.Group })
			switch {
			case !configured || g.State != "running" || !b.LastGood.IsZero():
			case failed >= 0 && !b.Running:
				return "", fmt.Errorf("%s\nThe backups are scheduled. Fix the cause, and run \"hb backup all\"", v.Troubles[failed].Text)
			default:
				return "the first backup of group " + g.Label() + " has not ended", nil
			}
		}
		return "", nil
	})
}

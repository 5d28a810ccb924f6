package verbs

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/pace"
)

var applyVerb = verb{
	Name: "apply", Operands: "[DIR]", Summary: "bring edited files into effect on all nodes", SkipsFenced: true,
	Details: `Edit ha.cf, haresources, haext.cf or authkeys in /etc/ha.d, drbd.conf or a file that it includes, drbdd.cf, or a file of a service on one node,
and then run this verb. It checks the files on all nodes, and shows the differences and their effect.
It then copies the files, tests changed fence devices, restarts drbdd if it needs that, adjusts the mirrors, and reloads heartbeat, the standby first.
It restarts a group whose service listens on a virtual IP that was replaced. It also updates a node that has missed a change.
If a change of such an address or of a service's file is interrupted, the unit hb-resume.service finishes it or takes it back.
In maintenance mode it refuses an edit of haresources, which it could not verify. --force overrides that unless a service would have to be restarted.

With DIR, the files come from that directory, such as a Git checkout, and -n shows their effect without writing to a node.
A file has its path below DIR, as in DIR/etc/ha.d/haresources or DIR/etc/nginx/nginx.conf. The cluster's own files may also be at its top, as "hb init -d" writes them.
A file that DIR lacks stays as it is, so leave out authkeys and the *.secret files. An existing file keeps its owner and its mode. DIR may have 5,000 entries and 64 MiB.

    hb apply -n --detailed-exitcode /root/cluster

The verb discards no edit without your choice. If a file was changed on several nodes, or on a node and in DIR, it shows both versions and asks which one counts.
It also asks if a file of a service was changed only on a peer. Without a terminal, or with -y, choose with --from.

    hb apply --from=serv-a:haresources --from=serv-b:/etc/nginx

Some lines may differ between the nodes: links, watchdog, metrics, logformat, group, announce, all settings of drbdd.cf,
and stonith_host if each node has only the devices for its peer. An edit of such a line is copied only if the nodes had the same line before,
and if it names no device, listening address or certificate of one node. Otherwise, edit it on each node.

If a step or a service fails, or if a new problem lasts (15 s if it is critical, 45 s otherwise), the previous files are restored.
The rejected ones are kept in /var/lib/heartbeat/changes.

The files of the services are the resource scripts, the units, and the paths under "same" in haext.cf.
They are copied from the node on which you run the verb. The plan shows the changed lines of the first 20 that all users may read, without the secrets that it recognizes. A service reads them at its next start or reload.
PostgreSQL on Debian, MariaDB, nginx, Apache, HAProxy, Dovecot and Samba test them first, on the node where they run.
With -n that test cannot write, so it may miss a log or a cache that nginx cannot create, and it cannot test the files of DIR.
With automatic drills, the standby then starts each group in a sandbox. If that has worked before and now fails twice, other than by a timeout, the previous files are restored.

A rollback and "hb undo" take the previous version of such a file from the peer. If all nodes have the edit, or there is only one node,
they use the copy that hb made after its last change. That excludes packaged programs and units, an edit that is older than a day, and files of more than 8 MiB in total.
A change of the cluster's own files does not include such an edit, unless it replaces a virtual IP.`,
	Options: getopt.Table{
		{Name: "from", Value: "NODE[:PATH]", Help: "in a conflict, use the version that NODE has\nof PATH, or of all files; \"checkout\" means DIR"},
		{Name: "overwrite", Help: "in any other conflict, use the version of DIR,\nor of the node on which you run the verb"},
		{Name: "base", Value: "OLD", Help: "of ha.cf, haresources and haext.cf, apply only\nthe lines in which DIR differs from OLD"},
		{Name: "force", Help: "keep the files even if they cause a new warning,\nand do not test the files of the services"},
		{Name: "resume", Help: "only finish a change that was interrupted"},
	},
	Run: func(ctx context.Context, c *call) error {
		if c.has("resume") {
			return c.conclude(ctx, change.Resume(ctx, c.Session))
		}
		request, err := c.applyRequest()
		if err == nil {
			err = change.Edits(ctx, c.Session, request)
		}
		if err == nil && !c.Preview {
			c.warnOfStopTime(ctx)
		}
		return c.conclude(ctx, err)
	},
}

func (c *call) applyRequest() (r change.Request, _ error) {
	r = change.Request{Overwrite: c.has("overwrite"), KeepWarnings: c.has("force")}
	switch {
	case slices.Contains(c.Args, "") || slices.Contains(c.options["base"], ""):
		return r, usageError("the name of a directory is empty")
	case len(c.Args) == 0 && c.has("base"):
		return r, usageError("--base needs a directory with the new files, as in \"hb apply --base=OLD DIR\"")
	case c.has("base"):
		r.Base = c.absolute(c.value("base"))
	}
	if len(c.Args) > 0 {
		if r.Dir = c.absolute(c.Args[0]); !path.IsAbs(c.Args[0]) {
			c.Command = "cd " + quoted(c.workDir) + " && " + c.Command
		}
	}
	for _, value := range c.options["from"] {
		side, name, _ := strings.Cut(value, ":")
		if side = strings.ToLower(side); side != change.Checkout && !slices.Contains(c.Nodes, side) {
			return r, usageError("--from: unknown node %q; the nodes are %s", side, change.List(c.Nodes))
		}
		r.Choices = append(r.Choices, change.Choice{Side: side, Path: strings.TrimSuffix(name, "/")})
	}
	return r, nil
}

var undoVerb = verb{
	Name: "undo", Summary: "go back to the previous files", SkipsFenced: true,
	Details: `This verb discards the edits that are not applied yet. If there are none, it takes back the last change,
including the files of services that it has copied. Each further call goes back one more change. The replaced files are kept.

It refuses to take back a verb that has done more than edit files, such as "hb add", and names the verb that does.`,
	Run: func(ctx context.Context, c *call) error { return c.conclude(ctx, change.Undo(ctx, c.Session)) },
}

// settlePause is the time between the requests with which conclude waits for the status OK.
const settlePause = 300 * time.Millisecond

// conclude prints the status after a verb has succeeded, which includes that the groups work.
func (c *call) conclude(ctx context.Context, err error) error {
	if err != nil || c.Preview {
		return err
	}
	expected := c.expected
	if err := c.requireWorking(ctx); err != nil {
		return err
	}
	v, err := c.status(ctx)
	for try := 0; try < 10 && err == nil && v.Health.Severity != health.OK && pace.Sleep(ctx, settlePause); try++ {
		v, err = c.status(ctx) // The peer's report may be on its way.
	}
	if err == nil && v.Health.Severity != health.OK { // A group may have failed meanwhile.
		c.expected = expected
		if err := c.requireWorking(ctx); err != nil {
			return err
		}
		v, err = c.status(ctx)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err == nil {
		c.Printf("Done. %s", brief(overview.Of(v)))
	} else {
		c.Printf("Done. heartbeat is not running, and reads the files when it starts.")
	}
	return nil
}

func brief(s overview.Status) string {
	if len(s.Problems) == 0 {
		return s.Severity + ": " + s.Headline
	}
	return s.Severity + ": " + s.Headline + ": " + s.Problems[0].Text + ` (see "hb status")`
}

// status returns the view of the first node on which heartbeat answers.
func (c *call) status(ctx context.Context) (v cluster.View, first error) {
	for _, node := range c.Reached() {
		v, err := c.View(ctx, node)
		if err == nil {
			return v, nil
		}
		first = cmp.Or(first, err)
	}
	return v, first
}

// configuration returns the files in effect, and what they say.
func (c *call) configuration(ctx context.Context) (files.Set, *config.Config, error) {
	files, err := change.Current(ctx, c.Session)
	if err != nil {
		return nil, nil, err
	}
	conf, err := files.Config(c.Env())
	return files, conf, err
}

package verbs

import (
	"bytes"
	"cmp"
	"context"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/admin/report"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/getopt"
)

var reportVerb = verb{
	Name: "report", Operands: "[FILE]", Summary: "collect status, files and logs for support", Access: readsCluster,
	Details: `This verb writes one archive with the status, the configuration, and the logs of heartbeat, DRBD and the kernel from all
nodes that it can reach. It names a node that is missing, and still succeeds. FILE must not exist. The default is
hb-report-DATE-TIME.tar.gz in the current directory.

The archive has no authkeys, no other key files, and no files or logs of the services. Passwords, DRBD's shared secrets,
tokens and the paths of URLs are replaced by REDACTED, in the logs too. The comments of configuration files are removed.

Host names and addresses remain. A password that is passed to a script of your own as an argument without a name
cannot be recognised, so read the archive before you publish it.`,
	Options: getopt.Table{{Name: "days", Value: "DAYS", Help: "include this many days of the journal [7]"}},
	Run:     runReport,
}

func runReport(ctx context.Context, c *call) error {
	days, err := strconv.Atoi(cmp.Or(c.value("days"), "7"))
	if err != nil || days < 1 || days > 3650 {
		return usageError("--days must be a number from 1 to 3650")
	}
	now := time.Now()
	name := now.Format("hb-report-20060102-150405")
	file, err := c.Here.NewFileName(ctx, cmp.Or(cmp.Or(c.Args...), name+".tar.gz"))
	if err != nil {
		return err
	}
	source := report.Source{State: config.StateDir, Days: days}
	var nodes []report.Node
	c.Printf("Collecting the status, the configuration and the logs.")
	for _, node := range c.Nodes {
		n := source.Collect(ctx, node, c.On(node))
		c.Printf("%s", n.Result())
		nodes = append(nodes, n)
	}
	var archive bytes.Buffer
	if err := cmp.Or(report.Write(&archive, name, now, nodes), ctx.Err()); err != nil {
		return err
	}
	if err := c.Here.WriteForOperator(ctx, file, archive.Bytes()); err != nil {
		return err
	}
	c.Printf("The report is %s.", file)
	return nil
}

package tools

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/daemon/ctl"
	"example.org/classicha.git/heartbeatd/internal/plan"
	"example.org/classicha.git/heartbeatd/remote"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/wording"
)

var propagateOptions = getopt.Table{
	{Letter: 'n', Name: "compare", Help: "show the differences and change nothing"},
	{Letter: 'y', Name: "yes", Help: "copy without asking for confirmation"},
	{Letter: 'h', Name: "help", Help: "show this help"},
}

var propagateUsageText = `usage: ha_propagate [-n] [-y] [HOST...]
Copies this node's configuration to the other nodes, using ssh as root: ha.cf, haresources, authkeys,
haext.cf, the DRBD configuration, the scripts and units of the resources, and the paths that haext.cf
lists under "same". It shows the differences and asks before it changes anything, and it keeps a
backup of every file that it replaces or removes. Without HOST, it copies to all other nodes in ha.cf.

` + propagateOptions.Help(18) + `
Exit code: 0 the nodes have the same files; 1 a file differs (-n) or was not copied; 2 wrong usage.
`

// Exit codes of ha_propagate.
const (
	propagateDone = 0
	propagateNot  = 1
)

// propagation is one call of ha_propagate.
type propagation struct {
	dir            string
	shell          *remote.Shell
	here           remote.Set
	services       *remote.Services
	stdout, stderr io.Writer

	remarks []string // about the files of the services: what was skipped, and where the backups are
	skipped bool     // such a file differs or is unknown, and stays so
}

// target is a node and what it lacks.
type target struct {
	host   string
	has    remote.Set
	differ []remote.Difference
	plan   *remote.Plan
}

// propagateMode says whether a propagation copies.
type propagateMode uint8

const (
	propagateAsk propagateMode = iota
	propagateCompare
	propagateCopy
)

// HaPropagate is ha_propagate [-n] [-y] [HOST...]. dir is the directory of the configuration, here and there. It returns
// the exit code.
func HaPropagate(args []string, dir string, stdin io.Reader, stdout, stderr io.Writer) int {
	compare, yes := false, false
	p := propagateOptions.Command("ha_propagate", propagateUsageText, args, stdout, stderr)
	for o := range p.Options {
		switch o.Short {
		case 'n':
			compare = true
		case 'y':
			yes = true
		}
	}
	if p.Done {
		return p.Exit
	}
	mode := propagateAsk
	switch {
	case compare:
		mode = propagateCompare
	case yes:
		mode = propagateCopy
	case !isPerson(stdin):
		return p.Refuse("there is no terminal on which to ask for confirmation; use -y to copy, or -n to compare only")
	}
	c, found := config.Load(sysenv.Files(dir), sysenv.Env(dir))
	hosts, err := otherNodes(c, p.Operands())
	if err != nil {
		return p.Refuse("%v", err)
	}
	run := &propagation{dir: dir, stdout: stdout, stderr: stderr}
	if code := run.run(c, found, hosts, mode, stdin); code != propagateDone || run.skipped {
		return propagateNot
	}
	return propagateDone
}

// copyConfiguration is ha_propagate -y HOST for hb_init. A file of a service that cannot be made equal is no error. The
// remarks name such files, and the directory of the backups.
func copyConfiguration(dir, host string, stdin io.Reader) (remarks []string, err error) {
	var complaints bytes.Buffer
	c, found := config.Load(sysenv.Files(dir), sysenv.Env(dir))
	run := &propagation{dir: dir, stdout: io.Discard, stderr: &complaints}
	if run.run(c, found, []string{host}, propagateCopy, stdin) != propagateDone {
		return nil, errors.New(strings.TrimSpace(complaints.String()))
	}
	return run.remarks, nil
}

func (p *propagation) complain(format string, args ...any) int {
	_, _ = fmt.Fprintf(p.stderr, "ha_propagate: "+format+"\n", args...)
	return propagateNot
}

// say prints a line about one node.
func (p *propagation) say(host, text string) { _, _ = fmt.Fprintf(p.stdout, "%s  %s\n", host, text) }

func (p *propagation) remark(host, text string) {
	p.say(host, text)
	p.remarks = append(p.remarks, host+": "+text)
}

func (p *propagation) run(c *config.Config, found config.Findings, hosts []string, mode propagateMode, stdin io.Reader) int {
	if found.Refused() && mode != propagateCompare {
		i := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse })
		return p.complain("nothing was copied, because heartbeat would not start with this node's files: %s", found[i].Sentence())
	}
	preview := previewReload(p.dir)
	if preview.Refusal != "" && mode != propagateCompare {
		return p.complain("nothing was copied, because heartbeat would refuse to reload these files: %s", preview.Refusal)
	}
	if preview.Refusal != "" {
		_, _ = fmt.Fprintf(p.stdout, "A reload of this node would be refused: %s\n", preview.Refusal)
	} else if len(preview.Steps) > 0 {
		_, _ = fmt.Fprintf(p.stdout, "A reload of this node will %s.\n", strings.Join(preview.Steps, ", "))
	}
	p.services = remote.ScanServices(c, p.dir)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM, unix.SIGHUP)
	defer stop()
	p.shell, p.here = remote.Open(isPerson(stdin)), p.services.Shared(remote.Here(p.dir))
	defer p.shell.Close()
	if err := p.here.Closed("this node"); err != nil {
		return p.complain("%v", err)
	}
	targets, code := p.compare(ctx, hosts)
	switch {
	case ctx.Err() != nil:
		return p.complain("interrupted; nothing was changed")
	case len(targets) == 0:
		return code
	case mode == propagateCompare:
		return propagateNot
	case mode == propagateAsk && !confirm(ctx, stdin, p.stdout, "Make these changes on "+strings.Join(hostsOf(targets), " and ")+"?"):
		return p.complain("nothing was changed")
	}
	return max(code, p.copy(ctx, targets))
}

// previewReload asks the local daemon what it would do with the files in dir. Without an answer, the reload of each node
// still judges them.
func previewReload(dir string) (preview plan.Preview) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if dir == config.HADir {
		_ = ctl.Do(ctx, config.ControlSocket, &preview, "plan")
	}
	return preview
}

// otherNodes are the machines that a command is for: those that are named, or all other nodes of ha.cf.
func otherNodes(c *config.Config, named []string) ([]string, error) {
	for _, h := range named {
		if err := remote.CheckHost(h); err != nil {
			return nil, err
		}
		if c.HA != nil && strings.EqualFold(h, c.HA.Node) {
			return nil, fmt.Errorf("%s is this node; name another node", h)
		}
	}
	if len(named) > 0 {
		return named, nil
	}
	if c.HA == nil || len(c.HA.Nodes) == 0 {
		return nil, errors.New("ha.cf names no nodes; give the name of the peer as an argument")
	}
	others := slices.DeleteFunc(slices.Clone(c.HA.Nodes), func(n string) bool { return n == c.HA.Node })
	if len(others) == 0 {
		return nil, errors.New("ha.cf names only this node; add a node line for the peer first")
	}
	return others, nil
}

func hostsOf(targets []target) (names []string) {
	for _, t := range targets {
		names = append(names, t.host)
	}
	return names
}

// compare prints what differs, and returns the nodes that need something.
func (p *propagation) compare(ctx context.Context, hosts []string) (targets []target, code int) {
	for _, host := range hosts {
		t, agree, err := p.examine(ctx, host)
		if ctx.Err() != nil {
			return nil, propagateNot
		}
		if err != nil {
			code = p.complain("%v", err)
			continue
		}
		for _, d := range t.differ {
			printDifference(p.stdout, host, d)
		}
		p.printPlan(t)
		if len(agree) == 1 {
			p.say(host, agree[0]+" agrees")
		} else if len(agree) > 1 {
			p.say(host, strings.Join(agree, ", ")+" agree")
		}
		if t.plan.Equal > 0 {
			p.say(host, equalServiceFiles(t.plan))
		}
		if slices.ContainsFunc(t.differ, remote.Difference.Mended) || len(t.plan.Changes) > 0 {
			targets = append(targets, t)
		}
	}
	return targets, code
}

func (p *propagation) examine(ctx context.Context, host string) (t target, agree []string, err error) {
	has, err := p.shell.Read(ctx, host, p.dir)
	if err != nil {
		return t, nil, err
	}
	t = target{host: host, has: p.services.Shared(has)}
	t.differ, agree = remote.Compare(p.here, t.has)
	t.plan, err = p.shell.Plan(ctx, host, p.services)
	return t, agree, err
}

func (p *propagation) printPlan(t target) {
	for _, item := range t.plan.Changes {
		if item.Removal {
			item.Text += "; it would be removed"
		}
		p.say(t.host, item.Path+"  "+item.Text)
	}
	for _, item := range t.plan.Skipped {
		p.skipped = true
		p.remark(t.host, item.Path+"  "+item.Text+"; "+item.Remedy)
	}
	for _, item := range t.plan.Notes {
		p.say(t.host, item.Path+"  "+item.Text)
	}
}

// printDifference shows one changed line beside the old one, and more of them below the name.
func printDifference(w io.Writer, host string, d remote.Difference) {
	head := host + "  " + d.Name + "  "
	switch {
	case d.Missing:
		_, _ = fmt.Fprintln(w, head+"is missing on "+host)
	case d.Only && d.Mended():
		_, _ = fmt.Fprintln(w, head+"exists only on "+host+"; it would be removed")
	case d.Only:
		_, _ = fmt.Fprintln(w, head+"exists only on "+host+" and is not removed")
	case d.Exposed:
		_, _ = fmt.Fprintln(w, head+"has the same contents, but more users can read its secrets on "+host+" than on this node")
	case d.Name == config.AuthkeysName:
		_, _ = fmt.Fprintln(w, head+"has different keys (they are secret and not shown)")
	case len(d.Changes) == 2 && d.Changes[0].Text == d.Changes[1].Text && strings.Contains(d.Changes[0].Text, redact.Mark):
		_, _ = fmt.Fprintln(w, head+"has a different secret in the line "+wording.OneLine(d.Changes[0].Text))
	case len(d.Changes) == 2 && !d.Changes[0].Comes && d.Changes[1].Comes:
		_, _ = fmt.Fprintln(w, head+changeText(d.Changes[0])+"   "+changeText(d.Changes[1]))
	default:
		_, _ = fmt.Fprintln(w, strings.TrimSpace(head))
		for _, c := range d.Changes {
			_, _ = fmt.Fprintln(w, "    "+changeText(c))
		}
	}
}

func changeText(c remote.Change) string {
	text := wording.OneLine(c.Text)
	if c.Comes {
		return "+" + text
	}
	return "-" + text
}

// copy goes on with the next node when one does not take the files.
func (p *propagation) copy(ctx context.Context, targets []target) (code int) {
	cluster, services := false, false // which kinds of files were copied
	for i, t := range targets {
		rest := strings.Join(hostsOf(targets[i:]), " and ")
		if ctx.Err() != nil {
			return p.complain("interrupted; nothing was changed on %s", rest)
		}
		if name := p.changed(); name != "" {
			return p.complain("%s was changed on this node after the comparison, so nothing was changed on %s; run ha_propagate again", name, rest)
		}
		c, err := p.shell.CopyAll(ctx, t.host, p.dir, p.here, t.has, t.differ, t.plan)
		if err != nil {
			code = p.copyFailed(t.host, err)
			continue
		}
		p.report(t, c)
		if slices.ContainsFunc(t.differ, func(d remote.Difference) bool {
			return d.Mended() && strings.Contains(d.Name, "drbd") && !strings.Contains(d.Name, config.ResourceDirName)
		}) {
			p.say(t.host, `to apply DRBD's files, run "drbdadm adjust all" there and on this node`)
		}
		cluster, services = cluster || slices.ContainsFunc(t.differ, remote.Difference.Mended), services || len(t.plan.Changes) > 0
		if c.ReloadError != "" {
			code = p.complain("%s: the files were copied, but systemctl daemon-reload failed (%s); run it on that node", t.host, wording.OneLine(c.ReloadError))
		}
	}
	if cluster {
		_, _ = fmt.Fprintln(p.stdout, `To apply the cluster's files, run "systemctl reload heartbeat" (or "heartbeat -r") on each node.`)
	}
	if services {
		_, _ = fmt.Fprintln(p.stdout, "No service was reloaded: a service reads its new files at its next start or reload.")
	}
	return code
}

func (p *propagation) copyFailed(host string, err error) int {
	var refusal *remote.Refusal
	switch {
	case errors.As(err, &refusal):
		return p.complain("%s: nothing was changed: %v", host, err)
	case errors.Is(err, remote.ErrIncomplete):
		return p.complain("%v", err)
	case errors.Is(err, remote.ErrCut):
		return p.complain("%v; each file on that node is either the old or the new version, and \"ha_propagate -n %s\" shows which", err, host)
	}
	return p.complain("%v; nothing was changed on that node", err)
}

// changed is a file that is no longer what was compared, or "".
func (p *propagation) changed() string {
	now := p.services.Shared(remote.Here(p.dir))
	for _, f := range slices.Concat(p.here, now) {
		a, b := p.here.Find(f.Name), now.Find(f.Name)
		if a == nil || b == nil || !bytes.Equal(a.Data, b.Data) {
			return f.Name
		}
	}
	if p.services.Changed() {
		return "a file of the services"
	}
	return ""
}

func (p *propagation) report(t target, c remote.Copied) {
	for _, d := range t.differ {
		if !d.Mended() {
			continue
		}
		text := "copied"
		if d.Only {
			text = "removed"
		}
		if slices.Contains(c.Kept, d.Name) {
			text += "; the backup is " + d.Name + "." + c.Date
		}
		p.say(t.host, d.Name+" "+text)
	}
	for _, item := range t.plan.Changes {
		if item.Removal {
			p.say(t.host, item.Path+" removed")
		} else {
			p.say(t.host, item.Path+" copied")
		}
	}
	if c.Backup != "" {
		p.remark(t.host, "the files that were replaced or removed are in "+c.Backup+"; see RESTORING in ha_propagate(8)")
	}
	if c.Reloaded {
		p.say(t.host, "systemctl daemon-reload was run")
	}
	for _, n := range c.Notes {
		p.say(t.host, n)
	}
}

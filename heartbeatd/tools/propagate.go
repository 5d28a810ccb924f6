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

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/remote"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/wording"
)

var propagateOptions = getopt.Table{
	{Letter: 'n', Name: "compare", Help: "only show what differs"},
	{Letter: 'y', Name: "yes", Help: "do not ask"},
	{Letter: 'h', Name: "help", Help: "this text"},
}

var propagateUsageText = `usage: ha_propagate [-n] [-y] [HOST...]
Brings the configuration of this node to the others by ssh, as root: ha.cf, haresources, authkeys,
haext.cf, drbd.conf and drbd.d. It shows what differs and asks first. Without HOST: all nodes of ha.cf.

` + propagateOptions.Help(18) + `
Exit code: 0 all agree, or were copied; 1 something differs (-n), or was not copied; 2 wrong usage.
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
	stdout, stderr io.Writer
}

// target is a node and what it lacks.
type target struct {
	host   string
	has    remote.Set
	differ []remote.Difference
}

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
	say := func(format string, args ...any) { _, _ = fmt.Fprintf(stderr, "ha_propagate: "+format+"\n", args...) }
	person := isPerson(stdin)
	if !compare && !yes && !person {
		return p.Refuse("there is no terminal to ask on; write -y to copy without a question, or -n to compare only")
	}
	c, found := config.Load(sysenv.Files(dir), sysenv.Env(dir))
	hosts, err := otherNodes(c, p.Operands())
	if err != nil {
		return p.Refuse("%v", err)
	}
	if found.Refused() && !compare {
		i := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse })
		say("heartbeat would not start with the files here, so they stay here: %s", found[i].Sentence())
		return propagateNot
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM, unix.SIGHUP)
	defer stop()
	run := &propagation{dir: dir, shell: remote.Open(person), here: remote.Here(dir), stdout: stdout, stderr: stderr}
	defer run.shell.Close()
	if err := run.here.Closed("here"); err != nil {
		say("%v", err)
		return propagateNot
	}
	targets, code := run.compare(ctx, hosts)
	switch {
	case ctx.Err() != nil:
		say("interrupted; nothing was changed")
		return propagateNot
	case len(targets) == 0:
		return code
	case compare:
		return propagateNot
	case !yes && !confirm(ctx, stdin, stdout, "Copy to "+strings.Join(hostsOf(targets), " and ")+"?"):
		say("nothing was changed")
		return propagateNot
	}
	return max(code, run.copy(ctx, targets))
}

// otherNodes are the machines that a command is for: those that are named, or all other nodes of ha.cf.
func otherNodes(c *config.Config, named []string) ([]string, error) {
	for _, h := range named {
		if err := remote.CheckHost(h); err != nil {
			return nil, err
		}
		if c.HA != nil && strings.EqualFold(h, c.HA.Node) {
			return nil, fmt.Errorf("%s is this machine; name another one", h)
		}
	}
	if len(named) > 0 {
		return named, nil
	}
	if c.HA == nil || len(c.HA.Nodes) == 0 {
		return nil, errors.New("ha.cf names no nodes; write the other machine's name behind the command")
	}
	others := slices.DeleteFunc(slices.Clone(c.HA.Nodes), func(n string) bool { return n == c.HA.Node })
	if len(others) == 0 {
		return nil, errors.New("ha.cf has no other node than this one; add its node line first")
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
		has, err := p.shell.Read(ctx, host, p.dir)
		if ctx.Err() != nil {
			return nil, propagateNot
		}
		if err != nil {
			_, _ = fmt.Fprintf(p.stderr, "ha_propagate: %v\n", err)
			code = propagateNot
			continue
		}
		differ, agree := remote.Compare(p.here, has)
		for _, d := range differ {
			printDifference(p.stdout, host, d)
		}
		if len(agree) > 0 {
			verb := "agree"
			if len(agree) == 1 {
				verb = "agrees"
			}
			_, _ = fmt.Fprintf(p.stdout, "%s  %s %s\n", host, strings.Join(agree, ", "), verb)
		}
		if slices.ContainsFunc(differ, remote.Difference.Mended) {
			targets = append(targets, target{host, has, differ})
		}
	}
	return targets, code
}

// printDifference shows one changed line beside the old one, and more of them below the name.
func printDifference(w io.Writer, host string, d remote.Difference) {
	head := host + "  " + d.Name + "  "
	switch {
	case d.Missing:
		_, _ = fmt.Fprintln(w, head+"is not there yet")
	case d.Only && d.Mended():
		_, _ = fmt.Fprintln(w, head+"is there and not here: it would be put aside")
	case d.Only:
		_, _ = fmt.Fprintln(w, head+"is there and not here: it stays")
	case d.Exposed:
		_, _ = fmt.Fprintln(w, head+"has the same contents, but more users can read its secrets there than here")
	case d.Name == config.AuthkeysName:
		_, _ = fmt.Fprintln(w, head+"has other keys (they are secret, and not shown)")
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
	done := 0
	for i, t := range targets {
		if ctx.Err() != nil {
			_, _ = fmt.Fprintf(p.stderr, "ha_propagate: interrupted; nothing was changed on %s\n", strings.Join(hostsOf(targets[i:]), " and "))
			return propagateNot
		}
		if name := p.changed(); name != "" {
			_, _ = fmt.Fprintf(p.stderr, "ha_propagate: %s was changed here meanwhile; nothing was changed on %s; look at the differences again\n", name, strings.Join(hostsOf(targets[i:]), " and "))
			return propagateNot
		}
		c, err := p.shell.Copy(ctx, t.host, p.dir, p.here, t.has, t.differ)
		var no *remote.Refusal
		switch {
		case err == nil:
			done++
			p.report(t, c)
			continue
		case errors.As(err, &no):
			_, _ = fmt.Fprintf(p.stderr, "ha_propagate: %s: nothing was changed: %v\n", t.host, err)
		case errors.Is(err, remote.ErrCut):
			_, _ = fmt.Fprintf(p.stderr, "ha_propagate: %v; each file there is the old one or the new one, none is half written; \"ha_propagate -n %s\" shows which\n", err, t.host)
		default:
			_, _ = fmt.Fprintf(p.stderr, "ha_propagate: %v; nothing was changed there\n", err)
		}
		code = propagateNot
	}
	if done > 0 {
		_, _ = fmt.Fprintln(p.stdout, "to use them: /etc/init.d/heartbeat reload, on each node")
	}
	return code
}

// changed is a file that is no longer what was compared, or "".
func (p *propagation) changed() string {
	now := remote.Here(p.dir)
	for _, f := range slices.Concat(p.here, now) {
		a, b := p.here.Find(f.Name), now.Find(f.Name)
		if a == nil || b == nil || !bytes.Equal(a.Data, b.Data) {
			return f.Name
		}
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
			text = "put aside"
		}
		if slices.Contains(c.Kept, d.Name) {
			text += "; the old one is " + d.Name + "." + c.Date
		}
		_, _ = fmt.Fprintf(p.stdout, "%s  %s %s\n", t.host, d.Name, text)
	}
	for _, n := range c.Notes {
		_, _ = fmt.Fprintf(p.stdout, "%s  %s\n", t.host, n)
	}
}

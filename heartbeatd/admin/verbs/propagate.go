package verbs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/wording"
)

// Propagation is one call of ha_propagate. It needs no daemon on the peers, which may run Heartbeat 3.0.6.
type Propagation struct {
	*run.Session // It has contacted no host.
	Conf         *config.Config
	Found        config.Findings // These are the errors of Conf.
	Reload       plan.Preview    // This is what the local daemon would do with Conf.
	Hosts        []string        // Each is [USER@]HOST.
	Force        bool            // It skips the tests of the services.
	Confirm      func(question string) bool
	Err          io.Writer

	failed bool
}

// Main returns the exit code.
func (p Propagation) Main(ctx context.Context) int {
	defer p.Unlock()
	if err := p.propagate(ctx); err != nil {
		p.complain("%v", err)
	}
	if p.failed {
		return int(exitFailed)
	}
	return 0
}

func (p *Propagation) complain(format string, args ...any) {
	_, _ = fmt.Fprintf(p.Err, "ha_propagate: "+format+"\n", args...)
	p.failed = true
}

// say prints a line about one node.
func (p *Propagation) say(peer, text string) { p.Printf("%s  %s", peer, text) }

func (p *Propagation) propagate(ctx context.Context) error {
	switch i := slices.IndexFunc(p.Found, func(f config.Finding) bool { return f.Refuse }); {
	case i >= 0 && !p.Preview:
		return fmt.Errorf("nothing was copied, because heartbeat would not start with this node's files: %s", p.Found[i].Sentence())
	case p.Reload.Refusal != "" && !p.Preview:
		return fmt.Errorf("nothing was copied, because heartbeat would refuse to reload these files: %s", p.Reload.Refusal)
	case p.Reload.Refusal != "":
		p.Printf("A reload of this node would be refused: %s", p.Reload.Refusal)
	case len(p.Reload.Steps) > 0:
		p.Printf("A reload of this node will %s.", strings.Join(p.Reload.Steps, ", "))
	}
	source, err := change.ReadSource(ctx, p.Session, p.Conf)
	if err != nil {
		return err
	}
	copies, peers := p.compare(ctx, source)
	switch {
	case ctx.Err() != nil:
		return errors.New("interrupted; nothing was changed")
	case len(copies) == 0:
		return nil
	case p.Preview:
		p.failed = true
		return nil
	}
	inUse := p.Dir == config.HADir // The verbs work on no other directory.
	if inUse {
		if err := p.Lock(ctx); err != nil {
			return err
		}
	}
	for _, c := range copies {
		if p.Force {
			break
		}
		if err := c.TestServices(ctx, p.Session, p.Local); err != nil {
			return fmt.Errorf("nothing was copied, because %w", err)
		}
	}
	if !p.Yes && !p.Confirm("Make these changes on "+strings.Join(peers, " and ")+"?") {
		return errors.New("nothing was changed")
	}
	err = p.copy(ctx, source, copies, peers)
	if inUse && err == nil && !p.failed && len(p.Reached()) >= len(p.Conf.HA.Nodes) {
		change.Remember(ctx, p.Session, p.Conf, source.Scan)
	}
	return err
}

// compare prints what differs, and returns the nodes that need something.
func (p *Propagation) compare(ctx context.Context, source *change.Source) (copies []*change.Copy, peers []string) {
	for _, peer := range p.Hosts {
		var c *change.Copy
		err := p.Reach(ctx, peer, peer)
		if err == nil {
			c, err = source.Compare(ctx, peer)
		}
		if ctx.Err() != nil {
			return nil, nil
		}
		if err != nil {
			p.complain("%v", err)
			continue
		}
		p.Nodes = append(p.Nodes, peer)
		p.show(c)
		if c.Needed() {
			copies, peers = append(copies, c), append(peers, peer)
		}
	}
	return copies, peers
}

func (p *Propagation) show(c *change.Copy) {
	for _, d := range c.Differ {
		printDifference(p.Out, c.Peer, d)
	}
	for _, item := range c.Services.Changes {
		if item.Removal {
			item.Text += "; it would be removed"
		}
		p.say(c.Peer, item.Path+"  "+item.Text)
	}
	for _, item := range c.Services.Skipped {
		p.failed = true
		p.say(c.Peer, item.Path+"  "+item.Text+"; "+item.Remedy)
	}
	for _, item := range c.Services.Notes {
		p.say(c.Peer, item.Path+"  "+item.Text)
	}
	if len(c.Agree) == 1 {
		p.say(c.Peer, c.Agree[0]+" agrees")
	} else if len(c.Agree) > 1 {
		p.say(c.Peer, strings.Join(c.Agree, ", ")+" agree")
	}
	if c.Services.Equal > 0 {
		p.say(c.Peer, EqualServiceFiles(c.Services.Equal))
	}
}

// EqualServiceFiles is a sentence of ha_propagate and hb_check.
func EqualServiceFiles(count int) string {
	return wording.Count(count, "file of the services is", "files of the services are") + " the same"
}

// printDifference shows one changed line beside the old one, and more of them below the name.
func printDifference(w io.Writer, peer string, d host.Difference) {
	head := peer + "  " + d.Name + "  "
	switch {
	case d.Missing:
		_, _ = fmt.Fprintln(w, head+"is missing on "+peer)
	case d.Only && d.Mended():
		_, _ = fmt.Fprintln(w, head+"exists only on "+peer+"; it would be removed")
	case d.Only:
		_, _ = fmt.Fprintln(w, head+"exists only on "+peer+" and is not removed")
	case d.Exposed:
		_, _ = fmt.Fprintln(w, head+"has the same contents, but more users can read its secrets on "+peer+" than on this node")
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

func changeText(c host.Line) string {
	text := wording.OneLine(c.Text)
	if c.Comes {
		return "+" + text
	}
	return "-" + text
}

// copy goes on with the next node when one does not take the files, but not when a service refuses them.
func (p *Propagation) copy(ctx context.Context, source *change.Source, copies []*change.Copy, peers []string) error {
	const again = "run ha_propagate again"
	cluster, services := false, false // These kinds of files were copied.
	for i, c := range copies {
		rest := strings.Join(peers[i:], " and ")
		switch name, err := source.Changed(ctx); {
		case ctx.Err() != nil:
			return fmt.Errorf("interrupted; nothing was changed on %s", rest)
		case err != nil:
			return err
		case name != "":
			return fmt.Errorf("%s was changed on this node after the comparison, so nothing was changed on %s; %s", name, rest, again)
		}
		c.Again = again
		var copied host.Copied
		var err error
		test := func() error { return nil }
		if !p.Force {
			test, err = c.PreparePeerTest(ctx, p.Session)
		}
		if err == nil {
			copied, err = p.On(c.Peer).CopyConfig(ctx, c.Copy)
		}
		if err != nil {
			p.copyFailed(c.Peer, err)
			continue
		}
		p.report(c, copied)
		cluster = cluster || slices.ContainsFunc(c.Differ, host.Difference.Mended)
		if err = test(); err != nil {
			p.complain("%v. Correct the files on this node and %s", err, again)
			if cluster {
				p.complain("the cluster's files were copied; reload them only after that")
			}
			return nil
		}
		services = services || len(c.Services.Changes) > 0
	}
	if cluster {
		p.Printf(`To apply the cluster's files, run "systemctl reload heartbeat" (or "heartbeat -r") on each node.`)
	}
	if services {
		p.Printf("No service was reloaded: a service reads its new files at its next start or reload.")
	}
	return nil
}

func (p *Propagation) copyFailed(peer string, err error) {
	var refusal *host.Refusal
	switch {
	case errors.As(err, &refusal):
		p.complain("%s: nothing was changed: %v", peer, err)
	case errors.Is(err, host.ErrIncomplete):
		p.complain("%v", err)
	case errors.Is(err, host.ErrCut):
		p.complain("%v; each file on that node is either the old or the new version, and \"ha_propagate -n %s\" shows which", err, peer)
	default:
		p.complain("%v; nothing was changed on that node", err)
	}
}

func (p *Propagation) report(c *change.Copy, copied host.Copied) {
	for _, d := range c.Differ {
		if !d.Mended() {
			continue
		}
		text := "copied"
		if d.Only {
			text = "removed"
		}
		if slices.Contains(copied.Kept, d.Name) {
			text += "; the backup is " + d.Name + "." + copied.Date
		}
		p.say(c.Peer, d.Name+" "+text)
	}
	for _, item := range c.Services.Changes {
		if item.Removal {
			p.say(c.Peer, item.Path+" removed")
		} else {
			p.say(c.Peer, item.Path+" copied")
		}
	}
	if copied.Backup != "" {
		p.say(c.Peer, change.BackupRemark(copied))
	}
	if copied.Reloaded {
		p.say(c.Peer, "systemctl daemon-reload was run")
	}
	for _, note := range copied.Notes {
		p.say(c.Peer, note)
	}
	if slices.ContainsFunc(c.Differ, func(d host.Difference) bool { return d.Mended() && files.IsDRBD(d.Name) }) {
		p.say(c.Peer, `to apply DRBD's files, run "drbdadm adjust all" there and on this node`)
	}
	if copied.ReloadError != "" {
		p.complain("%s: the files were copied, but systemctl daemon-reload failed (%s); run it on that node", c.Peer, wording.OneLine(copied.ReloadError))
	}
}

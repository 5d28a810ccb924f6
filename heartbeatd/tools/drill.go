package tools

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/ctl"
	"example.org/classicha.git/heartbeatd/fence"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/internal/getopt"
)

var drillOptions = getopt.Table{
	{Name: "url", Value: "URL", Help: "ask the service for this page ten times a second"},
	{Name: "tcp", Value: "[HOST:]PORT", Help: "connect to it ten times a second [HOST: the group's address]"},
	{Name: "wait", Value: "TIME", Help: "how long it may need to answer after the move [1m]"},
	{Name: "back", Help: "give it back afterwards"},
	{Letter: 'y', Name: "yes", Help: "do it"},
	{Letter: 'h', Name: "help", Help: "this text"},
	{Name: "socket", Value: "PATH", Help: "control socket [" + config.ControlSocket + "]"},
}

var drillUsageText = `usage: hb_drill [--url=URL | --tcp=[HOST:]PORT] [--wait=TIME] [--back] [-y] [GROUP]
Rehearses a take-over: this node takes a group over from the other one, and says how long it was away.
Without -y it only says whether that would go well. GROUP is a group's name in haext.cf, or its first resource.

` + drillOptions.Help(24) + `
Exit code: 0 well; 1 not tried, for what is printed; 2 wrong usage; 3 the service did not come back in time, and
was sent home.
`

// Exit codes of hb_drill.
const (
	drillWell   = 0
	drillNot    = 1
	drillFailed = 3
)

// drillPatience is how long a move may take.
const drillPatience = 10 * time.Minute

// drill is one rehearsal.
type drill struct {
	ctx            context.Context
	socket         string
	group, node    string // its key; this node
	class          string // that moves with it
	ask            func(ctx context.Context) error
	port           string // of --tcp without a host, until the group is known
	wait           time.Duration
	stdout, stderr io.Writer
}

// HbDrill is hb_drill. args is without the program's name. It returns the exit code.
func HbDrill(args []string, stdout, stderr io.Writer) int {
	d := &drill{socket: config.ControlSocket, wait: time.Minute, stdout: stdout, stderr: stderr}
	yes, back := false, false
	p := drillOptions.Command("hb_drill", drillUsageText, args, stdout, stderr)
	for o := range p.Options {
		switch {
		case o.Short == 'y':
			yes = true
		case o.Long == "back":
			back = true
		case o.Long == "socket":
			d.socket = o.Arg
		case o.Long == "wait":
			if d.wait, _ = time.ParseDuration(o.Arg); d.wait <= 0 {
				return p.Refuse("--wait: %q is no time; write 30s or 5m", o.Arg)
			}
		case d.ask != nil || d.port != "":
			return p.Refuse("--%s: there is another question already; write one", o.Long)
		case o.Long == "tcp" && isPort(o.Arg):
			d.port = o.Arg
		default:
			var err error
			if d.ask, err = asker(o.Long, o.Arg); err != nil {
				return p.Refuse("--%s: %v", o.Long, err)
			}
		}
	}
	if p.Done {
		return p.Exit
	}
	if words := p.Operands(); len(words) > 1 {
		return p.Refuse("unexpected argument %q; one group is moved at a time", words[1])
	} else if len(words) == 1 {
		d.group = words[0]
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM, unix.SIGHUP)
	defer stop()
	d.ctx = ctx
	v, err := ctl.View(ctx, d.socket)
	if err != nil {
		_, _ = fmt.Fprintf(stderr, "hb_drill: %s\n", hbmonSentence(hbmonOptions{socket: d.socket}, err))
		return drillNot
	}
	if !d.prepare(v) {
		return drillNot
	}
	if !yes {
		_, _ = fmt.Fprintln(stdout, "It would go well, as far as can be seen; hb_drill -y does it.")
		return drillWell
	}
	return d.run(back)
}

// prepare prints what would move, and what is in the way.
func (d *drill) prepare(v cluster.View) bool {
	d.node = v.Node
	no := func(format string, args ...any) bool {
		_, _ = fmt.Fprintf(d.stdout, "FAIL  "+format+"\n", args...)
		return false
	}
	d.group = publicName(d.group)
	i := slices.IndexFunc(v.Groups, func(g cluster.GroupView) bool {
		return g.Key == d.group || g.Label() == d.group || g.Home+"/"+g.Key == d.group
	})
	var keys []string
	for _, g := range v.Groups {
		keys = append(keys, g.Label())
	}
	switch {
	case d.group == "" && len(v.Groups) == 1:
		i = 0
	case i < 0 && d.group == "":
		return no("which group? There are %s", strings.Join(keys, ", "))
	case i < 0:
		return no("%q is no group; there are %s", d.group, strings.Join(keys, ", "))
	}
	g := v.Groups[i]
	d.group = g.Label()
	switch {
	case g.Owner == v.Node:
		return no("%s runs on this machine; type it on the other one, which then takes it over", g.Label())
	case g.State != "running":
		return no("%s does not run: it is %s", g.Label(), g.State)
	}
	if d.port != "" {
		addr, ok := addressOf(g)
		if !ok {
			return no("--tcp=%s: %s has no address; write --tcp=HOST:%[1]s", d.port, g.Label())
		}
		d.ask = connects(net.JoinHostPort(addr.String(), d.port))
	}
	d.class = "foreign"
	if g.Home == v.Node {
		d.class = "local"
	}
	well := true
	for _, why := range inTheWay(v, g) {
		well = no("%s", why)
	}
	if d.ask != nil {
		ctx, cancel := context.WithTimeout(d.ctx, 2*time.Second)
		if err := d.ask(ctx); err != nil {
			well = no("the service does not answer before anything is done: %v", err)
		}
		cancel()
	}
	var along []string
	for _, o := range v.Groups {
		if o.Owner == g.Owner && (o.Home == v.Node) == (g.Home == v.Node) {
			along = append(along, strings.Join(o.Resources, " "))
		}
	}
	_, _ = fmt.Fprintf(d.stdout, "%s -> %s: %s\n", g.Owner, v.Node, strings.Join(along, "; "))
	return well
}

// inTheWay is what would make a take-over fail, or a failure of it expensive.
func inTheWay(v cluster.View, g cluster.GroupView) (why []string) {
	add := func(format string, args ...any) { why = append(why, fmt.Sprintf(format, args...)) }
	others := 0
	for _, n := range v.Nodes {
		if n.Type != "normal" {
			continue
		}
		if n.Maintenance != nil {
			add("%s is in maintenance", n.Name)
		}
		if n.Name == v.Node {
			continue
		}
		if others++; n.Status != "active" {
			add("%s is %s", n.Name, n.Status)
		}
		for _, l := range n.Links {
			if l.Status != "up" || l.Faulty {
				add("link %s to %s is not well (hb_link)", l.Name, n.Name)
			}
		}
	}
	if others != 1 {
		add("there are %d other nodes, and hb_drill moves services between two", others)
	}
	if !v.Stable {
		add("the nodes are starting or moving something now")
	}
	for _, m := range v.Mirrors {
		if m.Group == g.Key && !m.Whole() {
			add("%s", v.GroupNames().Text(m.String()))
		}
	}
	for _, f := range v.Drift {
		add("%s is not the same on %s (ha_propagate -n)", f.File, f.Node)
	}
	for _, f := range v.FenceDevices {
		if f.State != cluster.FenceProven && !(fence.Device{Type: f.Type}).Person() {
			add("STONITH device %s %s (hb_check --fence)", f.Name(), f.Text(v.Now))
		}
	}
	if q := v.Quorum; q != nil && !q.Have {
		add("this node may not act alone (no_quorum)")
	}
	return why
}

// run moves the group here, and back if that is wanted.
func (d *drill) run(back bool) int {
	away, err := d.move(true)
	if err != nil {
		return d.home(err)
	}
	text := "away " + away
	if back {
		if away, err = d.move(false); err != nil {
			_, _ = fmt.Fprintf(d.stderr, "hb_drill: on the way back: %v\n", err)
			return drillFailed
		}
		text += ", back " + away
	}
	_, _ = fmt.Fprintln(d.stdout, text)
	return drillWell
}

// home sends the group back after a failure.
func (d *drill) home(why error) int {
	_, _ = fmt.Fprintf(d.stderr, "hb_drill: %v\n", why)
	if d.ctx.Err() != nil {
		return drillFailed
	}
	d.ask = nil
	if _, err := d.move(false); err != nil {
		_, _ = fmt.Fprintf(d.stderr, "hb_drill: and it does not go home: %v; look at hb_mon\n", err)
	} else {
		_, _ = fmt.Fprintln(d.stderr, "hb_drill: it was sent home")
	}
	return drillFailed
}

// move has the group change places, and measures how long it was away.
func (d *drill) move(here bool) (away string, err error) {
	m := message.New("t", "hb_takeover", "rsc_hold", d.class)
	if !here {
		m = message.New("t", "ask_resources", "rsc_hold", d.class, "info", "me")
	}
	var p *prober
	if d.ask != nil {
		p = newProber(d.ctx, d.ask)
		defer p.stop()
	}
	if err := clusterMessage(m); err != nil {
		return "", err
	}
	began := time.Now()
	for {
		if err := d.pause(); err != nil {
			return "", err
		}
		v, err := ctl.View(d.ctx, d.socket)
		i := slices.IndexFunc(v.Groups, func(g cluster.GroupView) bool { return g.Label() == d.group })
		switch {
		case err != nil || i < 0: // the daemon is busy
		case v.Groups[i].State == "running" && (v.Groups[i].Owner == d.node) == here && v.Stable:
			if p == nil {
				return "for " + seconds(time.Since(began)) + " at most", nil
			}
			return p.result(d.ctx, d.wait)
		case v.Groups[i].State == "failed":
			return "", fmt.Errorf("%s does not start: %s", d.group, v.Groups[i].Reason)
		}
		if time.Since(began) > drillPatience {
			return "", fmt.Errorf("%s has not moved in %s", d.group, drillPatience)
		}
	}
}

func (d *drill) pause() error {
	select {
	case <-d.ctx.Done():
		return errors.New("interrupted while the group moves; heartbeat goes on with it, see hb_mon")
	case <-time.After(100 * time.Millisecond):
		return nil
	}
}

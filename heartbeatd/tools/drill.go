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

	"example.org/classicha.git/heartbeatd/admin/outage"
	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/announce"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/proof"
	standbydrill "example.org/classicha.git/heartbeatd/tools/drill"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/filetext/typed"
	"example.org/classicha.git/internal/getopt"
)

var drillOptions = getopt.Table{
	{Name: "url", Value: "URL", Help: "measure the outage by fetching URL ten times a second"},
	{Name: "tcp", Value: "[HOST:]PORT", Help: "measure the outage by connecting ten times a second [HOST: the group's virtual IP]"},
	{Name: "wait", Value: "TIME", Help: "how long to wait for the service after the switchover [1m]"},
	{Name: "back", Help: "switch the group back afterwards"},
	{Letter: 'y', Name: "yes", Help: "perform the switchover"},
	{Name: "standby", Help: "start the group in a sandbox on this node, and leave the service alone"},
	{Name: "forget", Help: "with --standby: only delete the last result and its warning"},
	{Name: "quick", Help: "with --standby: do not check the whole file system"},
	{Name: "confirm", Help: "with --standby: repeat a failed drill before it counts"},
	{Name: "before", Value: "COMMAND", Help: "with --standby: first run COMMAND in the sandbox, and do not store the result"},
	{Name: "scratch", Value: "SIZE", Help: "with --before: how much may be written to the copy of a mirror [4G]"},
	{Name: "json", Help: "with --standby: print the last line as JSON"},
	{Letter: 'h', Name: "help", Help: "show this help"},
	{Name: "socket", Value: "PATH", Help: "control socket [" + config.ControlSocket + "]"},
}

var drillUsageText = `usage: hb drill [--url=URL | --tcp=[HOST:]PORT] [--wait=TIME] [--back] [-y] [GROUP]
       hb drill --standby [--quick] [--confirm] [--json] [--forget] [GROUP]
       hb drill --standby --before=COMMAND [--scratch=SIZE] [--quick] [--json] [GROUP]
Tests a switchover. Run it on the standby: this node takes a group over from the peer and reports the outage.
Without -y, hb drill only checks that the cluster is ready. GROUP is a group's name, or a resource or virtual IP that only it has.
With --standby, nothing moves: this node starts and checks an isolated copy of the group on a snapshot of its data.
To test the fence devices or the watchdog, see "hb help drill".

` + drillOptions.Help(24) + `
Exit code: 0 passed; 1 not attempted, for the reasons printed; 2 usage error; 3 the service did not answer in time,
and the group was switched back. With --standby: 1 not run or aborted; 3 failed; 4 incomplete.
`

// Exit codes of hb_drill.
const (
	drillWell   = 0
	drillNot    = 1
	drillFailed = 3

	drillIncomplete = 4
)

// drillPatience is how long a move may take.
const drillPatience = 10 * time.Minute

// drill is one rehearsal.
type drill struct {
	ctx            context.Context
	socket         string
	group, node    string // its key; this node
	class          string // that moves with it
	alone          string // NODE/KEY if the group moves on its own
	ask            func(ctx context.Context) error
	port           string // of --tcp without a host, until the group is known
	wait           time.Duration
	before         standbydrill.Rehearsal
	stdout, stderr io.Writer

	moving cluster.GroupView // This is the group as it was before the switchover. Its label may not be unique.
}

// HbDrillAt is hb_drill for the daemon that uses these directories. args is without the program's name. It returns the exit code.
func HbDrillAt(args []string, places CheckPlaces, stdout, stderr io.Writer) int {
	d := &drill{socket: places.Run + "/ctl", wait: time.Minute, stdout: stdout, stderr: stderr}
	var yes, back, standby bool
	var standbyOptions []string
	switchoverOption := ""
	p := drillOptions.Command("hb drill", drillUsageText, args, stdout, stderr)
	for o := range p.Options {
		if slices.Contains([]string{"url", "tcp", "wait", "back"}, o.Long) {
			switchoverOption = o.Long
		}
		switch {
		case o.Long == "standby":
			standby = true
		case slices.Contains([]string{"forget", "quick", "confirm", "json"}, o.Long):
			standbyOptions = append(standbyOptions, o.Long)
		case (o.Long == "before" || o.Long == "scratch") && (strings.TrimSpace(o.Arg) == "" || slices.Contains(standbyOptions, o.Long)):
			return p.Refuse("--%s needs exactly one value; join several commands with &&", o.Long)
		case o.Long == "before":
			d.before.Command, standbyOptions = o.Arg, append(standbyOptions, o.Long)
		case o.Long == "scratch":
			d.before.Scratch, standbyOptions = o.Arg, append(standbyOptions, o.Long)
		case o.Short == 'y':
			yes = true
		case o.Long == "back":
			back = true
		case o.Long == "socket":
			d.socket = o.Arg
		case o.Long == "wait":
			if d.wait, _ = typed.Time(o.Arg); d.wait <= 0 {
				return p.Refuse("--wait: %q is not a valid duration; use a value such as 30s or 5m", o.Arg)
			}
		case d.ask != nil || d.port != "":
			return p.Refuse("--%s: only one --url or --tcp option is allowed", o.Long)
		case o.Long == "tcp" && outage.IsPort(o.Arg):
			d.port = o.Arg
		default:
			var err error
			if d.ask, err = outage.Asker(o.Long, o.Arg); err != nil {
				return p.Refuse("--%s: %v", o.Long, err)
			}
		}
	}
	if p.Done {
		return p.Exit
	}
	if standby && switchoverOption != "" {
		return p.Refuse("--%s is for a switchover; --standby uses the monitor and drill lines of haext.cf", switchoverOption)
	}
	if len(standbyOptions) > 0 && !standby {
		return p.Refuse("--%s needs --standby", standbyOptions[0])
	}
	if d.before.Command != "" && (slices.Contains(standbyOptions, "forget") || slices.Contains(standbyOptions, "confirm")) {
		return p.Refuse("--before stores no result, so it cannot be combined with --forget or --confirm")
	}
	if d.before.Command == "" && d.before.Scratch != "" {
		return p.Refuse("--scratch needs --before")
	}
	if words := p.Operands(); len(words) > 1 {
		return p.Refuse("unexpected argument %q; name only one group", words[1])
	} else if len(words) == 1 {
		d.group = words[0]
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM, unix.SIGHUP)
	defer stop()
	d.ctx = ctx
	v, err := ctl.View(ctx, d.socket)
	if err != nil {
		_, _ = fmt.Fprintf(stderr, "hb drill: %s\n", hbmonSentence(hbmonOptions{socket: d.socket}, err))
		return drillNot
	}
	if standby {
		return d.onStandby(v, places, standbyOptions)
	}
	if len(v.FenceDevices) > 0 && os.Geteuid() == 0 {
		v.FenceDevices = testFenceDevices(places, d.socket, v.FenceDevices)
	}
	if !d.prepare(v) {
		return drillNot
	}
	if !yes {
		_, _ = fmt.Fprintln(stdout, "The checks found nothing that would prevent a switchover. Run hb drill -y to perform it.")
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
	i, err := overview.FindGroup(v.Groups, d.group)
	switch {
	case d.group == "" && len(v.Groups) == 1:
		i = 0
	case d.group == "":
		return no("name the group to switch over; the groups are %s", groupLabels(&v))
	case err != nil:
		return no("%v", err)
	}
	g := v.Groups[i]
	d.group, d.moving = g.Label(), g
	switch {
	case g.Owner == v.Node:
		return no("%s already runs on this node; run hb drill on the standby, which then takes the group over", g.Label())
	case g.State != "running":
		return no("%s is not running: its state is %s", g.Label(), g.State)
	}
	if d.port != "" {
		addr, ok := outage.AddressOf(g, config.HADir)
		if !ok {
			return no("--tcp=%s: %s has no virtual IP; use --tcp=HOST:%[1]s", d.port, g.Label())
		}
		d.ask = outage.Connects(net.JoinHostPort(addr.String(), d.port))
	}
	d.class = "foreign"
	if g.Home == v.Node {
		d.class = "local"
	}
	if v.Failover == cluster.FailoverPerGroup {
		d.alone = g.Home + "/" + g.Key
	}
	well := true
	for _, why := range inTheWay(v, g) {
		well = no("%s", why)
	}
	if d.ask != nil {
		if err := d.ask(d.ctx); err != nil {
			well = no("the service does not answer even before the switchover: %v", err)
		}
	}
	var along []string
	for _, o := range v.Groups {
		sameClass := o.Owner == g.Owner && (o.Home == v.Node) == (g.Home == v.Node)
		if o.Key == g.Key && o.Home == g.Home || sameClass && d.alone == "" {
			text := strings.Join(o.Resources, " ")
			if len(text) > 120 {
				text = "group " + o.Label()
			}
			along = append(along, text)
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
				add("link %s to %s is down or FAULTY (see hb link)", l.Name, n.Name)
			}
		}
	}
	if others != 1 {
		add("this node has %d peers, but hb drill needs a cluster of two nodes", others)
	}
	if !v.Stable {
		add("a start, stop or switchover is in progress")
	}
	for _, m := range v.Mirrors {
		if m.Group == g.Key && !m.Whole() {
			m.Group = g.Label()
			add("%s", m.String())
		}
	}
	if text := proof.ObjectionTo(&v, g, v.Node).Reason; text != "" {
		add("%s", text)
	}
	for _, f := range v.Drift {
		add("%s is not the same on %s (hb apply -n)", f.File, f.Node)
	}
	for _, f := range v.FenceDevices {
		if f.State != cluster.FenceProven && !(fence.Device{Type: f.Type}).Person() {
			add("STONITH device %s %s (hb check --fence)", f.Name(), f.Text(v.Now))
		}
	}
	for _, t := range v.Troubles {
		if t.Kind == "fence_device_failed" && t.Node != v.Node {
			add("%s", t.Text)
		}
	}
	for _, text := range announceProblems(v, announce.KindFailed, announce.KindStale, announce.KindUnreadable) {
		add("%s", text)
	}
	if q := v.Quorum; q != nil && !q.Have {
		add("this node has no quorum (no_quorum)")
	}
	return why
}

// announceProblems returns the texts of the problems of these kinds, on any node.
func announceProblems(v cluster.View, kinds ...string) (texts []string) {
	for _, t := range v.Troubles {
		if slices.Contains(kinds, t.Kind) {
			texts = append(texts, t.Text)
		}
	}
	return texts
}

// run moves the group here, and back if that is wanted.
func (d *drill) run(back bool) int {
	away, err := d.move(true)
	if err != nil {
		return d.home(err)
	}
	text := "outage: " + away
	if back {
		if away, err = d.move(false); err != nil {
			_, _ = fmt.Fprintf(d.stderr, "hb drill: switching back failed: %v\n", err)
			return drillFailed
		}
		text += "; outage when switching back: " + away
	}
	_, _ = fmt.Fprintln(d.stdout, text)
	return drillWell
}

// home sends the group back after a failure.
func (d *drill) home(why error) int {
	_, _ = fmt.Fprintf(d.stderr, "hb drill: %v\n", why)
	if d.ctx.Err() != nil {
		return drillFailed
	}
	d.ask = nil
	if _, err := d.move(false); err != nil {
		_, _ = fmt.Fprintf(d.stderr, "hb drill: switching the group back failed too: %v; check hb mon\n", err)
	} else {
		_, _ = fmt.Fprintln(d.stderr, "hb drill: the group was switched back")
	}
	return drillFailed
}

// request asks the daemon for the switchover.
func (d *drill) request(here bool) error {
	switch {
	case d.alone != "":
		return requestMove(d.ctx, d.socket, d.alone, here)
	case here:
		return clusterMessage(message.New("t", "hb_takeover", "rsc_hold", d.class))
	}
	return clusterMessage(message.New("t", "ask_resources", "rsc_hold", d.class, "info", "me"))
}

// move has the group change places, and measures how long it was away.
func (d *drill) move(here bool) (away string, err error) {
	var p *outage.Prober
	if d.ask != nil {
		p = outage.NewProber(d.ctx, d.ask)
		defer p.Stop()
	}
	if err := d.request(here); err != nil {
		return "", err
	}
	began := time.Now()
	for {
		if err := d.pause(); err != nil {
			return "", err
		}
		v, err := ctl.View(d.ctx, d.socket)
		i := slices.IndexFunc(v.Groups, func(g cluster.GroupView) bool {
			return g.Home == d.moving.Home && slices.Equal(g.Resources, d.moving.Resources)
		})
		switch {
		case err != nil || i < 0: // the daemon is busy
		case len(announceProblems(v, announce.KindPending)) > 0: // The outage lasts until the traffic has followed.
		case p == nil && len(announceProblems(v, announce.KindFailed)) > 0:
			return "", errors.New(announceProblems(v, announce.KindFailed)[0])
		case v.Groups[i].State == "running" && (v.Groups[i].Owner == d.node) == here && v.Stable:
			if p == nil {
				return "at most " + seconds(time.Since(began)), nil
			}
			return p.Result(d.ctx, d.wait, "switchover")
		case v.Groups[i].State == "failed":
			return "", fmt.Errorf("%s does not start: %s", d.group, v.Groups[i].Reason)
		}
		if time.Since(began) > drillPatience {
			return "", fmt.Errorf("the switchover of %s has not finished after %s", d.group, drillPatience)
		}
	}
}

func (d *drill) pause() error {
	select {
	case <-d.ctx.Done():
		return errors.New("interrupted during the switchover; heartbeat will complete it, see hb mon")
	case <-time.After(100 * time.Millisecond):
		return nil
	}
}

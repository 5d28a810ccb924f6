package hbmonview

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/internal/screen"
)

// ClassicOptions say how Classic writes.
type ClassicOptions struct {
	Colour bool // of the summary
	Zone   *time.Location
	// Agent names the kind of a resource's script: lsb:apache2. It must have no blanks.
	Agent func(word string) string
}

// Classic is the summary, and then the text of crm_mon -1 (Pacemaker 1.1.8) with its tabs, which
// check_crm and its many copies read. Some of them search the whole text for "offline", "stopped",
// "standby", "fail-count", "unmanaged" or "failed", in any case: a healthy cluster prints none of them.
func Classic(v cluster.View, o ClassicOptions) string {
	if o.Zone == nil {
		o.Zone = time.UTC
	}
	sev, text := Summary(v)
	head := screen.Text(sev.String()+":", sev.style()).Add(" "+text, screen.Plain)
	c := classic{v: v, o: o}
	c.b.WriteString(head.Encode(0, o.Colour) + "\n")
	c.header()
	c.nodes()
	c.groups()
	c.ours()
	c.migration()
	c.failures()
	return c.b.String()
}

type classic struct {
	v cluster.View
	o ClassicOptions
	b strings.Builder
}

// line writes foreign text as it may be shown; the format may have tabs.
func (c *classic) line(format string, a ...any) {
	for i := range a {
		if s, ok := a[i].(string); ok {
			a[i] = screen.Clean(s)
		}
	}
	fmt.Fprintf(&c.b, format+"\n", a...)
}

func (c *classic) header() {
	nodes, active, resources := 0, 0, 0
	for _, n := range c.v.Nodes {
		if n.Type != "ping" {
			nodes++
			if n.Status == "active" {
				active++
			}
		}
	}
	for _, g := range c.v.Groups {
		resources += len(resourcesOf(g))
	}
	quorum := "WITHOUT"
	if 2*active > nodes || nodes == 2 && active == 1 { // of two, one is all that can be left
		quorum = "with"
	}
	votes := nodes
	if q := c.v.Quorum; q != nil {
		votes = q.Expected
		if quorum = "WITHOUT"; q.Have {
			quorum = "with"
		}
	}
	c.line("Last updated: %s", c.v.Now.In(c.o.Zone).Format("Mon Jan _2 15:04:05 2006"))
	c.line("Stack: heartbeatd (each node decides)")
	// Its end is matched, and the word before the dash is taken for the node's name.
	c.line("Current DC: %s - partition %s quorum", c.v.Node, quorum)
	c.line("Version: %s", c.v.Program)
	c.line("%d Nodes configured, %d expected votes", nodes, votes)
	c.line("%d Resources configured.", resources)
}

func (c *classic) nodes() {
	var online, offline []string
	c.line("")
	for _, n := range c.v.Nodes {
		switch {
		case n.Type == "ping":
		case n.Status == "active" && n.Maintenance != nil && n.Holds == "none":
			c.line("Node %s: standby", n.Name)
		case n.Status == "active" && n.Maintenance != nil:
			c.line("Node %s: maintenance", n.Name)
		case n.Status == "active":
			online = append(online, n.Name)
		case n.Status == "dead":
			offline = append(offline, n.Name)
		default:
			c.line("Node %s: pending", n.Name)
		}
	}
	if len(online) > 0 {
		c.line("Online: [ %s ]", strings.Join(online, " "))
	}
	if len(offline) > 0 {
		c.line("OFFLINE: [ %s ]", strings.Join(offline, " "))
	}
}

func (c *classic) groups() {
	if len(c.v.Groups) > 0 {
		c.line("")
	}
	for _, g := range c.v.Groups {
		c.line(" Resource Group: %s", g.Label())
		for _, r := range resourcesOf(g) {
			c.line("     %s\t(%s):\t%s", r, c.agent(r), c.state(g, r))
		}
	}
}

func resourcesOf(g cluster.GroupView) []string {
	if len(g.Resources) == 0 {
		return []string{g.Key}
	}
	return g.Resources
}

func (c *classic) agent(word string) string {
	if c.o.Agent == nil {
		return "resource.d"
	}
	return c.o.Agent(word)
}

// state is that of a resource. What moves is not "Stopped": nobody is to be woken by a command.
func (c *classic) state(g cluster.GroupView, resource string) string {
	switch {
	case health.StoppedOnPurpose(g):
		return "Stopped (disabled)"
	case g.Owner == "" || g.State == "stopped" || g.State == "failed", slices.Contains(g.Absent, resource):
		return "Stopped"
	case g.State == "starting":
		return "Starting " + g.Owner
	case g.State == "stopping":
		return "Stopping " + g.Owner
	case g.State == "stuck":
		return "Started " + g.Owner + " (unmanaged) FAILED"
	}
	for _, k := range c.v.Checks {
		if k.Group == g.Key && k.Resource == resource && k.Node == g.Owner && k.Failing() {
			return "Started " + g.Owner + " FAILED"
		}
	}
	return "Started " + g.Owner
}

// ours is what crm_mon does not have.
func (c *classic) ours() {
	c.line("")
	if l := mediaStates(c.v); len(l) > 0 {
		if c.v.Encryption != nil {
			l = append(l, "("+encryptionWord(c.v)+")")
		}
		c.line("Links:   %s", strings.Join(l, "  "))
	}
	for _, n := range c.v.Nodes {
		if m := n.Maintenance; m != nil {
			why := m.Reason
			if why != "" {
				why = ": " + why
			}
			c.line("Maintenance: %s since %s%s", n.Name, m.Since.In(c.o.Zone).Format("Mon Jan _2 15:04:05 2006"), why)
		}
	}
	for _, g := range c.v.Groups {
		if text := failback(g, c.v); text != "" {
			c.line("Failback: %s %s", g.Label(), text)
		}
		if b, ok := c.v.BackupOf(g); ok {
			c.line("Backup:  %s: %s", g.Label(), b.Describe(c.v.Now))
		}
		if _, text := lastDrill(c.v, g); text != "" {
			c.line("Drill:   %s %s", g.Label(), text)
		}
	}
	for _, a := range c.v.Announcements {
		c.line("Announce: %s (%s): %s", a.Subject, a.Method, announcementText(a, c.v))
	}
	c.fencing()
	if q := c.v.Quorum; q != nil && q.Witness != nil {
		c.line("Witness: %s", witness(q.Witness))
	}
	for i, m := range c.v.Mirrors {
		title := "Disks:"
		if i > 0 {
			title = ""
		}
		state := m.Problem
		if state == "" {
			state = m.Connection
			if m.Percent > 0 {
				state += fmt.Sprintf(" %.1f %%", m.Percent)
			}
			state += " " + m.Disk + "/" + m.PeerDisk
		}
		if m.Encrypted {
			state += ", encrypted"
		}
		c.line("%-8s %s %s", title, m.Name, state)
		if text := m.Scrub.Summary(c.v.Now); text != "" {
			c.line("%-8s %s %s", "", m.Name, text)
		}
	}
	for _, text := range decisions(c.v) {
		c.line("%s", text)
	}
}

// fencing names the devices in the order in which they are tried.
func (c *classic) fencing() {
	title := "Fencing:"
	for _, d := range c.v.FenceDevices {
		c.line("%-8s %s, %s", title, d.Name(), d.Text(c.v.Now))
		title = ""
	}
	switch {
	case title == "":
	case c.v.Fencing:
		c.line("Fencing: configured")
	default:
		c.line("Fencing: none")
	}
	for _, p := range health.Of(c.v).Problems {
		if p.Kind == health.KindFencePending {
			c.line("%-8s %s", "", p.Text)
		}
	}
}

func witness(w *cluster.WitnessView) string {
	if w.Status != "up" {
		return w.Host + " does not answer"
	}
	return fmt.Sprintf("%s, %d ms", w.Host, w.MS)
}

// mediaStates is each medium with its state, and with the nodes that are not heard on it if they are not all.
func mediaStates(v cluster.View) (out []string) {
	var names []string
	heard, missed, faulty := map[string]int{}, map[string][]string{}, map[string]bool{}
	for _, n := range v.Nodes {
		if n.Name == v.Node {
			continue
		}
		for _, l := range n.Links {
			if !slices.Contains(names, l.Name) {
				names = append(names, l.Name)
			}
			faulty[l.Name] = faulty[l.Name] || l.Faulty
			if l.Status == "up" && (n.Type != "ping" || n.Status != "dead") {
				heard[l.Name]++
			} else {
				missed[l.Name] = append(missed[l.Name], n.Name)
			}
		}
	}
	for _, name := range names {
		label := ""
		if faulty[name] {
			label = " (FAULTY)"
		}
		switch {
		case len(missed[name]) == 0:
			name += " up"
		case heard[name] == 0:
			name += " dead"
		default:
			name += " dead to " + strings.Join(missed[name], ", ")
		}
		out = append(out, name+label)
	}
	return out
}

// migration lists the failures that are remembered.
func (c *classic) migration() {
	var nodes []string
	for _, k := range c.v.Checks {
		if k.FailCount > 0 && !slices.Contains(nodes, k.Node) {
			nodes = append(nodes, k.Node)
		}
	}
	if len(nodes) > 0 {
		c.line("\nMigration summary:")
	}
	for _, n := range nodes {
		c.line("* Node %s:", n)
		for _, k := range c.v.Checks {
			if k.Node != n || k.FailCount == 0 {
				continue
			}
			last := ""
			if !k.Failed.IsZero() {
				last = " last-failure='" + k.Failed.In(c.o.Zone).Format("Mon Jan _2 15:04:05 2006") + "'"
			}
			c.line("   %s: migration-threshold=%d fail-count=%d%s", k.Resource, k.Restarts+1, k.FailCount, last)
		}
	}
}

// failures come last: scripts take all that follows the title.
func (c *classic) failures() {
	title := "\nFailed actions:\n"
	add := func(what, node string, rc int, meaning, reason string) {
		if reason != "" {
			meaning += `: "` + reason + `"`
		}
		c.line(title+"    %s (node=%s, rc=%d, status=complete): %s", what, node, rc, meaning)
		title = ""
	}
	for _, g := range c.v.Groups {
		op := map[string]string{"failed": "_start_0", "stuck": "_stop_0"}[g.State]
		if op == "" {
			continue
		}
		for _, n := range health.FailedOn(g, c.v.Node) {
			add(g.Label()+op, n, 1, "unknown error", g.Reason)
		}
	}
	for _, k := range c.v.Checks {
		if k.FailCount > 0 || k.Failing() {
			add(fmt.Sprintf("%s_monitor_%d", k.Resource, k.IntervalMS), k.Node, 7, "not running", k.Reason)
		}
	}
}

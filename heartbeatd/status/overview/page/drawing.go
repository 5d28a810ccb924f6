package page

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview"
)

// A node knows only its own links, so the drawing has the reporting node on one side and its peers, one below the other,
// on the other side. It is as wide as a phone. The lists of the page have everything that it shortens or leaves out.
const (
	width     = 360
	middle    = width / 2
	hostWidth = 118
	gapWidth  = width - 2*hostWidth

	headHeight   = 48
	rowHeight    = 26 // of a group or a link
	mirrorHeight = 54
	spacing      = 10

	maxRows = 6 // of groups on one node, and of mirrors
)

type drawing struct {
	Height int
	Boxes  []box
	Paths  []path
	Labels []label

	status        overview.Status
	localX, peerX int // These are the centres of the two sides.
}

type box struct {
	Class              string
	X, Y, W, H, Radius int
}

type path struct{ Class, Data string }

type label struct {
	Class string
	X, Y  int
	Text  string
}

// draw returns nil if the status has no nodes.
func draw(s overview.Status) *drawing {
	self := slices.IndexFunc(s.Nodes, func(n overview.Node) bool { return n.Name == s.Node })
	if self < 0 {
		return nil
	}
	d := &drawing{status: s, localX: hostWidth / 2, peerX: width - hostWidth/2}
	local, peers := s.Nodes[self], slices.Delete(slices.Clone(s.Nodes), self, self+1)
	switch {
	case len(peers) == 0:
		peers = append(peers, overview.Node{Part: overview.Part{Name: "no standby", State: "hb node add"}})
	case len(peers) == 1 && self == 1: // Both nodes of a pair draw the same picture.
		d.localX, d.peerX = d.peerX, d.localX
	case len(peers) > 1 && len(s.Mirrors) > 0:
		peers = append(peers, overview.Node{Part: overview.Part{Name: overview.UnnamedPeer, State: "one of the above"}})
	}
	top := d.witness(local, peers[0])
	localEnd, y := d.contents(local, d.localX, top), top
	for i, peer := range peers {
		end := max(d.contents(peer, d.peerX, y), d.links(peer.Links, y))
		if i == len(peers)-1 {
			end = d.mirrors(max(end, localEnd))
		}
		d.host(peer.Severity, d.peerX, y, end+4)
		y = end + 4 + spacing
	}
	d.host(local.Severity, d.localX, top, y-spacing)
	d.Height = y
	return d
}

// host draws a machine behind what has been drawn so far.
func (d *drawing) host(severity string, x, top, bottom int) {
	d.Boxes = slices.Insert(d.Boxes, 0, box{"host " + stroke(severity), x - hostWidth/2, top, hostWidth, bottom - top, 9})
}

// stroke returns the classes of a line. What is lost or unknown is dashed, so that colour is not the only sign.
func stroke(severity string) string {
	if severity == "" || severity == health.Critical {
		return "broken " + severity
	}
	return severity
}

func (d *drawing) path(class, format string, args ...any) {
	d.Paths = append(d.Paths, path{class, fmt.Sprintf(format, args...)})
}

func (d *drawing) text(class string, x, y int, text string) {
	d.Labels = append(d.Labels, label{class, x, y, text})
}

// shorten leaves out the middle, because similar names usually differ at one end.
func shorten(text string, limit int) string {
	r := []rune(text)
	if len(r) <= limit {
		return text
	}
	return string(r[:limit/2]) + "…" + string(r[len(r)-(limit-1)/2:])
}

// witness returns where the nodes begin.
func (d *drawing) witness(local, peer overview.Node) (bottom int) {
	w := d.status.Witness
	if w == nil {
		return 0
	}
	const half, top = 70, headHeight + 2*spacing
	d.Boxes = append(d.Boxes, box{"host " + w.Severity, middle - half, 0, 2 * half, headHeight, 9})
	d.text("name", middle, 21, "witness")
	d.text(w.Severity, middle, 37, shorten(w.State, 21))
	connect := func(n overview.Node, x int) {
		d.path("wire "+stroke(n.Witness), "M%d %dV%dH%d", x, top, headHeight/2, min(max(x, middle-half), middle+half))
	}
	connect(local, d.localX)
	connect(peer, d.peerX)
	return top
}

// contents draws the name, the state and the groups of a node.
func (d *drawing) contents(n overview.Node, x, y int) (bottom int) {
	const limit = 13
	name := n.Name
	if len(name) > limit {
		name, _, _ = strings.Cut(name, ".")
	}
	d.text("name", x, y+21, shorten(name, limit))
	d.text(n.Severity, x, y+37, n.State)
	y += headHeight
	groups := slices.DeleteFunc(slices.Clone(d.status.Groups), func(g overview.Group) bool { return !slices.Contains(g.Nodes, n.Name) })
	if len(groups) > maxRows {
		groups = append(groups[:maxRows-1], overview.Group{Part: overview.Part{Name: fmt.Sprintf("%d more", len(groups)-maxRows+1)}})
	}
	for _, g := range groups {
		d.Boxes = append(d.Boxes, box{g.Severity, x - hostWidth/2 + 7, y, hostWidth - 14, 20, 10})
		d.text(g.Severity, x, y+14, shorten(g.Name, 15))
		y += rowHeight
	}
	return y
}

func (d *drawing) links(links []overview.Part, y int) (bottom int) {
	for _, l := range links {
		y += rowHeight
		d.path("wire "+stroke(l.Severity), "M%d %dh%d", hostWidth, y, gapWidth)
		d.text(l.Severity, middle, y-6, shorten(l.Name, 11)+" "+l.State)
	}
	return y + spacing
}

func (d *drawing) mirrors(y int) (bottom int) {
	all := d.status.Mirrors
	for _, m := range all[:min(len(all), maxRows)] {
		d.replication(m, y+20)
		for i, disk := range m.Disks {
			x := []int{d.localX, d.peerX}[i]
			d.path(stroke(disk.Severity), "M%d %dv16a16 5 0 0 0 32 0v-16a16 5 0 0 0-32 0a16 5 0 0 0 32 0", x-16, y+12)
			d.text(disk.Severity, x, y+47, disk.State)
		}
		y += mirrorHeight
	}
	if len(all) > maxRows {
		d.text("", middle, y+spacing, fmt.Sprintf("%d more mirrors", len(all)-maxRows))
		y += spacing
	}
	return y
}

// replication draws the connection between two disks. In a resync, a bar grows from the source to the target.
func (d *drawing) replication(m overview.Mirror, y int) {
	const from, bar = hostWidth/2 + 16, gapWidth - 2*spacing
	d.text(m.Severity, middle, y-8, shorten(m.Name, 17))
	d.text(m.Severity, middle, y+17, m.Progress())
	class := "wire " + m.Severity
	if m.Severity != health.OK && m.Target == "" {
		class += " broken"
	}
	d.path(class, "M%d %dH%d", from, y, width-from)
	if m.Target == "" {
		return
	}
	direction := 1
	if (m.Target == d.status.Node) == (d.localX < middle) {
		direction = -1
	}
	const rectangle = "M%d %dv8h%dv-8z"
	d.path(m.Severity, rectangle, middle-direction*bar/2, y-4, direction*bar)
	d.path("solid "+m.Severity, rectangle, middle-direction*bar/2, y-4, direction*int(m.Percent*bar/100))
	d.path("solid "+m.Severity, "M%d %dl%d-4v8z", middle+direction*(middle-from-2), y, -8*direction)
}

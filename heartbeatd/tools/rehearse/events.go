package rehearse

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/internal/filetext/typed"
)

// Event is something that a person wants to see happen.
type Event struct {
	subject string // node, link or resource; empty: all links, the witness, or time
	verb    string
	node    int         // of a node, or "on NODE"; -1: none
	at      place       // of a resource
	class   model.Class // standby
	wait    time.Duration
}

// verbs of each kind of subject, as the help has them.
var (
	nodeVerbs    = []string{"dies", "stops", "boots", "hangs", "wakes", "standby", "unplugged"}
	linkVerbs    = []string{"cut", "restored"}
	serviceVerbs = []string{"fails", "works"}
	witnessVerbs = []string{"dies", "returns"}
)

// Ways are what Parse reads, as a usage has it.
func Ways() []string {
	on := " " + strings.Join(serviceVerbs, "|")
	return []string{
		"NODE " + strings.Join(nodeVerbs, "|"), "NODE standby local|foreign|all", "RESOURCE" + on, "RESOURCE" + on + " on NODE",
		"LINK " + strings.Join(linkVerbs, "|"), "LINK " + strings.Join(linkVerbs, "|") + " on NODE",
		"all links " + strings.Join(linkVerbs, "|"), "witness " + strings.Join(witnessVerbs, "|"), "wait TIME",
		"all cables " + strings.Join(linkVerbs, "|"), "all cables " + strings.Join(linkVerbs, "|") + " on NODE",
	}
}

// Parse reads events: "serv-a dies" "wait 1m" "all links cut". Whether they are one argument or several does not matter.
func (w *World) Parse(args []string) (events []Event, err error) {
	words := strings.Fields(strings.Join(args, " "))
	for len(words) > 0 {
		var e Event
		if e, words, err = w.parseOne(words); err != nil {
			return nil, err
		}
		events = append(events, e)
	}
	if len(events) == 0 {
		return nil, fmt.Errorf("no event was given; try \"%s dies\"", w.s.Config.Nodes[0])
	}
	return events, nil
}

func (w *World) parseOne(words []string) (e Event, rest []string, err error) {
	e.node = -1
	if words[0] == "wait" {
		if len(words) < 2 {
			return e, nil, fmt.Errorf("wait: the duration is missing; try wait 1m")
		}
		e.verb = "wait"
		if e.wait, _ = typed.Time(words[1]); e.wait <= 0 || e.wait > patience {
			return e, nil, fmt.Errorf("wait: %q is not a valid duration of up to %s; use a value such as 30s or 10m", words[1], patience)
		}
		return e, words[2:], nil
	}
	if len(words) > 2 && beginsWithAll(words) {
		words = words[1:]
		words[0] = "all " + words[0]
	}
	if w.verbsOf(words[0])[0] == serviceVerbs[0] {
		if e.at, err = w.resourceOf(words[0]); err != nil {
			return e, nil, err
		}
	}
	if len(words) < 2 {
		return e, nil, fmt.Errorf("%q: the event is missing; try %q", words[0], words[0]+" "+w.verbsOf(words[0])[0])
	}
	e.subject, e.verb = words[0], words[1]
	if e.verb == "mended" && slices.Contains(w.verbsOf(e.subject), "restored") { // The released synonym.
		e.verb = "restored"
	}
	if may := w.verbsOf(e.subject); !slices.Contains(may, e.verb) {
		return e, nil, fmt.Errorf("%s: unknown event %q; use one of %s", e.subject, e.verb, strings.Join(may, ", "))
	}
	words = words[2:]
	switch {
	case w.nodeOf(e.subject) >= 0:
		e.node, e.class = w.nodeOf(e.subject), model.HoldAll
		if e.verb == "standby" && len(words) > 0 {
			if c, ok := model.ParseClass(words[0]); ok && !beginsWithAll(words) {
				e.class, words = c, words[1:]
			}
		}
		return e, words, nil
	case e.subject == "all links":
		return e, words, nil
	case e.subject == "witness":
		if w.s.Config.Quorum.Witness == "" {
			return e, nil, fmt.Errorf("there is no witness in haext.cf")
		}
		return e, words, nil
	}
	if len(words) > 1 && words[0] == "on" {
		if e.node = w.nodeOf(words[1]); e.node < 0 {
			return e, nil, fmt.Errorf("unknown node %q; the nodes are %s", words[1], strings.Join(w.s.Config.Nodes, ", "))
		}
		words = words[2:]
	}
	return e, words, nil
}

func beginsWithAll(words []string) bool {
	return len(words) > 1 && words[0] == "all" && (words[1] == "links" || words[1] == "cables")
}

func (w *World) verbsOf(subject string) []string {
	switch {
	case w.nodeOf(subject) >= 0:
		return nodeVerbs
	case subject == "all links", subject == "all cables", w.isLink(subject):
		return linkVerbs
	case subject == "witness":
		return witnessVerbs
	}
	return serviceVerbs
}

func (w *World) nodeOf(name string) int {
	return slices.IndexFunc(w.s.Config.Nodes, func(n string) bool { return strings.EqualFold(n, name) })
}

// resourceOf finds a word of haresources, or the name of its script where that is unique; HOME/NAME is one in the line of HOME.
func (w *World) resourceOf(name string) (place, error) {
	var found []place
	var all []string
	for g, group := range w.s.Config.Groups {
		for r, word := range group.Resources {
			script, _, _ := strings.Cut(word, "::")
			all = append(all, script)
			shown := w.s.Config.Secrets.Text(word)
			if slices.Contains([]string{word, shown, script, group.Home + "/" + word, group.Home + "/" + shown, group.Home + "/" + script}, name) {
				found = append(found, place{group: g, resource: r})
			}
		}
	}
	slices.Sort(all)
	switch {
	case len(found) > 1:
		return place{}, fmt.Errorf("%q occurs more than once in haresources; give the resource with its parameters, or %s/%s", name, w.s.Config.Groups[found[0].group].Home, name)
	case len(found) == 0:
		return place{}, fmt.Errorf("%q is not a node (%s), a link (%s) or a resource (%s)", name, strings.Join(w.s.Config.Nodes, ", "),
			strings.Join(w.s.Config.Links, ", "), strings.Join(slices.Compact(all), ", "))
	}
	return found[0], nil
}

// Play lets the events happen, each when the cluster has come to rest after the one before it, or so long after it as "wait" says.
// What is told ends with what became of the groups.
func (w *World) Play(events []Event) {
	for i, e := range events {
		if e.verb == "wait" {
			w.RunUntil(w.Now() + e.wait)
			continue
		}
		e = w.onActiveNode(e)
		w.worstMoment(e)
		if i == 0 {
			w.began = w.Now()
		}
		w.event, w.resets = w.Now(), 0
		w.happens(e)
		if i+1 == len(events) || events[i+1].verb != "wait" {
			if !w.Rest() {
				w.tell(nil, true, "the simulation ends here, because the cluster does not come to rest")
				if w.resets > 3 && w.s.Config.WaitForPeer == 0 {
					w.tell(nil, true, "each node fences its peer after booting; \"wait_for_peer forever\" in haext.cf prevents this loop")
				}
			}
			w.sum()
		}
	}
	if events[len(events)-1].verb == "wait" {
		w.sum()
	}
}

// worstMoment is just after a node was heard: then its silence is noticed last.
func (w *World) worstMoment(e Event) {
	if !slices.Contains([]string{"dies", "unplugged", "hangs", "cut"}, e.verb) || e.subject == "witness" {
		return
	}
	m := w.nodes[max(e.node, 0)]
	for end := w.Now() + 2*w.s.Config.Keepalive; w.Now() < end && m.core != nil; {
		m.spoke = false
		w.RunUntil(w.Now() + moment)
		if m.spoke {
			return
		}
	}
}

func (w *World) happens(e Event) {
	switch {
	case e.node >= 0 && slices.Contains(nodeVerbs, e.verb):
		w.nodes[e.node].happens(e)
	case e.subject == "witness":
		w.tell(nil, false, "the witness %s", e.verb)
		if w.witness = e.verb == "returns"; !w.witness && w.s.Config.Quorum.Poll == 0 { // A bucket keeps its state.
			w.baton = quorum.Recovering(w.baton.Holder)
		}
	case slices.Contains(linkVerbs, e.verb):
		w.linkEvent(e)
	default:
		w.serviceEvent(e)
	}
}

func (m *machine) happens(e Event) {
	w := m.w
	switch {
	case e.verb == "boots" && m.core != nil && !m.hangs, e.verb == "wakes" && !m.hangs:
		w.tell(nil, false, "%s %s: no effect, because the node is up", m.name, e.verb)
		return
	case e.verb == "boots":
		if m.on && !m.hangs {
			w.tell(nil, false, "heartbeat is started on %s", m.name)
		} else {
			w.tell(nil, false, "%s boots and starts heartbeat", m.name)
		}
		m.off()
		m.boot()
		return
	case e.verb == "unplugged":
		w.tell(nil, false, "%s loses power together with its fence device; %s", m.name, m.ran())
		m.off()
		m.supply = unplugged
		return
	case !m.on:
		w.tell(nil, false, "%s %s: no effect, because the node is off", m.name, e.verb)
		return
	}
	switch e.verb {
	case "dies":
		w.tell(nil, false, "%s dies; %s", m.name, m.ran())
		m.off()
	case "hangs":
		w.tell(nil, false, "%s hangs; %s", m.name, m.ran())
		m.hang()
	case "wakes":
		w.tell(nil, false, "%s resumes, unaware that it was suspended", m.name)
		m.wake()
	case "stops":
		w.tell(nil, false, "heartbeat is stopped on %s; %s", m.name, m.ran())
		m.event(cluster.Stop{})
	case "standby":
		w.tell(nil, false, "hb standby %s on %s; %s", e.class, m.name, m.ran())
		m.event(cluster.Standby{Class: e.class})
	}
}

// ran is what the machine has at the moment.
func (m *machine) ran() string {
	var all []string
	for g, n := range m.has {
		all = append(all, m.w.s.Config.Groups[g].Resources[:n]...)
	}
	if len(all) == 0 {
		return "it ran nothing"
	}
	return "it ran " + strings.Join(all, " ")
}

// serviceEvent breaks a service for good on one machine, or mends it. A new start there does not help.
func (w *World) serviceEvent(e Event) {
	p := e.at
	if p.node = e.node; p.node < 0 {
		p.node = 0
		if i := slices.IndexFunc(w.nodes, func(m *machine) bool { return m.on && m.has[p.group] > p.resource }); i >= 0 {
			p.node = i
		}
		if e.verb == "works" && !w.broken[p] { // the group has left the node on which it fails
			if i := slices.IndexFunc(w.nodes, func(m *machine) bool { return w.broken[place{m.i, p.group, p.resource}] }); i >= 0 {
				p.node = i
			}
		}
	}
	node := w.s.Config.Nodes[p.node]
	if e.verb == "works" {
		w.tell(nil, false, "%s works again on %s", e.subject, node)
		delete(w.broken, p)
		w.changed(p.group)
		return
	}
	w.tell(nil, false, "%s fails on %s and keeps failing there", e.subject, node)
	w.broken[p] = true
	w.changed(p.group)
	if w.nodes[p.node].has[p.group] > p.resource && !slices.ContainsFunc(w.s.Config.Monitors, func(m model.Monitor) bool { return m.Group == p.group && m.Resource == p.resource }) {
		w.tell(nil, true, "the failure is only reported: haext.cf has no monitor for this resource; add \"monitor all\"")
	}
}

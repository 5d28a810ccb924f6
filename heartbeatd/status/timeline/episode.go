package timeline

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// sentNothing follows the name of a dead node in a Cause.
const sentNothing = " sent no heartbeats"

// declaredDead ends that Cause.
const declaredDead = " declared it dead"

// Episode is what belongs together: a cause, and what the nodes did.
type Episode struct {
	Number int // that of the record, 0 if that lacks it; without any record episodes are counted
	At     time.Time
	Kind   Kind
	Cause  string
	Event  string // the same, as hb_sim takes it; "": it cannot be played
	Steps  []Step
	Notes  []string // what people should know besides
	Away   time.Duration
	Lost   bool // something was away
	Since  bool // Away counts from when the loss was noticed; the service was gone before
	Ended  bool // what was stopped, or lost, was started
	Fine   bool // the logs have parts of a second

	MoreNotes int // lines that did not fit into Notes

	Before  *Scene   // by the record
	Reasons []string // its lines from the cause to the first script

	Command *Command // This command is the episode, or has caused it.
	Group   string   // This is the group of a backup.

	gone     time.Time // The outage began then.
	reported []Outage  // These have ended on a node whose log was not read.
}

// Step is one resource that a node starts or stops.
type Step struct {
	At       time.Time
	Node     string
	Op       string // start, stop
	Resource string // name of its script or unit
	Args     string
	Group    string        // the name of its group, if the caller knows one
	Took     time.Duration // -1: the log does not say

	failed     bool      // The script has returned an error.
	recovering bool      // The resource has not been seen to accept clients.
	recovered  time.Time // It has accepted them since then.
}

var (
	running = regexp.MustCompile(`^Running (?:\S*/(?:resource\.d|init\.d)/(\S+)(?: +(.*?))?|systemctl) +(start|stop)(?: +(\S+))?$`)
	ended   = regexp.MustCompile(`^(?:Return code|.* done\. RC=|.*foreign resources acquired|(?:all|local|foreign) .* resource (?:release|acquisition) completed|` +
		`All HA resources relinquished|mach_down takeover complete)`)

	dead     = regexp.MustCompile(`^node (\S+): is dead$`)
	heard    = regexp.MustCompile(`^(\S+) was last heard ([0-9a-z.]+) ago`)
	standby  = regexp.MustCompile(`^(\S+) wants to go standby \[(\S+)\]$`)
	goodbye  = regexp.MustCompile(`^Received shutdown notice from '(\S+)'`)
	stopping = regexp.MustCompile(`^Heartbeat shutdown in progress`)
	failed   = regexp.MustCompile(`^(\S+)(?: of group \S+)? has failed: (.*)$`)
	starting = regexp.MustCompile(`^Configuration validated\. Starting heartbeat`)
	back     = regexp.MustCompile(`^Heartbeat restart on node (\S+)$`)
	reload   = regexp.MustCompile(`^Heartbeat restart triggered\.`)
	byHand   = regexp.MustCompile(`^(ResourceManager \S+ \S+) was run by hand$`)
	notable  = regexp.MustCompile(`^(?:Cluster node \S+ returning after partition|node \S+ now reset|Host \S+ not reset|Resetting node|Return code [1-9]|CRIT|` +
		`Both machines own our resources|both nodes run|this node is cut off|.*[Ss]plit-[Bb]rain detected|group \S+ is to leave|.* has failed for good|Giving up resources due to failure|the witness lets|` +
		`group \S+ must fail over|the witness has given its vote|no failover from |` +
		`nothing is taken over|.*conn\( \w+ -> (?:NetworkFailure|Timeout|BrokenPipe|ProtocolError) \)|.*\bdisk\( \w+ -> Failed \))`)
)

const (
	together = 30 * time.Second // how long the next line of an episode may be away: scripts take their time
	atOnce   = 3 * time.Second  // another cause after that is another episode
)

const maxNotes = 8

// Episodes finds what happened. The records are in the order of their time.
func Episodes(records []Record) (all []*Episode) {
	b := builder{running: map[[2]string]stepPlace{}, last: map[string]pending{}, left: map[string]time.Time{}, up: map[string]time.Time{}, down: map[string]bool{}, reloaded: map[string]time.Time{}, reloading: map[string]bool{}}
	for i, r := range records {
		if i > 0 && slices.ContainsFunc(records[max(0, i-20):i], func(o Record) bool { // the same line in two files
			return o.Text == r.Text && o.Node == r.Node && o.Program == r.Program && r.At.Sub(o.At) < time.Second && o.Fine != r.Fine
		}) {
			continue
		}
		b.read(r)
	}
	b.close()
	b.applyRecoveries()
	if !slices.ContainsFunc(b.all, func(e *Episode) bool { return e.Number > 0 }) {
		for i, e := range b.all {
			e.Number = i + 1
		}
	}
	return b.all
}

type builder struct {
	all  []*Episode
	now  *Episode
	busy time.Time          // when something was done last
	last map[string]pending // what each node is doing
	gone time.Time          // when the first service went

	// left has the nodes that have announced their shutdown, and when they were declared dead after it.
	left map[string]time.Time

	up        map[string]time.Time // when each node last started
	down      map[string]bool      // nodes that have stopped or died since
	reloaded  map[string]time.Time // when each node last ended a reload
	reloading map[string]bool

	failed *Episode // The last episode has ended with a failed start, so its outage goes on.

	comebacks []*comeback
	running   map[[2]string]stepPlace // by node and line
}

// pending is a step that still runs, and the process that does it.
type pending struct {
	step    int
	process string
}

func (b *builder) open(r Record, within time.Duration) *Episode {
	if b.now == nil || r.At.Sub(b.busy) > within {
		b.close()
		b.now = &Episode{At: r.At, Kind: OfCluster}
	}
	b.busy, b.now.Fine = r.At, b.now.Fine || r.Fine
	return b.now
}

// began is the cause of a start, before the names of the nodes.
const began = "heartbeat is started on "

// endsBy tells whether a further cause is a story of its own, however soon it comes.
func (e *Episode) endsBy(event string) bool {
	if e.isCommand() {
		return true
	}
	if e.Event == event || strings.Contains(e.Event, " fails ") && !strings.HasSuffix(event, " dies") {
		return false
	}
	// A standby that follows a start is the failback.
	ofStart := event == "" || strings.HasSuffix(event, " boots") || strings.HasSuffix(event, " standby foreign")
	return len(e.Steps) > 0 || e.Cause != "" && strings.HasPrefix(e.Cause, began) != ofStart
}

// because gives the episode its cause, if it has none that came before.
func (b *builder) because(r Record, cause, event string) {
	if b.now != nil && b.now.endsBy(event) {
		b.close()
	}
	within := atOnce
	if b.now != nil && b.now.Cause == "" { // DRBD misses its peer before heartbeat does
		within = together
	}
	e := b.open(r, within)
	if e.Cause == "" {
		e.At, e.Cause, e.Event = r.At, cause, event
	}
	if e.Number == 0 {
		e.Number, e.Before = r.Number, r.Before
	}
}

// started: a node says so itself, or another one hears it again.
func (b *builder) started(r Record, node, event string) {
	// A reload can wait long for a job. The record of a node has only its real starts.
	recorded := r.Number > 0 && node == r.Node
	if b.reloading[node] && !recorded {
		b.reloaded[node] = r.At
	}
	delete(b.reloading, node)
	if !b.down[node] && !recorded && r.At.Sub(b.reloaded[node]) <= together {
		return
	}
	// A peer logs the same line for a start and for a reload. It would have seen the node go before a start.
	if _, watching := b.up[r.Node]; watching && node != r.Node && !b.down[node] && r.At.Sub(b.up[node]) > together {
		b.command(r, "heartbeat was reloaded or restarted on "+node)
		return
	}
	b.up[node] = r.At
	delete(b.down, node)
	delete(b.left, node)
	if node == r.Node { // The peers may have returned meanwhile, which a new daemon does not log.
		clear(b.left)
	}
	b.because(r, began+node, event)
	if names, ok := strings.CutPrefix(b.now.Cause, began); ok && !slices.Contains(strings.Split(names, " and "), node) {
		b.now.Cause += " and " + node
	}
}

// noteDeath reports whether the death of a node is an event of its own. A shutdown explains only the one that follows it.
func (b *builder) noteDeath(r Record, node string) bool {
	repeated := b.down[node] && r.At.Sub(b.reloaded[r.Node]) <= atOnce // A reloaded daemon logs what its predecessor knew.
	b.down[node] = true
	if at, left := b.left[node]; left && at.IsZero() {
		b.left[node] = r.At
	}
	return !repeated && r.At.Sub(b.left[node]) > together
}

// command begins an episode with something that an operator did and that hb_sim cannot play.
func (b *builder) command(r Record, cause string) {
	if b.now == nil || b.now.Cause != cause || r.At.Sub(b.now.At) > atOnce {
		b.close()
	}
	e := b.open(r, together)
	e.Cause = cause
	if e.Number == 0 {
		e.Number, e.Before = r.Number, r.Before
	}
}

func (e *Episode) isCommand() bool {
	return e.Event == "" && e.Cause != "" && !strings.HasPrefix(e.Cause, began)
}

func (b *builder) read(r Record) {
	if IsOfCommand(r.Text) {
		return
	}
	b.finish(r)
	b.finishExactly(r)
	b.endStarts(r)
	text := r.Text
	switch {
	case dead.MatchString(text):
		m := dead.FindStringSubmatch(text)
		if !b.noteDeath(r, m[1]) {
			return
		}
		b.because(r, m[1]+sentNothing+": "+r.Node+declaredDead, m[1]+" dies")
		b.lost(r.At, true)
	case heard.MatchString(text) && b.now != nil:
		m := heard.FindStringSubmatch(text)
		if d, err := time.ParseDuration(m[2]); err == nil && b.now.Since && strings.HasPrefix(b.now.Cause, m[1]+sentNothing) {
			b.gone, b.now.Since = r.At.Add(-d), false
		}
	case standby.MatchString(text):
		m := standby.FindStringSubmatch(text)
		b.because(r, "switchover of "+m[2]+" from "+m[1], m[1]+" standby "+m[2])
	case goodbye.MatchString(text):
		m := goodbye.FindStringSubmatch(text)
		b.because(r, "heartbeat was stopped on "+m[1], m[1]+" stops")
		b.left[m[1]], b.down[m[1]] = time.Time{}, true
	case stopping.MatchString(text):
		b.because(r, "heartbeat was stopped on "+r.Node, r.Node+" stops")
		b.down[r.Node] = true
	case reload.MatchString(text):
		b.reloading[r.Node] = true
		b.command(r, "heartbeat was reloaded on "+r.Node)
	case byHand.MatchString(text):
		b.command(r, byHand.FindStringSubmatch(text)[1]+" on "+r.Node)
	case failed.MatchString(text):
		m := failed.FindStringSubmatch(text)
		b.because(r, m[1]+" on "+r.Node+": \""+m[2]+"\"", m[1]+" fails on "+r.Node)
		b.lost(r.At, true)
	case starting.MatchString(text):
		b.started(r, r.Node, "")
	case back.MatchString(text):
		node := back.FindStringSubmatch(text)[1]
		b.started(r, node, node+" boots")
	case running.MatchString(text):
		b.step(r)
	case recovering.MatchString(text):
		b.beginRecovery(r, recovering.FindStringSubmatch(text)[1])
	case recovered.MatchString(text):
		b.endRecovery(r, recovered.FindStringSubmatch(text)[1])
	}
	if (r.Why || r.Number > 0) && b.now != nil && r.At.Sub(b.busy) <= together {
		b.now.Reasons = append(b.now.Reasons, text)
	}
	if notable.MatchString(text) {
		e := b.open(r, together)
		switch note := r.Node + ": " + text; {
		case slices.Contains(e.Notes, note):
		case len(e.Notes) < maxNotes:
			e.Notes = append(e.Notes, note)
		default:
			e.MoreNotes++
		}
	}
}

// finish is called for each line: it may be the end of a step.
func (b *builder) finish(r Record) {
	p, ok := b.last[r.Node]
	if !ok {
		return
	}
	s := &b.now.Steps[p.step]
	next := running.FindStringSubmatch(r.Text)
	if !ended.MatchString(r.Text) && (next == nil || next[3] != s.Op || p.process != r.Process) {
		return
	}
	if r.Fine || r.At.Sub(s.At) >= time.Second {
		s.Took = r.At.Sub(s.At)
	}
	delete(b.last, r.Node)
	b.busy = r.At
}

// lost notes when a service went; noticed: it was gone before.
func (b *builder) lost(at time.Time, noticed bool) {
	if b.gone.IsZero() {
		b.gone, b.now.Since = at, noticed
	}
}

func (b *builder) step(r Record) {
	m := running.FindStringSubmatch(r.Text)
	s := Step{At: r.At, Node: r.Node, Op: m[3], Resource: m[1], Args: m[2], Took: -1}
	if s.Resource == "" {
		s.Resource = strings.TrimSuffix(m[4], ".service")
	}
	e := b.open(r, together)
	if s.Op == "stop" {
		b.lost(r.At, false)
	}
	b.followStep(e, s)
	e.Steps = append(e.Steps, s)
	b.running[[2]string{r.Node, r.Text}] = stepPlace{e, len(e.Steps) - 1}
	b.last[r.Node] = pending{len(e.Steps) - 1, r.Process}
}

// close ends the episode, and counts how long services were away.
func (b *builder) close() {
	e := b.now
	if e == nil {
		return
	}
	if n := len(e.Steps); n > 0 && !b.gone.IsZero() {
		s := e.Steps[n-1]
		e.Lost, e.Ended = true, s.started()
		e.Away = s.end().Sub(b.gone)
		if f := b.failed; f != nil && e.retries(f) {
			e.Away, e.Since = f.Away+s.end().Sub(f.Steps[len(f.Steps)-1].end()), f.Since
		}
		e.gone = s.end().Add(-e.Away)
		if b.failed = nil; !e.Ended {
			b.failed = e
		}
	}
	if e.Cause != "" || len(e.Steps) > 0 || len(e.Notes) > 0 {
		b.all = append(b.all, e)
	}
	b.now, b.gone = nil, time.Time{}
	clear(b.last)
}

func (s Step) end() time.Time { return s.At.Add(max(s.Took, 0)) }

// retries reports whether e starts a resource that the earlier episode has started in vain. Without a result of that start,
// it must do so soon: Heartbeat waits 30 s for that.
func (e *Episode) retries(earlier *Episode) bool {
	soon := e.At.Sub(earlier.Steps[len(earlier.Steps)-1].end()) <= 2*together
	return slices.ContainsFunc(e.Steps, func(s Step) bool {
		return s.Op == "start" && slices.ContainsFunc(earlier.Steps, func(o Step) bool {
			return (soon || o.failed) && o.Op == s.Op && o.Resource == s.Resource && o.Args == s.Args
		})
	})
}

package cluster

import (
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/filecompare"
	"example.org/classicha.git/heartbeatd/cluster/internal/holdings"
	"example.org/classicha.git/heartbeatd/cluster/internal/maintenance"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/vipmap"
	"example.org/classicha.git/heartbeatd/message"
)

// This file is what nodes of ours tell each other beside what Heartbeat knows: what really
// runs, what is wrong with it, and what must be equal in their files. Heartbeat only knows
// that a node holds a class, whether its groups could be started or not. It goes along with
// statuses and reports in fields that other nodes pass over: with a status only when it has
// changed, and now and then, since a serial line has no room for more.

const (
	fieldRuns = "hbd_runs" // a letter for each group, in the order of haresources
	fieldAils = "hbd_ails" // what is wrong there with what runs
	fieldSame = "hbd_same" // what must be equal (agree.go)

	pictureEvery = 5 * time.Second
)

// groupLetters has a letter for each GroupState.
const groupLetters = "-srefk"

// picture is what we told last.
type picture struct {
	said string
	at   time.Time // told again then, whether it has changed or not
	news statusNews

	gaveWayAt time.Time // This node last decided to give way at this time.
	flaggedAt time.Time // Its last status with fieldGivesWay was sent at this time.

	backups BackupReport
	proofs  ProofReport
}

// peerPicture is what a node of ours told.
type peerPicture struct {
	due time.Time // A peer that has sent no report by this time runs a release without reports.

	seq    uint64    // of the message that had it
	at     time.Time // when that came
	runs   string    // "": its haresources is another one, the letters mean nothing here
	ails   []Trouble // without a node
	differ []difference
	maint  Maintenance
	tells  bool // people are told of changes there
	waits  bool // it has a FenceDelay

	perGroup     bool // it has Config.PerGroup
	placesGroups bool // its last report lists single groups

	keys      []string // These are the fingerprints of its keys, or nil if it does not report them.
	absent    []string // These are the words of fieldAbsent.
	runsAny   bool     // It runs a group of its own haresources.
	openEdit  bool     // It may run resources that belong to none of its lines.
	unchecked bool     // It has not yet checked whether it could serve.
	left      []string // These resources kept running when its daemon was stopped in maintenance mode.

	noSettings bool // it tells nothing of its haext.cf

	backups BackupReport
	proofs  ProofReport
}

// Trouble is a problem that the states of the groups do not show, such as a virtual IP that the system has dropped.
type Trouble model.Trouble

// runs is the letters of our groups. What waits for its turn is starting or stopping.
func (n *Node) runs() string {
	b := make([]byte, len(n.here))
	for i := range b {
		b[i] = groupLetters[n.here[i].state]
	}
	for _, j := range n.jobs.queue {
		for _, g := range j.groups {
			switch {
			case j.kind == Release && b[g] != groupLetters[GroupStopped]:
				b[g] = groupLetters[GroupStopping]
			case j.kind == Acquire && b[g] != groupLetters[GroupRunning]:
				b[g] = groupLetters[GroupStarting]
			}
		}
	}
	return string(b)
}

// tellPicture adds our fields to a status or a report that is about to be sent.
func (n *Node) tellPicture(t string, m *message.Message) {
	if t != "status" && t != "resource" {
		return
	}
	n.reportStopped(m)
	troubles := n.troublesToSend()
	runs := n.runs()
	for i := range runs {
		n.noteTried(i, n.cfg.Node, runs[i])
	}
	n.noteServes(n.self)
	fields := [][2]string{
		{fieldRuns, runs}, {fieldAils, writeTroubles(troubles)}, {fieldAbsent, n.absentField()}, {fieldKinds, writeKinds(troubles)},
		{supervise.FieldChecks, string(n.services.Results(n.self.index))}, {supervise.FieldHealth, n.services.Health()},
		{supervise.FieldFails, n.services.Fails()}, {fieldMaintenance, maintenance.Mode(n.maint).Encode(n.shutdown.keeps)},
		{carrier.Field, n.carriers.Letters()}, {vipmap.Field, n.virtualIPs.ToSend()}, {fieldBackups, string(n.picture.backups)},
		{filecompare.Field, n.files.Announcement()}, {fieldParts, writeParts(troubles)}, {fieldProofs, string(n.picture.proofs)},
	}
	values := []string{n.holdingsWord(), n.checksWord()} // The rest of fieldSame changes only with the configuration.
	for _, f := range fields {
		values = append(values, f[1])
	}
	said := strings.Join(values, "\n")
	if t == "status" && said == n.picture.said && n.now.Before(n.picture.at) && !n.shutdown.keeps {
		return
	}
	m.Set(fieldSame, n.same())
	for _, f := range fields {
		if f[1] != "" { // a field without a value is rare: nobody knows what becomes of it elsewhere
			m.Set(f[0], f[1])
		}
	}
	if t == "status" {
		n.picture.said, n.picture.at = said, n.now.Add(pictureEvery)
	}
}

// hearPicture takes what p told in a status or a report.
func (n *Node) hearPicture(p *peer, m *message.Message) {
	p.receiveStopped(m)
	if p.picture.due.IsZero() || p.status != StatusActive {
		p.picture.due = n.now.Add(2 * pictureEvery)
	}
	runs, same := m.Get(fieldRuns), m.Get(fieldSame)
	if p == n.self || !p.Proved() || runs == "" && same == "" {
		return
	}
	seq, _ := hexField(m, "seq")
	if seq < p.picture.seq {
		return
	}
	pic := &p.picture
	pic.seq, pic.at, pic.runs, pic.runsAny = seq, n.now, runs, anyRuns(runs)
	pic.ails = readTroubles(m.Get(fieldAils))
	pic.backups, pic.proofs = BackupReport(m.Get(fieldBackups)), ProofReport(m.Get(fieldProofs))
	pic.absent = strings.Fields(m.Get(fieldAbsent))
	readKinds(m.Get(fieldKinds), pic.ails)
	readParts(m.Get(fieldParts), pic.ails)
	pic.tells = slices.Contains(strings.Fields(same), sameAlerts)
	pic.perGroup = slices.Contains(strings.Fields(same), samePerGroup)
	n.compare(p, same)
	if len(runs) != len(n.cfg.Groups) || pic.differs(sameResources) {
		pic.runs, pic.proofs = "", ""
	}
	pic.keys, pic.unchecked = readFingerprints(same), strings.Contains(same, sameUnchecked)
	pic.openEdit = strings.Contains(same, holdings.Open)
	n.holdings.Compared(p.index, same, !pic.differs(sameResources))
	n.noteServes(p)
	n.receiveReport(p.index, m, pic.runs)
	for i := range pic.runs {
		n.noteTried(i, p.name, pic.runs[i])
	}
	n.hearMaintenance(p, m.Get(fieldMaintenance))
}

// noteTried remembers which nodes could not start a group, until one does.
func (n *Node) noteTried(group int, node string, letter byte) {
	t := &n.here[group].tried
	switch {
	case letter == groupLetters[GroupRunning]:
		*t = nil
		if h := &n.here[group]; len(h.absent) == 0 && !n.jobs.about(group) {
			h.retry = backoff{}
		}
	case letter == groupLetters[GroupFailed] && !slices.Contains(*t, node):
		*t = append(*t, node)
	}
}

// maxTroubles and maxTrouble bound what is sent.
const (
	maxTroubles = model.MaxTroubles
	maxTrouble  = model.MaxText
)

func writeTroubles(list []Trouble) string {
	var b strings.Builder
	for i, t := range list[:min(len(list), maxTroubles)] {
		if i > 0 {
			b.WriteByte('|')
		}
		mark := byte('~')
		if t.Critical {
			mark = '!'
		}
		b.WriteByte(mark)
		b.WriteString(oneField(t.Text))
	}
	return b.String()
}

func oneField(text string) string { return model.OneField(text) }

func readTroubles(s string) (list []Trouble) {
	for w := range strings.SplitSeq(s, "|") {
		if len(w) > 1 && len(list) < maxTroubles {
			list = append(list, Trouble{Text: strings.ToValidUTF8(w[1:min(len(w), maxTrouble+1)], ""), Critical: w[0] == '!'})
		}
	}
	return list
}

// viewPicture corrects what the policy believes of the groups of others by what they told.
func (n *Node) viewPicture(v *View) {
	for i := range v.Groups {
		g := &v.Groups[i]
		if g.Owner != n.cfg.Node && !n.mutated(believeClasses) {
			n.viewElsewhere(g, i)
		}
		if g.State == GroupFailed.String() || g.State == GroupStopped.String() {
			g.FailedOn = slices.Clone(n.here[i].tried)
		}
		if g.State == GroupFailed.String() && len(g.FailedOn) > 0 {
			v.Warn(KindGroupFailed, g.Key, "group "+g.Label()+" runs nowhere: it could not be started on "+strings.Join(g.FailedOn, " and "))
		}
	}
	n.viewLeft(v)
	n.viewDaemonReports(v)
	n.viewHoldings(v)
	n.viewFitness(v)
	n.viewEvidence(v)
	n.viewUnchecked(v)
	n.viewVirtualIPs(v)
	v.Mirrors = mapList(slices.Concat(n.mirrors, n.unassigned), exportMirror)
	v.Checks = mapList(n.services.View(), exportCheck)
	unreported := func(g int) bool { return v.Groups[g].Assumed || v.Groups[g].Owner == "" }
	for _, t := range append(n.ails(), mapList(append(n.mirrors.Of(n.layout, unreported), n.unreportedUnassigned()...).LostRedundancy(n.layout), exportTrouble)...) {
		t = n.withAdvice(v, t)
		t.Node = n.cfg.Node
		v.Troubles = append(v.Troubles, t)
		v.Warnings = append(v.Warnings, t.Text)
	}
	for _, p := range n.others {
		if !p.alive() {
			continue
		}
		for _, t := range n.currentReports(p) {
			t.Node, t.Relayed = p.name, p.picture.tells && t.Kind != ""
			v.Troubles = append(v.Troubles, t)
			v.Warnings = append(v.Warnings, p.name+": "+t.Text)
		}
		for _, d := range p.picture.differ {
			v.addTrouble(n.driftTrouble(p, d))
		}
	}
}

// viewElsewhere is a group that does not run here. A group that two nodes say something of is
// shown as the one where it gets furthest.
func (n *Node) viewElsewhere(g *GroupView, i int) {
	claimed := n.byName[g.Owner]
	best := GroupStopped
	for _, p := range n.others {
		if !p.alive() {
			continue
		}
		s := n.stateThere(p, i)
		if p == claimed && s == GroupStopped && p.picture.runs != "" {
			g.Owner, g.State = "", s.String() // it holds the class, but not this group
		}
		if rankOf(s) > rankOf(best) {
			best = s
			g.Owner, g.State = p.name, s.String()
		}
	}
	if g.State == GroupRunning.String() && g.Owner != "" {
		p := n.byName[g.Owner]
		g.Assumed = p.picture.runs == ""
	}
}

// stateThere is what p told of a group; GroupStopped also stands for nothing.
func (n *Node) stateThere(p *peer, i int) GroupState {
	if runs := p.picture.runs; runs != "" {
		return GroupState(max(strings.IndexByte(groupLetters, runs[i]), 0))
	}
	// An earlier release tells only what failed, and so does one with another haresources.
	if slices.Contains(p.res.failed, n.cfg.Groups[i].Key) || i < len(p.res.many.failed) && p.res.many.failed[i] {
		return GroupFailed
	}
	return GroupStopped
}

func rankOf(s GroupState) int {
	return [...]int{GroupStopped: 0, GroupFailed: 1, GroupStuck: 2, GroupStopping: 3, GroupStarting: 4, GroupRunning: 5}[s]
}

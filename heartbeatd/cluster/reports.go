package cluster

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/filecompare"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/vipmap"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// picture is what we told last.
type picture struct {
	news statusNews

	backups BackupReport
	proofs  ProofReport
}

// tellPicture adds our fields to a status or a report that is about to be sent.
//
// Heartbeat reports only the held classes, whether their groups have started or not. These fields add what really runs, its
// problems, and what must be equal in the nodes' files. Heartbeat ignores them. A status carries them only after a change and at
// intervals, because a serial line has no room for more.
func (n *Node) tellPicture(t string, m *message.Message) {
	if t != "status" && t != "resource" {
		return
	}
	n.groups.ReportStopped(m)
	troubles := reports.Limit(n.cfg.Node, n.ails())
	runs := n.groups.Letters()
	for i := range runs {
		n.groups.NoteTried(i, n.cfg.Node, runs[i])
	}
	n.reports.NoteServes(n.roster.Self)
	fields := [][2]string{
		{reports.FieldRuns, runs}, {reports.FieldTroubles, reports.WriteTroubles(troubles)}, {reports.FieldAbsent, n.groups.AbsentField()}, {reports.FieldKinds, reports.WriteKinds(troubles)},
		{supervise.FieldChecks, string(n.services.Results(n.roster.Self.Index))}, {supervise.FieldHealth, n.services.Health()},
		{supervise.FieldFails, n.services.Fails()}, {fieldMaintenance, n.life.Maintenance.Encode(n.shutdown.keeps)},
		{carrier.Field, n.carriers.Letters()}, {vipmap.Field, n.virtualIPs.ToSend()}, {reports.FieldBackups, string(n.picture.backups)},
		{filecompare.Field, n.files.Announcement()}, {reports.FieldParts, reports.WriteParts(troubles)}, {reports.FieldProofs, string(n.picture.proofs)},
	}
	values := []string{n.reports.HoldingsEntry(), n.reports.ChecksEntry()} // The rest of FieldSame changes only with the configuration.
	for _, f := range fields {
		values = append(values, f[1])
	}
	said := strings.Join(values, "\n")
	if t == "status" && said == n.reports.LastSent && n.clock.Now.Before(n.reports.RepeatAt) && !n.shutdown.keeps && !n.peerMayHaveLost() {
		return
	}
	m.Set(reports.FieldSame, n.reports.OwnSettings())
	for _, f := range fields {
		if f[1] != "" { // a field without a value is rare: nobody knows what becomes of it elsewhere
			m.Set(f[0], f[1])
		}
	}
	if t == "status" {
		n.reports.Sent(said)
	}
}

// peerMayHaveLost reports whether a peer that has returned may still run a group that this node has taken over. It resets
// itself only when it sees that in a report, and each confirmed heartbeat moves its deadline meanwhile.
func (n *Node) peerMayHaveLost() bool {
	p := n.roster.Partner()
	return p != nil && p.Alive() && n.votes.NeedsVote(p)
}

// hearPicture takes what p told in a status or a report.
func (n *Node) hearPicture(p *roster.Peer, m *message.Message) {
	if !n.reports.Read(p, m) {
		return
	}
	pic := &p.Report
	n.receiveReport(p.Index, m, pic.Runs)
	for i := range pic.Runs {
		n.groups.NoteTried(i, p.Name, pic.Runs[i])
	}
	n.hearMaintenance(p, m.Get(fieldMaintenance))
}

// receiveReport takes the fields of a peer's status or resource report. runs has the letters of its groups, and is
// empty if it has another haresources.
func (s *mechanisms) receiveReport(node int, m *message.Message, runs string) {
	sameGroups := runs != ""
	s.files.Receive(node, m.Get(filecompare.Field))
	s.services.Receive(node, m, sameGroups)
	s.carriers.Receive(node, m.Get(carrier.Field), sameGroups)
	s.virtualIPs.Receive(node, m.Get(vipmap.Field), sameGroups)
	var stopFailed, stopping []int
	for g := range len(runs) {
		switch runs[g] {
		case model.GroupLetters[model.GroupStuck]:
			stopFailed = append(stopFailed, g)
		case model.GroupLetters[model.GroupStopping]:
			stopping = append(stopping, g)
		}
	}
	s.failedOps.PeerReported(node, stopFailed, stopping)
}

// ails returns the troubles of this node, which it also reports to its peers.
func (n *Node) ails() []problem.Trouble {
	return slices.Concat(
		n.carriers.Troubles(), n.addresses.Troubles(n.carriers.GroupUnreachable),
		n.cloneTroubles(), n.clones.RestoredTroubles(),
		n.strays.Troubles(), n.groups.InterruptedTroubles(), n.edits.Troubles(), n.failedOps.StopTroubles(),
		n.services.Troubles(), n.host.all(), slices.Concat(n.storage.Mirrors, n.storage.Unassigned).Troubles(n.cfg.Layout, facts{n}.MayRun),
		n.strays.ObstacleTroubles(), n.failedOps.StartTroubles(), n.encryption.Troubles(),
	)
}

// HostTroubles reports the problems that one part of the daemon has found on this host, such as a state directory that
// cannot be written. List replaces the previous list of the same Source, so an empty List clears it. The node shows the
// problems in its View and sends them to its peers.
type HostTroubles struct {
	Source string
	List   []problem.Trouble
}

func (HostTroubles) event() {}

// hostTroubles holds the latest report of each source, sorted by source.
type hostTroubles []HostTroubles

func (h *hostTroubles) set(report HostTroubles) {
	i, found := slices.BinarySearchFunc(*h, report.Source, func(r HostTroubles, source string) int {
		return strings.Compare(r.Source, source)
	})
	if found {
		(*h)[i] = report
	} else {
		*h = slices.Insert(*h, i, report)
	}
}

func (h *hostTroubles) all() (list []problem.Trouble) {
	for _, report := range *h {
		list = append(list, report.List...)
	}
	return list
}

package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/filecompare"
	"example.org/classicha.git/heartbeatd/cluster/internal/holdings"
	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/notify"
	"example.org/classicha.git/heartbeatd/cluster/internal/stray"
	"example.org/classicha.git/heartbeatd/message"
)

// dispatch hands a message in sequence, for us, to whoever deals with its type. It
// also gets our own messages (p == n.self).
func (n *Node) dispatch(p *peer, m *message.Message) {
	switch t := m.Get("t"); t {
	case "status":
		n.members.status(p, m)
		n.quorum.updateOverlap(p)
	case "reqnodes":
		n.members.reqnodes(p)
	case "repnodes":
		n.members.repnodes(p, m)
	case "starting":
		if p != n.self && n.newestReport(p, m) { // one that is sent again may come when the node is stopping
			p.Apply(member.Starting)
		}
		n.policy.starting(p, m)
	case "resource":
		if p != n.self {
			if !n.newestReport(p, m) {
				return
			}
		}
		n.hearPicture(p, m)
		_, p.picture.placesGroups = m.Lookup("hbd_groups")
		n.choosePolicy()
		n.policy.resource(p, m)
		n.do(Deliver{Msg: m})
	case "ask_resources":
		n.policy.ask(p, m)
		n.do(Deliver{Msg: m})
	case "hb_takeover":
		if p == n.self {
			n.takeLeft()
			n.peerWait.end("hb_takeover")
		}
		n.policy.takeoverRequest(p, m)
	case "shutdone":
		if p != n.self && !p.shutDown() && n.newestReport(p, m) {
			n.log(Info, "Received shutdown notice from '%s'.", p.name)
			p.Apply(member.ShutdownDone)
			n.quorum.goodbye(p, m)
		}
	case stray.TypeCompare:
		n.strays.CompareRequested(p.index, m)
	case stray.TypeCompared:
		n.strays.Compared(p.index, m)
	case filecompare.TypeRequest:
		n.files.Requested(p.index, m)
	case filecompare.TypePiece:
		n.files.PieceReceived(p.index, m)
	case holdings.Type:
		n.holdings.Receive(p.index, seqOf(m), m)
	case typeCleanup:
		if p != n.self {
			n.forget(m.Get("resource"))
		}
	case typeLinkReset:
		if p != n.self {
			n.links.Reset(m.Get("link"))
		}
	case notify.TypeTold:
		if p != n.self {
			n.alerts.Told(n.alertSnapshot(), p.index, seqOf(m), m)
		}
	case "stonith":
		n.fencingEndsStops(m)
		n.policy.fencedBy(p, m)
		n.do(Deliver{Msg: m})
	case "query-cstatus":
		n.answerClientQuery(p, m)
	case "respond-cstatus":
		if m.Get("to_id") != n.transport.Nonce() {
			n.clientAnswer(p, m)
		}
	case "hbapi-clstat":
		n.clientStatus(p, m)
	case "num_ping_nodes", "abort_giveup", "you_are_dead":
		if n.cfg.Ipfail {
			n.ipfail.Receive(p.index, seqOf(m), m)
		} else {
			n.do(Deliver{Msg: m})
		}
	default:
		if n.policy.message(p, t, m) {
			return
		}
		if m.Get("to_id") != "" {
			n.do(Deliver{Msg: m})
			return
		}
		n.do(RunRC{Type: t, Msg: m})
	}
}

// newestReport remembers the number of the newest resource report: reports are
// absolute, so one that arrives behind a newer one says nothing any more.
func (n *Node) newestReport(p *peer, m *message.Message) bool {
	seq, err := hexField(m, "seq")
	if err != nil || seq < p.reportSeq && !n.mutated(believeOldNumbers) {
		return false
	}
	p.reportSeq = seq
	return true
}

package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/filecompare"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/holdings"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/notify"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/stray"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// dispatch hands a message in sequence, for us, to whoever deals with its type. It
// also gets our own messages (p == n.self).
func (n *Node) dispatch(p *roster.Peer, m *message.Message) {
	n.storage.ReceiveUses(p, m)
	switch t := m.Get("t"); t {
	case "status":
		n.receiveStatus(p, m)
		if report := n.votes.UpdateOverlap(p); report != nil {
			n.dispatch(p, report)
		}
	case "reqnodes":
		n.reqnodes(p)
	case "repnodes":
		n.repnodes(p, m)
	case "starting":
		if p != n.roster.Self && n.roster.AcceptReport(p, m) { // one that is sent again may come when the node is stopping
			p.Apply(member.Starting)
		}
		n.policy.Starting(p, m)
	case "resource":
		if p != n.roster.Self {
			if !n.roster.AcceptReport(p, m) {
				return
			}
		}
		n.hearPicture(p, m)
		_, lists := m.Lookup("hbd_groups")
		p.NotePlacesGroups(lists)
		n.choosePolicy()
		n.policy.Resource(p, m)
		n.do(Deliver{Msg: m})
	case "ask_resources":
		n.policy.AskResources(p, m)
		n.do(Deliver{Msg: m})
	case "hb_takeover":
		if p == n.roster.Self {
			n.takeLeft()
			n.failover.EndWait("hb takeover")
		}
		n.policy.TakeoverRequest(p, m)
	case "shutdone":
		if p != n.roster.Self && !p.ShutDown() && n.roster.AcceptReport(p, m) {
			n.log.Infof("Received shutdown notice from '%s'.", p.Name)
			p.Apply(member.ShutdownDone)
			n.failover.PeerLeft(p, m)
		}
	case stray.TypeCompare:
		n.strays.CompareRequested(p.Index, m)
	case stray.TypeCompared:
		n.strays.Compared(p.Index, m)
	case filecompare.TypeRequest:
		n.files.Requested(p.Index, m)
	case filecompare.TypePiece:
		n.files.PieceReceived(p.Index, m)
	case holdings.Type:
		n.holdings.Receive(p.Index, model.SeqOf(m), m)
	case typeCleanup:
		if p != n.roster.Self {
			n.forget(m.Get("resource"))
		}
	case typeLinkReset:
		if p != n.roster.Self {
			n.linkHealth.Reset(m.Get("link"))
		}
	case notify.TypeTold:
		if p != n.roster.Self {
			n.alerts.Told(n.alertSnapshot(), p.Index, model.SeqOf(m), m)
		}
	case "stonith":
		n.fencingEndsStops(m)
		n.policy.FencedBy(p, m)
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
			n.ipfail.Receive(p.Index, model.SeqOf(m), m)
		} else {
			n.do(Deliver{Msg: m})
		}
	default:
		if n.policy.Message(p, t, m) {
			return
		}
		if m.Get("to_id") != "" {
			n.do(Deliver{Msg: m})
			return
		}
		n.do(RunRC{Type: t, Msg: m})
	}
}

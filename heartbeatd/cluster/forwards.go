package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/filecompare"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/notify"
	"example.org/classicha.git/heartbeatd/cluster/internal/stray"
	"example.org/classicha.git/heartbeatd/cluster/internal/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/vipmap"
	"example.org/classicha.git/heartbeatd/message"
)

// These names only forward to a package under internal/, for callers that do not name it yet.

const typeTold = notify.TypeTold

func (n *Node) deadNodes() []string { return n.alerts.DeadNodes() }

func (n *Node) tellWaiting() { n.alerts.Flush(n.alertSnapshot()) }

func (n *Node) noticeReturn(p *peer, m *message.Message) {
	n.alerts.Returned(n.alertSnapshot(), p.index, seqOf(m))
}

func (n *Node) toldElsewhere(p *peer, m *message.Message) {
	n.alerts.Told(n.alertSnapshot(), p.index, seqOf(m), m)
}

const (
	typeCompare      = stray.TypeCompare
	typeCompared     = stray.TypeCompared
	typeFilesRequest = filecompare.TypeRequest
	typeFilesPiece   = filecompare.TypePiece
	typeHere         = clone.TypeHere
	fieldHost        = clone.FieldHost
	fieldFiles       = filecompare.Field
	fieldCarrier     = carrier.Field
	fieldVirtualIPs  = vipmap.Field
	fieldChecks      = supervise.FieldChecks
	fieldHealth      = supervise.FieldHealth
	fieldFails       = supervise.FieldFails
)

func meant(typed, resource string) bool { return model.Means(typed, resource) }

func withoutParameters(word string) string { return model.WithoutParameters(word) }

func (n *Node) savedServices() []SavedService { return mapList(n.services.Save(), exportService) }

func (n *Node) savedFailedStarts() []SavedStuck {
	return mapList(n.failedOps.SaveStarts(), exportStuck)
}

func (n *Node) savedFailedStops() []SavedFailedStop {
	return mapList(n.failedOps.SaveStops(), exportStop)
}

func (n *Node) offers(p *peer, g int) bool { return n.services.Offers(p.index, g) }

func (n *Node) lacksCarrier(p *peer, g int) bool { return n.carriers.Lacks(p.index, g) }

func (n *Node) allSendCarrier() bool { return n.carriers.AllKnown() }

func (n *Node) carrierAllowsFailback(home *peer, groups []int) bool {
	return n.carriers.AllowsFailback(home.index, groups)
}

func (n *Node) ownLinkDown(name string) bool { return n.carriers.LinkDown(name) }

func (n *Node) mirrorTroubles(selected func(group int) bool) []Trouble {
	return mapList(n.mirrors.Of(n.layout, selected).LostRedundancy(), exportTrouble)
}

func (n *Node) probeSoon() { n.strays.ProbeSoon() }

func (n *Node) mayBeClone() bool { return n.clones.MayBeClone() }

func (n *Node) ipfailPingChanged() { n.ipfail.SendCount() }

func (n *Node) compareRequested(p *peer, m *message.Message) { n.strays.CompareRequested(p.index, m) }

func (n *Node) compared(p *peer, m *message.Message) { n.strays.Compared(p.index, m) }

func (n *Node) filesRequested(p *peer, m *message.Message) { n.files.Requested(p.index, m) }

func (n *Node) filesPieceReceived(p *peer, m *message.Message) { n.files.PieceReceived(p.index, m) }

func (n *Node) ipfailMessage(p *peer, _ string, m *message.Message) {
	n.ipfail.Receive(p.index, seqOf(m), m)
}

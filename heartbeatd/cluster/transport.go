package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/transport"
	"example.org/classicha.git/heartbeatd/message"
)

// newTransport returns the transport of a node whose configuration is set.
func newTransport(n *Node) *transport.Endpoint {
	return transport.New(transport.Config{
		Generation:     n.cfg.Generation,
		Nonce:          extension + hex(n.cfg.Generation) + "." + hex(n.dice.Uint64()),
		Deadtime:       n.cfg.Deadtime,
		MaxRexmitDelay: n.cfg.MaxRexmitDelay,
	}, &n.dice, transportOutput{n})
}

// transportOutput turns what the transport sends and logs into actions of the node.
type transportOutput struct{ n *Node }

var transportLevels = [...]Level{transport.Info: Info, transport.Warn: Warn, transport.Error: Error}

func (o transportOutput) Send(m *message.Message) { o.n.send(m) }

func (o transportOutput) Resend(f transport.Frame) { o.n.do(Send(f)) }

func (o transportOutput) Count(counter string, n int64) { o.n.counters[counter] += n }

func (o transportOutput) Log(level transport.Level, text string) {
	o.n.log(transportLevels[level], "%s", text)
}

func (o transportOutput) Complain(counter, key string, level transport.Level, text string) {
	o.n.complain(counter, key, transportLevels[level], "%s", text)
}

func isNS(t string) bool { return transport.IsControl(t) }

func hexField(m *message.Message, name string) (uint64, error) { return transport.HexField(m, name) }

// control handles a message without a sequence number. A heartbeatd peer that has missed a large frame gets it in pieces
// too, because its size may be the reason. A serial line needs none.
func (n *Node) control(p *peer, linkName string, m *message.Message) {
	if m.Get("t") == transport.TypePiece {
		if frame := p.pieces.Add(m); frame != nil {
			n.receive(linkName, frame)
		}
		return
	}
	before := len(n.acts)
	n.transport.Control(n.now, &p.Peer, m)
	if !p.ours || slices.ContainsFunc(n.cfg.Ways, func(w Way) bool { return w.Kind == "serial" && p.link(w.Link) != nil && p.link(w.Link).up }) {
		return
	}
	for _, a := range slices.Clone(n.acts[before:]) {
		if resent, ok := a.(Send); ok {
			for _, piece := range transport.Split(resent.Datagram, p.name) {
				n.send(piece)
			}
		}
	}
}

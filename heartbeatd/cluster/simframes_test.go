package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// frameReader remembers what it has read: a frame goes to all nodes at about the same time, and
// reading and verifying it is half of the work of a simulation.
type frameReader struct {
	read    map[*byte]*readFrame
	order   []readFrame // the oldest is forgotten first
	next    int
	routine int // keepalives and acknowledgements so far
}

type readFrame struct {
	frame []byte // also keeps another from getting its place in memory
	keys  *message.Keys
	msg   *message.Message
	err   error
}

const (
	readFrames = 256 // how many frames are under way at most, more or less
	readEvery  = 7   // of keepalives and acknowledgements; no number of nodes keeps step with it
)

// parse is message.Parse for the cores, which do not ask how a frame was written.
func (r *frameReader) parse(frame []byte, keys *message.Keys) (*message.Message, message.Info, error) {
	if len(frame) == 0 {
		return message.Parse(frame, keys)
	}
	// A datagram of text and its serial line are the same bytes, but for the NUL at the end.
	if f := r.read[&frame[0]]; f != nil && f.keys == keys {
		return f.msg, message.Info{}, f.err
	}
	m, info, err := message.Parse(frame, keys)
	r.remember(readFrame{frame, keys, m, err})
	return m, info, err
}

// sent takes most plain keepalives and acknowledgements for what their sender put into them: they differ in numbers
// only. All other frames are read from their bytes, and so are those that are damaged, old, or of other keys.
func (r *frameReader) sent(m *message.Message, s Send, keys *message.Keys) {
	if s.Type != "NS_ackmsg" && (s.Type != "status" || m.Get(reports.FieldSame) != "") {
		return
	}
	if r.routine++; r.routine%readEvery == 0 {
		return
	}
	r.remember(readFrame{frame: s.Datagram, keys: keys, msg: m})
	if &s.Line[0] != &s.Datagram[0] {
		r.remember(readFrame{frame: s.Line, keys: keys, msg: m})
	}
}

func (r *frameReader) remember(f readFrame) {
	if r.read == nil {
		r.read, r.order = make(map[*byte]*readFrame, readFrames), make([]readFrame, readFrames)
	}
	old := &r.order[r.next]
	if old.frame != nil && r.read[&old.frame[0]] == old {
		delete(r.read, &old.frame[0])
	}
	*old, r.read[&f.frame[0]] = f, old
	r.next = (r.next + 1) % readFrames
}

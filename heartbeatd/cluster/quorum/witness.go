package quorum

import "time"

// Op is what a node wants from the witness.
type Op string

const (
	Look Op = "look" // who has the baton
	Take Op = "take" // I want it
	Free Op = "free" // whoever wants it may have it, if I have it
)

// Request is a question of a node. Number grows with each one in a run of the node, and Run with each of its runs.
type Request struct {
	Node        string
	Do          Op
	Run, Number uint64
	Witness     string // its run, as it said with its last answer; "": not known
	Word        string // the node's state, as Word.String gives it; "" from hb_check and from earlier releases

	Host     string // identifies the machine and its boot; "" from hb_check and from earlier releases
	Standing Standing
	Lease    time.Duration // how long the machine counts as reporting after this request

	StateCounter uint64 // the node's state counter; 0 from hb_check and from earlier releases
}

// Answer is that of the witness. Holder has the baton; "": nobody.
type Answer struct {
	Run, Number uint64 // of the request
	Witness     string // the run of the witness
	Holder      string
	Done        bool   // false: the request was of another time, and is to be repeated
	Waiting     bool   // the witness cannot vote yet; see Recovering
	Disk        string // what is wrong with the witness's disk; "": nothing

	Refused   bool   // the witness serves another machine with this name; Done is false
	Duplicate string // the address of another machine with this name that has run at the same time; "": none

	StateCounter uint64 // the highest one of all requests, by which a node notices that it went back in time
}

// Baton is what the witness knows of one cluster. Only the holder is kept on the disk.
type Baton struct {
	Holder string
	newest map[string][2]uint64 // the last request of each node

	notAlone map[string]bool // the nodes that have said so since the start; nil once the witness can vote

	machines map[string]*machines // by node name

	stateCounter uint64
}

// Handle answers a request. An order counts only in the run
// of the witness that it was made for, and only if it is the newest one of its node: neither a recording nor a
// packet that was late moves the baton.
func (b *Baton) Handle(r Request, run string) Answer {
	a := Answer{Run: r.Run, Number: r.Number, Witness: run, Holder: b.Holder}
	last := b.newest[r.Node]
	if r.Witness != run || r.Run < last[0] || r.Run == last[0] && r.Number <= last[1] {
		return a
	}
	if b.newest == nil {
		b.newest = map[string][2]uint64{}
	}
	b.newest[r.Node] = [2]uint64{r.Run, r.Number}
	if b.Waiting() {
		b.recover(r)
	}
	switch {
	case r.Do == Take && b.Holder == "" && !b.Waiting():
		b.Holder = r.Node
	case r.Do == Free && b.Holder == r.Node:
		b.Holder = ""
	}
	b.stateCounter = max(b.stateCounter, r.StateCounter)
	a.Holder, a.Done, a.Waiting, a.StateCounter = b.Holder, true, b.Waiting(), b.stateCounter
	if a.Waiting {
		a.Holder = b.holderWhileWaiting(r)
	}
	return a
}

// Asker is the side of the node: one question at a time.
type Asker struct {
	Node string
	Run  uint64
	Word string // for Request.Word; set it before each Ask

	// These are copied into each Request.
	Host         string
	Standing     Standing
	Lease        time.Duration
	StateCounter uint64

	number  uint64
	witness string
	id      uint64 // of the question under way; 0: none
	do      Op
}

// Ask makes the request of a question. It ends the one before it.
func (a *Asker) Ask(id uint64, do Op) Request {
	a.id, a.do = id, do
	return a.request()
}

func (a *Asker) request() Request {
	a.number++
	return Request{Node: a.Node, Do: a.do, Run: a.Run, Number: a.number, Witness: a.witness, Word: a.Word,
		Host: a.Host, Standing: a.Standing, Lease: a.Lease, StateCounter: a.StateCounter}
}

// Hear takes an answer. With again it is to be asked once more, since the witness is in another run; id is the
// question that was answered, or 0.
func (a *Asker) Hear(s Answer) (id uint64, again *Request) {
	if a.id == 0 || s.Run != a.Run || s.Number != a.number {
		return 0, nil // late, or a recording
	}
	if refused := s.Refused && a.Host != ""; !s.Done && !refused {
		if s.Witness == a.witness {
			return 0, nil
		}
		a.witness = s.Witness
		r := a.request()
		return 0, &r
	}
	id, a.id = a.id, 0
	return id, nil
}

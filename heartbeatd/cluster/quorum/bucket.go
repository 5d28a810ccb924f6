package quorum

// This file applies the witness's rules to a state that is kept in an object store. No program runs there, so each node
// reads the object, lets Baton.Handle decide, and writes the result on the condition that the object is unchanged.
// A node takes its answer only from a read, so the result of a write never matters.

// Object is the witness's state in a bucket. The zero value stands for a missing object.
type Object struct {
	Counter uint64 // It grows with each write, so that no content returns and a late conditional write fails.
	Writer  string // This node wrote it,
	Run     uint64 // in this incarnation.

	Holder   string
	Waiting  bool   // The state was lost; see Recovering.
	NotAlone string // This node has reported its state since then.

	StateCounter uint64 // See Answer.StateCounter.
}

// stateCounterLag is how far Object.StateCounter falls behind before an idle node pays for a write: about five minutes.
const stateCounterLag = 30

// Version identifies one write of the object.
type Version struct {
	Counter uint64
	Stamp   string // The store assigns it to each upload. A restored copy has the old counter, but a new stamp.
}

// Bucket is what one node knows about the object.
type Bucket struct {
	Seen    Version // This is the newest version that the node has read. It should outlive a reboot.
	Rewrite bool    // The next Step must write, even if the state stays the same.

	sent Object  // This is the last write, which may still be on its way.
	base Version // That write can succeed only as long as the object has this version.
}

// Lost reports whether a read shows that the object is missing, or has been replaced by an earlier copy.
func (b *Bucket) Lost(read Version) bool {
	return read.Counter == 0 || read.Counter <= b.Seen.Counter && read != b.Seen
}

// Step handles a request, given an object that was read after the request was made. If the answer is not Done, the caller
// writes next on the condition that the object is unchanged, reads again, and repeats the call.
func (b *Bucket) Step(o Object, stamp string, r Request) (a Answer, next Object) {
	read := Version{o.Counter, stamp}
	vote, lost := Baton{Holder: o.Holder}, b.Lost(read)
	if lost || o.Waiting {
		vote = Recovering(o.Holder)
	}
	if !lost {
		b.Seen = read
		if o.Waiting && o.NotAlone != "" {
			vote.notAlone[o.NotAlone] = true
		}
	}
	vote.stateCounter = o.StateCounter
	r.Number, r.Witness = 1, "" // The conditional write orders the requests.
	a, next = vote.Handle(r, ""), o
	next.Holder, next.Waiting, next.NotAlone = vote.Holder, vote.Waiting(), ""
	for node := range vote.notAlone { // A second entry would have ended the wait.
		next.NotAlone = node
	}
	switch {
	case lost, next != o, b.Rewrite:
	case r.Do == Look && r.StateCounter >= o.StateCounter+stateCounterLag:
	case b.base == read: // A write for an earlier request may still arrive.
	case r.Do == Take && a.Holder == r.Node && o != b.sent: // So may one by which an earlier incarnation returned the vote.
	default:
		return a, Object{}
	}
	next.Counter, next.Writer, next.Run = max(o.Counter, b.Seen.Counter)+1, r.Node, r.Run
	next.StateCounter = vote.stateCounter
	b.sent, b.base, b.Rewrite = next, read, false
	return Answer{}, next
}

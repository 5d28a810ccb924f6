package transport

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/random"
)

const (
	testDeadtime = 10 * time.Second
	testDelay    = 250 * time.Millisecond
)

// rig is an endpoint with one peer. It records the endpoint's output as lines of text.
type rig struct {
	*Endpoint
	t     *testing.T
	now   time.Time
	peer  *Peer
	lines []string
}

func newRig(t *testing.T) *rig {
	t.Helper()
	r := &rig{t: t, now: time.Unix(0x1000, 0)}
	r.Endpoint = New(Config{Generation: 0x2a, Nonce: "nonce", Deadtime: testDeadtime, MaxRexmitDelay: testDelay}, new(random.Source(1)), r)
	r.Start(r.now)
	r.peer = new(r.NewPeer("b", 0))
	return r
}

func fields(m *message.Message) string {
	var words []string
	for _, f := range m.Fields {
		words = append(words, f.Name+"="+string(f.Value))
	}
	return strings.Join(words, " ")
}

func (r *rig) Send(m *message.Message)  { r.lines = append(r.lines, fields(m)) }
func (r *rig) Resend(f Frame)           { r.lines = append(r.lines, "resend "+f.Type) }
func (r *rig) Log(_ Level, text string) { r.lines = append(r.lines, text) }
func (r *rig) Count(counter string, n int64) {
	r.lines = append(r.lines, fmt.Sprintf("%s +%d", counter, n))
}

func (r *rig) Complain(_, _ string, _ Level, text string) { r.lines = append(r.lines, text) }

// want checks the output since the last call.
func (r *rig) want(lines ...string) {
	r.t.Helper()
	if !slices.Equal(r.lines, lines) {
		r.t.Errorf("the output is %q, want %q", r.lines, lines)
	}
	r.lines = nil
}

func (r *rig) accept(want Verdict, numbers ...uint64) {
	r.t.Helper()
	for _, seq := range numbers {
		if got := r.Accept(r.now, r.peer, seq); got != want {
			r.t.Errorf("the verdict for %d is %d, want %d", seq, got, want)
		}
	}
}

func (r *rig) control(kv ...string) {
	r.Control(r.now, r.peer, message.New(append([]string{"t"}, kv...)...))
}

func testEnvelope() Envelope {
	keys := &message.Keys{Current: 1, ByNum: map[int]message.Key{1: {Method: message.SHA1, Secret: []byte("test")}}}
	return Envelope{Load: "0.1", TTL: 3, Keys: keys}
}

// seal sends numbered messages with the types m1, m2 and so on, and lets a second pass.
func (r *rig) seal(count int) {
	for range count {
		r.Seal(r.now, message.New("t", fmt.Sprint("m", r.LastSent()+1)), testEnvelope())
	}
	r.now = r.now.Add(time.Second)
}

func TestOnlyOrdinaryMessagesAreNumbered(t *testing.T) {
	r := newRig(t)
	for _, want := range []string{
		"t=status seq=1 hg=2a ts=1000 ld=0.1 ttl=3",
		"t=NS_ackmsg hg=2a ts=1000 ttl=3",
		"t=resource seq=2 hg=2a ts=1000 ld=0.1 ttl=3",
	} {
		m := message.New("t", strings.Fields(want)[0][2:])
		if r.Seal(r.now, m, testEnvelope()); fields(m) != want {
			t.Errorf("got %s, want %s", fields(m), want)
		}
	}
	if f, at := r.Sent(2); f.Type != "resource" || !at.Equal(r.now) {
		t.Errorf("message 2 is %q of %v", f.Type, at)
	}
	if _, at := r.Sent(3); !at.IsZero() {
		t.Errorf("message 3 was never sent, but has the time %v", at)
	}
}

func TestEveryEncodingIsSigned(t *testing.T) {
	long := strings.Repeat("x", 3000)
	for _, c := range []struct {
		netstring     bool
		compressAbove int
	}{{false, 0}, {true, 0}, {false, 1000}, {true, 1000}} {
		r, env := newRig(t), testEnvelope()
		env.Netstring, env.CompressAbove = c.netstring, c.compressAbove
		f := r.Seal(r.now, message.New("t", "long", "text", long), env)
		for _, frame := range [][]byte{f.Datagram, f.Line} {
			if m, _, err := message.Parse(frame, env.Keys); err != nil || m.Get("text") != long {
				t.Errorf("%+v: a frame cannot be read back: %v", c, err)
			}
		}
		if compressed := len(f.Datagram) < len(long); compressed != (c.compressAbove > 0) || !bytes.HasPrefix(f.Line, []byte(">>>\n")) {
			t.Errorf("%+v: the datagram has %d bytes, and the line begins with %.4q", c, len(f.Datagram), f.Line)
		}
	}
}

func TestEachNumberIsDeliveredOnce(t *testing.T) {
	r := newRig(t)
	r.accept(Deliver, 1000, 1001, 1004)
	r.want("packets lost +2", "2 lost packet(s) for [b] [1001:1004]")
	r.accept(Duplicate, 1004)
	r.accept(Deliver, 1003)
	r.want()
	r.accept(Deliver, 1002)
	r.want("No pkts missing from b!")
	r.accept(Old, 1002, 1004-maxMissing)
	r.accept(Ancient, 1003-maxMissing)
}

func TestLargeGapsAreGivenUp(t *testing.T) {
	r := newRig(t)
	var seq uint64
	r.accept(Deliver, seq)
	for _, c := range []struct{ gap, missing int }{{maxGap + 1, 0}, {maxGap, maxGap}, {maxGap, maxMissing}, {1, 0}} {
		seq += uint64(c.gap) + 1
		if r.accept(Deliver, seq); r.peer.Missing() != c.missing {
			t.Errorf("after a gap of %d, %d are missing, want %d", c.gap, r.peer.Missing(), c.missing)
		}
	}
}

func TestAMissingMessageIsRequestedForALimitedTime(t *testing.T) {
	r := newRig(t)
	r.accept(Deliver, 15, 17)
	r.lines = nil
	r.RequestMissing(r.now, r.peer)
	r.want()
	for range maxRequests {
		next := r.peer.NextRequest()
		if wait := next.Sub(r.now); wait <= 0 || wait > testDelay {
			t.Fatalf("the next request is due in %v", wait)
		}
		r.now = next
		r.RequestMissing(r.now, r.peer)
		r.want("t=NS_rexmit dest=b firstseq=16 lastseq=16")
	}
	r.RequestMissing(r.peer.NextRequest(), r.peer)
	r.want("Irretrievably lost packet: node b seq 16")
	if next := r.peer.NextRequest(); !next.IsZero() {
		t.Errorf("another request is due at %v", next)
	}
}

func TestARefusalEndsTheRequests(t *testing.T) {
	r := newRig(t)
	r.accept(Deliver, 15, 17)
	r.lines = nil
	r.control("NS_nak_rexmit", "firstseq", "10")
	r.control("NS_nak_rexmit", "firstseq", "10")
	r.want("Irretrievably lost packet: node b seq 16")
	r.accept(Old, 16)
}

func TestAnAcknowledgementWaitsForMissingMessages(t *testing.T) {
	r := newRig(t)
	r.peer.ackTrigger = 6
	r.accept(Deliver, 14, 16)
	r.lines = nil
	r.Acknowledge(r.peer, 16)
	r.want()
	r.accept(Deliver, 15)
	r.Acknowledge(r.peer, 15)
	r.want("No pkts missing from b!", "t=NS_ackmsg dest=b ackseq=10")
	r.accept(Deliver, 17)
	r.Acknowledge(r.peer, 17)
	r.want()
}

func TestOldMessagesDoNotReviveALostPeer(t *testing.T) {
	r := newRig(t)
	r.accept(Deliver, 1, 3)
	r.peer.Lost()
	r.accept(Old, 1, 2)
	r.accept(Deliver, 4)
}

func TestRetransmission(t *testing.T) {
	r := newRig(t)
	r.seal(historySize + 10)
	r.control("NS_rexmit", "firstseq", "10", "lastseq", "11")
	r.want("Cannot rexmit pkt 10 for b: seqno too low", "t=NS_nak_rexmit firstseq=a dest=b info=seqno too low", "packets retransmitted +1", "resend m11")

	// The same request arrives on a second link, and later once more.
	r.control("NS_rexmit", "firstseq", "11", "lastseq", "11")
	r.want()
	r.now = r.now.Add(testDelay)
	r.control("NS_rexmit", "firstseq", "11", "lastseq", "11")
	r.want("packets retransmitted +1", "resend m11")

	r.control("NS_rexmit", "firstseq", "510", "lastseq", "600")
	r.want("packets retransmitted +1", "resend m510", "Rexmit of seq 511 requested. 510 is max.")
	r.control("NS_rexmit", "firstseq", "12", "lastseq", "11")
	r.control("NS_rexmit", "firstseq", "a", "lastseq", "b")
	r.want("dropped: bad retransmission request +1", "dropped: bad retransmission request +1")
	if r.control("NS_rexmit", "firstseq", "100", "lastseq", "400"); len(r.lines) != 2*maxResend {
		t.Errorf("one request has fetched %d messages, want %d", len(r.lines)/2, maxResend)
	}
}

func TestAnAcknowledgementOfAnUnsentMessage(t *testing.T) {
	r := newRig(t)
	r.seal(1)
	r.control("NS_ackmsg", "ackseq", "1")
	r.want()
	r.control("NS_ackmsg", "ackseq", "2")
	r.want("dropped: acknowledgement of the last run +1")
	r.now = r.now.Add(testDeadtime)
	r.control("NS_ackmsg", "ackseq", "2")
	r.want("acknowledgement 2 from b is higher than the last sequence number sent (1)")
}

func TestOnlyANewGenerationResetsThePeer(t *testing.T) {
	for gen, want := range map[uint64]Change{6: Older, 7: Same, 8: Restarted} {
		r := newRig(t)
		if !r.peer.IsNewGeneration(0) || r.peer.Advance(7) != First {
			t.Fatal("the first generation is not new")
		}
		r.accept(Deliver, 100)
		r.peer.Hold(message.New("t", "starting"))
		isNew := r.peer.IsNewGeneration(gen)
		if got := r.peer.Advance(gen); got != want || isNew != (want == Restarted) || r.peer.Generation() != max(gen, 7) {
			t.Errorf("generation %d after 7: change %d, new %v, current %d", gen, got, isNew, r.peer.Generation())
		}
		delivered, held := r.Accept(r.now, r.peer, 1) == Deliver, len(r.peer.Prove()) > 0
		if delivered != isNew || held == isNew {
			t.Errorf("generation %d after 7: number 1 is delivered: %v; the earlier message is still held: %v", gen, delivered, held)
		}
	}
}

func TestLowestGeneration(t *testing.T) {
	p := newRig(t).NewPeer("b", 100)
	for _, step := range []struct {
		name string
		do   func()
		want uint64
	}{
		{"the start", func() {}, 100},
		{"a proof of a lower generation", func() { p.Advance(50); p.Prove() }, 50},
		{"a report of a third node", func() { p.SetGeneration(60) }, 60},
		{"a change of the machine", func() { p.ExpectGeneration(20) }, 19},
	} {
		if step.do(); p.LowestGeneration() != step.want {
			t.Errorf("after %s the lowest generation is %d, want %d", step.name, p.LowestGeneration(), step.want)
		}
	}
}

func TestChallengesBackOffUntilTheAnswer(t *testing.T) {
	const challenge = "t=query-cstatus dest=b cn=nonce from_id=nonce"
	r := newRig(t)
	for _, wait := range []time.Duration{time.Second, 2 * time.Second, 4 * time.Second, 4 * time.Second} {
		r.Challenge(r.now, r.peer)
		r.now = r.now.Add(wait)
		r.Challenge(r.now.Add(-1), r.peer)
		r.want(challenge)
	}
	early := r.peer.IgnoresChallenges()
	r.Challenge(r.now, r.peer)
	r.want(challenge, "node b sends packets but does not answer challenges: its messages are ignored, because they may be replayed")
	if early || !r.peer.IgnoresChallenges() {
		t.Error("the peer must count as not answering from the fifth challenge on")
	}
	for range maxHeld + 1 {
		r.peer.Hold(message.New("t", "starting"))
	}
	if held := r.peer.Prove(); len(held) != maxHeld || !r.peer.Proved() || r.peer.IgnoresChallenges() {
		t.Errorf("after the answer %d messages were held; proved: %v", len(held), r.peer.Proved())
	}
	r.Challenge(r.now.Add(time.Hour), r.peer)
	r.want()
}

func TestOnlyTheNonceIsAProof(t *testing.T) {
	r := newRig(t)
	for m, want := range map[*message.Message]bool{
		message.New("t", "respond-cstatus", "to_id", "nonce"):   true,
		message.New("t", "respond-cstatus", "to_id", "earlier"): false,
		message.New("t", "respond-cstatus"):                     false,
		message.New("t", "query-cstatus", "to_id", "nonce"):     false,
	} {
		if got := r.IsProof(m); got != want {
			t.Errorf("%s is a proof: %v", fields(m), got)
		}
	}
}

// FuzzReceive checks that no numbers make the transport deliver a message twice, or use memory or send without a bound.
func FuzzReceive(f *testing.F) {
	f.Add([]byte{1, 5, 3, 3, 255, 2}, "0", "9223372036854775807")
	f.Fuzz(func(t *testing.T, numbers []byte, first, last string) {
		r, delivered := newRig(t), map[uint64]bool{}
		for _, b := range numbers {
			seq := uint64(b) * 3
			if r.Accept(r.now, r.peer, seq) != Deliver {
				continue
			}
			if delivered[seq] || r.peer.Missing() > maxMissing {
				t.Fatalf("%d was delivered before: %v; %d are missing", seq, delivered[seq], r.peer.Missing())
			}
			delivered[seq] = true
		}
		r.seal(2 * maxResend)
		r.lines = nil
		if r.control("NS_rexmit", "firstseq", first, "lastseq", last); len(r.lines) > 2*maxResend {
			t.Errorf("one request has caused %d lines of output", len(r.lines))
		}
	})
}

package replica_test

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/internal/tracetest"
	"example.org/classicha.git/drbdd/wire"
)

const (
	// hostSectors is the size of the disk: 16 MiB, or 4096 blocks.
	hostSectors = 32768
	// appBuffers is the lowest number of an application's buffer. Lower numbers belong to the shell.
	appBuffers = replica.Buf(1 << 40)
	// maxSteps bounds a test whose core never comes to rest.
	maxSteps = 200000
)

// host stands in for the shell of one core. It carries out every action at once and successfully, unless a rule
// says otherwise, and keeps a history of the actions. testdata/README.md describes the scripts that drive it.
type host struct {
	checksums *chunksum.Set // This is nil unless a script has attached a disk with checksums.

	t     *testing.T
	where string // The script line that is running, for failure messages.
	core  *replica.Resource
	now   time.Time
	queue []replica.Event
	steps int

	recorder tracetest.Recorder

	lastBuf replica.Buf
	lent    map[replica.Buf]bool // The core has these buffers of the shell.

	lastID  uint64
	names   map[uint64]string // The name of each request and command.
	results map[uint64]string // The result of each request and command that has ended.

	rules       []rule
	held        []record
	history     []record
	handlerCode int // Handlers that are not held exit with this code.
	dialing     bool

	peer   peerModel
	stored storedMetadata

	onAction func(record)         // If it is set, it sees every action when the core returns it.
	onFinish func(replica.Action) // If it is set, it sees every action when the host ends it.
}

// A rule changes what the host does with the actions that match its pattern.
type rule struct {
	pattern pattern
	effect  effect
}

type effect int

const (
	succeed effect = iota
	hold           // The action stays under way until the script ends it.
	fail           // The disk or metadata operation ends with an error.
	answer         // The peer sends the usual answer to the packet.
)

func newHost(t *testing.T, config replica.Config) *host {
	return &host{
		t: t, core: replica.New(config, 1), now: time.Unix(1e9, 0), recorder: recorder(t, 0),
		lent: map[replica.Buf]bool{}, names: map[uint64]string{}, results: map[uint64]string{},
		peer: peerModel{dialect: kernelDialect},
	}
}

func (h *host) fatalf(format string, args ...any) {
	h.t.Helper()
	h.t.Fatalf("%s\n"+format, append([]any{h.where}, args...)...)
}

func (h *host) volume() replica.VolumeView { return h.core.View().Volumes[0] }

// post queues an event. The core gets it in the next call of settle.
func (h *host) post(ev replica.Event) { h.queue = append(h.queue, ev) }

func (h *host) newID(name string) uint64 {
	h.lastID++
	h.names[h.lastID] = name
	return h.lastID
}

func (h *host) postCommand(name string, verb replica.Verb) {
	if attach, ok := verb.(replica.Attach); ok && attach.Vol == 0 {
		h.stored = storedMetadata{layout: attach.Layout, super: attach.Super}
	}
	h.post(replica.Command{ID: h.newID(name), Do: verb})
}

func (h *host) postRequest(name string, q replica.Request) {
	q.ID = h.newID(name)
	if q.Op == replica.Read || q.Op == replica.Write {
		q.Buf = appBuffers + replica.Buf(q.ID)
	}
	h.post(q)
}

// step delivers an event, and everything that follows from it.
func (h *host) step(ev replica.Event) {
	h.post(ev)
	h.settle()
}

// settle delivers events until none is queued.
func (h *host) settle() {
	for len(h.queue) > 0 {
		if h.steps++; h.steps > maxSteps {
			h.fatalf("the core is still busy after %d steps", maxSteps)
		}
		ev := h.queue[0]
		h.queue = h.queue[1:]
		for _, a := range h.recorder.Add(h.core, h.now, h.core.Step(h.now, ev)) {
			h.perform(a)
		}
	}
}

// wait advances the clock by d. On the way it delivers the ticks that the core wants, but at most limit of them.
func (h *host) wait(d time.Duration, limit int) {
	end := h.now.Add(d)
	for range limit {
		next := h.core.Next()
		if next.IsZero() || next.After(end) {
			break
		}
		if next.After(h.now) {
			h.now = next
		}
		h.step(replica.Tick{})
	}
	h.now = end
}

func (h *host) perform(a replica.Action) {
	h.check(a)
	r := h.describe(a)
	h.account(a)
	h.history = append(h.history, r)
	effect := succeed
	if i := slices.IndexFunc(h.rules, func(u rule) bool { return u.pattern.matches(r) }); i >= 0 {
		effect = h.rules[i].effect
	}
	if h.onAction != nil {
		h.onAction(r)
	}
	switch effect {
	case hold:
		h.held = append(h.held, r)
	case answer:
		h.answerPacket(a)
		fallthrough
	default:
		h.finish(a, effect != fail, h.handlerCode)
	}
}

// check fails the test for an action that is wrong in every case.
func (h *host) check(a replica.Action) {
	switch a := a.(type) {
	case replica.Disk:
		if a.Sector+uint64(a.Size/512) > hostSectors {
			h.fatalf("I/O beyond the end of the disk: %+v", a)
		}
	case replica.Meta:
		for _, w := range a.Writes {
			if _, err := metadata.ParseSuperblock(w.Data); err != nil && w.Off == 0 {
				h.fatalf("the super block is overwritten: %v", err)
			}
		}
	case replica.Complete:
		if result, ended := h.results[a.ID]; ended {
			h.fatalf("request %s is completed again; it has ended with %s", h.names[a.ID], result)
		}
	case replica.RunHandler:
		if fencePeer := (pattern{"handler", "fence-peer"}); a.Name == "fence-peer" && slices.ContainsFunc(h.held, fencePeer.matches) {
			h.fatalf("fence-peer is started while it runs")
		}
	}
}

// account notes what an action changes outside the core, whether or not the action is held.
func (h *host) account(a replica.Action) {
	switch a := a.(type) {
	case replica.Meta:
		h.stored.apply(a)
	case replica.Send:
		h.peer.receive(a)
	case replica.Reply:
		h.results[a.ID] = replyName(a)
	case replica.Complete:
		h.results[a.ID] = errnoNames[a.Err]
		if a.From != 0 {
			h.takeBack(a.From)
		}
	case replica.Free:
		h.takeBack(a.Buf)
	case replica.Dial:
		h.dialing = true
	case replica.HangUp:
		h.dialing = false
	}
}

// finish queues the event that reports the end of an action.
func (h *host) finish(a replica.Action, ok bool, handlerCode int) {
	if h.onFinish != nil {
		h.onFinish(a)
	}
	switch a := a.(type) {
	case replica.Disk:
		done := replica.DiskDone{ID: a.ID, OK: ok, Zeroes: ok && a.WantZeroes}
		if ok && a.Op == replica.Read && a.Buf == 0 {
			done.Buf = h.lend()
		}
		if ok && a.Digest != "" {
			done.Digest = []byte{4, 3, 2, 1}
		}
		h.post(done)
	case replica.Meta:
		h.post(replica.MetaDone{ID: a.ID, OK: ok})
	case replica.RecordFailure:
		h.post(replica.MetaDone{ID: a.ID, OK: ok})
	case replica.Remember:
		h.post(replica.MetaDone{ID: a.ID, OK: ok})
	case replica.RunHandler:
		h.post(replica.HandlerDone{ID: a.ID, Code: handlerCode})
	case replica.Send:
		if a.Token != 0 {
			h.post(replica.Sent{Token: a.Token})
		}
		if isRoundTrip(a) {
			h.post(packet(wire.CmdStateChgReply, wire.StateReply{Result: wire.NothingToDo}))
		}
	}
}

// isRoundTrip reports whether s is the empty state change request that asks whether the peer has read everything.
func isRoundTrip(s replica.Send) bool {
	q, ok := s.Body.(wire.StateReq)
	return ok && q == wire.StateReq{}
}

func (h *host) lend() replica.Buf {
	h.lastBuf++
	h.lent[h.lastBuf] = true
	return h.lastBuf
}

func (h *host) takeBack(b replica.Buf) {
	if !h.lent[b] && b < appBuffers {
		h.fatalf("the core frees buffer %d, which it does not have", b)
	}
	delete(h.lent, b)
}

// storedMetadata is what the core has asked to write to the metadata of volume 0. It includes writes that are held.
type storedMetadata struct {
	layout metadata.Layout
	super  metadata.Superblock
	bitmap [4096]byte // This is the first page, which covers eight times the disk.
}

func (s *storedMetadata) apply(m replica.Meta) {
	if m.Vol != 0 {
		return
	}
	if super, ok := superblockOf(m); ok {
		s.super = super
	}
	for _, w := range m.Writes {
		if w.Off == s.layout.BM {
			copy(s.bitmap[:], w.Data)
		}
	}
}

func (s *storedMetadata) markedBlocks() (blocks []uint64) {
	for i, bits := range s.bitmap {
		for block := uint64(i) * 8; bits != 0; block, bits = block+1, bits>>1 {
			if bits&1 != 0 {
				blocks = append(blocks, block)
			}
		}
	}
	return blocks
}

func superblockOf(m replica.Meta) (metadata.Superblock, bool) {
	for _, w := range m.Writes {
		if super, err := metadata.ParseSuperblock(w.Data); err == nil {
			return super, true
		}
	}
	return metadata.Superblock{}, false
}

package daemon

import (
	"errors"
	"slices"
	"testing"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
)

// bareResource is a shell without ring, disk or peer: the test plays the core.
func bareResource() *resource {
	r := &resource{}
	r.loop = newLoop(r, replica.New(replica.Config{Name: "r0"}, 1))
	r.changes = r.loop.core.Changes()
	r.bufs = payloads{post: r.loop.post, m: map[replica.Buf]*payload{}}
	return r
}

// heldDisk keeps its last request for the test to complete.
type heldDisk struct{ req *blockdev.Request }

func (*heldDisk) Info() blockdev.Info            { return blockdev.Info{} }
func (d *heldDisk) Submit(req *blockdev.Request) { d.req = req }

// heapLender owns request memory on the heap, as a front end without a pool does.
type heapLender struct{}

func (heapLender) Strand(r *blockdev.Request) func() {
	r.Data = slices.Clone(r.Data)
	return func() {}
}

// The front end uses the memory of a request again as soon as it has the answer.
func TestAnswerWaitsForDiskAndSocket(t *testing.T) {
	r, d := bareResource(), &heldDisk{}
	var answers []error
	req := &blockdev.Request{Op: blockdev.Write, Len: 512, Data: make([]byte, 512), Lender: heapLender{}}
	req.Done = func(_ *blockdev.Request, err error) { answers = append(answers, err) }
	for _, result := range []replica.Errno{replica.EIO, replica.OK} { // the second has the records of the first
		answers = nil
		req.Start()
		e := r.begin(0, req)
		(&store{io: d}).submit(r, replica.Disk{ID: 1, Op: replica.Write, Size: 512, Buf: e.Buf})
		sent := r.bufs.use(e.Buf).sent
		r.act(replica.Free{Buf: e.Buf})
		if !r.bufs.unanswered(e.Buf) || r.bufs.unanswered(e.Buf-1) {
			t.Fatal("this request, and only this one, should be with the core")
		}
		r.complete(replica.Complete{ID: e.ID, Err: result})
		d.req.Complete(nil)
		if len(answers) != 0 {
			t.Fatal("answered while the socket has its memory")
		}
		sent()
		if len(answers) != 1 || !errors.Is(answers[0], errno(result)) {
			t.Fatalf("answers %v, want one: %v", answers, errno(result))
		}
	}
}

func TestDiskCallKeepsNothingOfTheLast(t *testing.T) {
	r, d := bareResource(), &heldDisk{}
	st := &store{io: d}
	e := r.begin(0, &blockdev.Request{Op: blockdev.Write, Len: 512, Data: make([]byte, 512), Lender: heapLender{}})
	st.submit(r, replica.Disk{ID: 1, Op: replica.Write, Sector: 8, Size: 512, FUA: true, Buf: e.Buf})
	d.req.Complete(nil)
	st.submit(r, replica.Disk{ID: 2, Op: replica.Flush})
	if got := d.req.String(); got != "request 2 flush" || d.req.Data != nil || d.req.End() != 0 {
		t.Errorf("the disk got %s with %d bytes, want a plain flush", got, len(d.req.Data))
	}
}

func TestShellAllocatesNothingForARequest(t *testing.T) {
	r, d := bareResource(), &heldDisk{}
	st := &store{io: d}
	req := &blockdev.Request{Op: blockdev.Write, Len: 512, Data: make([]byte, 512), Lender: heapLender{}, Done: func(*blockdev.Request, error) {}}
	n := testing.AllocsPerRun(100, func() {
		req.Start()
		e := r.begin(0, req)
		st.submit(r, replica.Disk{ID: 1, Op: replica.Write, Size: 512, Buf: e.Buf})
		r.bufs.use(e.Buf).sent()
		d.req.Complete(nil)
		r.complete(replica.Complete{ID: e.ID})
	})
	if n != 0 {
		t.Errorf("%v allocations for a write, want none", n)
	}
}

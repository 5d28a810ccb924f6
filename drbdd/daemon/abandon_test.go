package daemon

import (
	"testing"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
)

func testPool(t *testing.T) *blockdev.Pool {
	t.Helper()
	p, err := blockdev.NewPool(blockdev.MaxBuffer)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

// A read hangs, is abandoned and is answered by the peer. The disk fills its buffer much later, and must not reach
// the memory that the front end has by then, whoever owns that memory.
func TestAbandonedReadCannotChangeTheAnswer(t *testing.T) {
	for name, prepare := range map[string]func(*blockdev.Request){
		"pool buffer": func(q *blockdev.Request) { q.Buf = testPool(t).TryGet(512); q.Data = q.Buf.B },
		"lender":      func(q *blockdev.Request) { q.Data, q.Lender = make([]byte, 512), heapLender{} },
		"neither":     func(q *blockdev.Request) { q.Data = make([]byte, 512) },
	} {
		r, d := bareResource(), &heldDisk{}
		r.s, r.recvPool, r.readPool = &Server{}, testPool(t), testPool(t)
		st, answered := &store{io: d}, false
		req := &blockdev.Request{Op: blockdev.Read, Len: 512, Done: func(*blockdev.Request, error) { answered = true }}
		prepare(req)
		req.Start()
		e := r.begin(0, req)
		st.submit(r, replica.Disk{ID: 1, Op: replica.Read, Size: 512, Buf: e.Buf})
		st.abandon(r)

		fromPeer := r.recvPool.TryGet(512)
		copy(fromPeer.B, "peer")
		r.complete(replica.Complete{ID: e.ID, From: r.bufs.addBuffer(fromPeer)})
		if !answered {
			t.Fatalf("%s: the answer waits for the hanging disk", name)
		}
		copy(d.req.Data, "late")
		d.req.Complete(nil)
		if got := string(req.Data[:4]); got != "peer" {
			t.Errorf("%s: the front end has %q", name, got)
		}
	}
}

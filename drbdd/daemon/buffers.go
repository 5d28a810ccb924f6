package daemon

import (
	"sync"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
)

// payload is what the core knows by number: a request of a front end with its memory, or memory of
// ours. All its fields belong to the loop. Posted to the loop, it tells of the end of one use.
type payload struct {
	data  []byte
	buf   *blockdev.Buffer  // to be released, or
	req   *blockdev.Request // to be completed
	err   error             // with this
	uses  int               // Disk and Send actions under way
	freed bool              // the core is done with it
	sent  func()            // posts it; for any goroutine

	giveBack func() // releases memory that was stranded: see strand
}

// spareReceived has the records of packets that the loop has taken. Any reader of any resource may use them again.
var spareReceived = sync.Pool{New: func() any { return new(received) }}

func newReceived(l *link, p replica.Packet, payload *blockdev.Buffer) *received {
	e := spareReceived.Get().(*received)
	*e = received{l, p, payload}
	return e
}

func (e *received) recycle() {
	*e = received{}
	spareReceived.Put(e)
}

// payloads are those of one resource. A number is never given twice; the records are used again.
type payloads struct {
	post  func(any) // to the loop
	last  replica.Buf
	m     map[replica.Buf]*payload
	spare []*payload
}

func (p *payloads) addBuffer(buf *blockdev.Buffer) replica.Buf {
	x := p.add()
	x.data, x.buf = buf.B, buf
	return p.last
}

func (p *payloads) addRequest(req *blockdev.Request) replica.Buf {
	x := p.add()
	x.data, x.req = req.Data, req
	return p.last
}

func (p *payloads) add() *payload {
	x := p.record()
	p.last++
	p.m[p.last] = x
	return x
}

// record returns an empty payload without a number.
func (p *payloads) record() *payload {
	x := pop(&p.spare)
	if x.sent == nil {
		x.sent = func() { p.post(x) }
	}
	return x
}

// pop takes a spare record, or makes one.
func pop[T any](spare *[]*T) *T {
	n := len(*spare) - 1
	if n < 0 {
		return new(T)
	}
	x := (*spare)[n]
	*spare = (*spare)[:n]
	return x
}

// use notes that an action needs the payload.
func (p *payloads) use(b replica.Buf) *payload {
	x := p.m[b]
	if x != nil {
		x.uses++
	}
	return x
}

// unuse is the end of such an action.
func (p *payloads) unuse(x *payload) {
	if x == nil {
		return
	}
	if x.uses--; x.uses == 0 && x.freed {
		p.release(x)
	}
}

// free is the core's word that it is done with memory of ours. A request ends by its answer only.
func (p *payloads) free(b replica.Buf) {
	if x := p.m[b]; x != nil && x.req == nil {
		p.end(b, x, nil)
	}
}

// end forgets a number. Its memory is released, or its request completed with err, when nobody uses it any more.
func (p *payloads) end(b replica.Buf, x *payload, err error) {
	delete(p.m, b)
	x.freed, x.err = true, err
	if x.uses == 0 {
		p.release(x)
	}
}

func (p *payloads) release(x *payload) {
	buf, req, err, giveBack := x.buf, x.req, x.err, x.giveBack
	*x = payload{sent: x.sent}
	p.spare = append(p.spare, x)
	if buf != nil {
		buf.Release()
	}
	if giveBack != nil {
		giveBack()
	}
	if req != nil {
		req.Complete(err)
	}
}

// unanswered tells whether the core still has a request with a number up to last.
func (p *payloads) unanswered(last replica.Buf) bool {
	for b, x := range p.m {
		if x.req != nil && b <= last {
			return true
		}
	}
	return false
}

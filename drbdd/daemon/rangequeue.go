package daemon

import (
	"errors"
	"sync"

	"example.org/classicha.git/drbdd/blockdev"
)

// rangeQueue limits the discards and write-zeroes requests that a volume has in flight. A flush waits until the peer has
// completed all of them, and a snapshot store must have room for all of them.
type rangeQueue struct {
	limit func() int64 // bytes
	start func(*blockdev.Request)

	mu      sync.Mutex
	flying  int64
	waiting []*blockdev.Request
}

// rangeWeight counts a small request as one chunk of a snapshot store.
func rangeWeight(req *blockdev.Request) int64 { return max(req.Len, 64<<10) }

func (q *rangeQueue) submit(req *blockdev.Request) {
	q.mu.Lock()
	q.waiting = append(q.waiting, req)
	q.mu.Unlock()
	q.advance()
}

func (q *rangeQueue) advance() {
	for req := q.next(); req != nil; req = q.next() {
		done := req.Done
		req.Done = func(req *blockdev.Request, err error) {
			req.Done = done
			q.ended(req, err)
			done(req, err)
		}
		q.start(req)
	}
}

// next returns the request that may start now, or nil.
func (q *rangeQueue) next() *blockdev.Request {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 || q.flying > 0 && q.flying+rangeWeight(q.waiting[0]) > q.limit() {
		return nil
	}
	req := q.waiting[0]
	q.waiting = q.waiting[1:]
	q.flying += rangeWeight(req)
	return req
}

// ended passes an I/O error on to the waiting requests. The core fails its suspended requests only once when a device
// is removed, so a request that started afterwards would hang.
func (q *rangeQueue) ended(req *blockdev.Request, err error) {
	var failed []*blockdev.Request
	q.mu.Lock()
	q.flying -= rangeWeight(req)
	if errors.Is(err, blockdev.ErrIO) {
		failed, q.waiting = q.waiting, nil
	}
	q.mu.Unlock()
	for _, req := range failed {
		req.Complete(err)
	}
	q.advance()
}

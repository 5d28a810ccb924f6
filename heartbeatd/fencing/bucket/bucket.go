// Package bucket uses an S3 bucket as the witness of two nodes. It performs the reads and writes that quorum.Bucket asks
// for, in a goroutine of its own, and uses no store that has not passed the test of its conditional writes.
package bucket

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/bucket/s3"
	"example.org/classicha.git/heartbeatd/wire/message"
)

const (
	// Poll is the time between the reads of an idle node. With the tests, two nodes make about 9,600 requests a day.
	Poll = 20 * time.Second
	// testEvery is much less than a day, because only the test shows that an idle node can still write.
	testEvery = time.Hour
	// testRounds is for the tests of a running node, which must be short. Their failures add up, because one is enough.
	testRounds = 2
	// refusedPause follows an error message of the store, unless the node needs the vote.
	refusedPause = 3 * time.Second
	// cloneFor is how long a write by a clone of this node is reported.
	cloneFor = 5 * Poll
	// maxWrites bounds the writes for one request. Each that fails has lost against a write of the peer.
	maxWrites = 4
)

// Options are those of a Client. Its goroutines call the functions.
type Options struct {
	Bucket     config.Bucket
	HA         *config.HA
	Host       string         // It identifies this machine and its boot.
	Run        uint64         // This is the node's incarnation.
	Seen       quorum.Version // This is the last value that Save got.
	Save       func(quorum.Version)
	SaveUnsafe func(*Unsafe)
	Warn       func(text string)
	Deliver    func(cluster.WitnessSaid)
}

// Client answers the core's requests to the witness. Only Run waits for the network.
type Client struct {
	opt   Options
	store *s3.Store
	keys  atomic.Pointer[message.Keys]
	wake  chan struct{}

	unsafe      atomic.Pointer[Unsafe]
	onProbation atomic.Bool    // The store was unsafe, and has not passed the full test since.
	finishing   sync.WaitGroup // These are tests that still wait for answers.

	mu     sync.Mutex // It guards the next two fields.
	ask    cluster.AskWitness
	cancel context.CancelFunc // It ends the work on a request.

	// Only Run uses the remaining fields.
	rules    quorum.Bucket
	lost     quorum.Version // The loss of this version has been logged.
	checked  *message.Keys  // The object needed no new signature with these keys.
	testedAt time.Time      // The store last passed its test at this time.
	clonedAt time.Time
}

// New returns a Client without contacting the store.
func New(opt Options, keys *message.Keys) *Client {
	c := &Client{opt: opt, store: s3.New(opt.Bucket), wake: make(chan struct{}, 1), cancel: func() {}, rules: quorum.Bucket{Seen: opt.Seen}}
	c.keys.Store(keys)
	return c
}

// Ask replaces the previous request. If both are the same, an answer that is on its way counts for the new one: the core
// repeats a request sooner than a distant store can answer it.
func (c *Client) Ask(a cluster.AskWitness) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a.Do != c.ask.Do || a.Word != c.ask.Word {
		c.cancel()
	}
	c.ask = a
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// SetKeys replaces authkeys, and repeats the last request so that the object gets the new signature at once. It must not
// be called concurrently with Ask.
func (c *Client) SetKeys(keys *message.Keys) {
	if c.keys.Store(keys); c.ask.Do != "" {
		c.Ask(c.ask)
	}
}

// Run serves the requests until ctx ends.
func (c *Client) Run(ctx context.Context) {
	defer c.store.Close()
	defer c.finishing.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.wake:
			c.serve(ctx)
		}
	}
}

package bucket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/bucket/s3"
	"example.org/classicha.git/internal/pace"
)

func objectName(ha *config.HA) string { return ha.Cluster + ".witness" }
func testPrefix(ha *config.HA) string { return ha.Cluster + ".test-" }

// Check reports why this node could not use the bucket of a configuration. It does not change the witness's state.
func Check(ctx context.Context, c *config.Config) error {
	store := s3.New(c.Ext.Quorum.Bucket)
	defer store.Close()
	test, err := store.Test(ctx, testPrefix(c.HA), s3.FullTest)
	if err = cmp.Or(test.Finish(ctx), err); err != nil {
		return err
	}
	return s3.Repeat(ctx, func() error {
		read, err := store.Get(ctx, objectName(c.HA))
		if err != nil {
			return err
		}
		if _, _, err = decode(read.Data, c.Keys, c.HA.Nodes); !errors.Is(err, errUnsigned) {
			return err
		}
		return nil
	})
}

// serve answers the newest request, unless the core asks for something else meanwhile.
func (c *Client) serve(ctx context.Context) {
	c.mu.Lock()
	ask, began := c.ask, time.Now()
	wanted, cancel := context.WithCancel(ctx)
	c.cancel = cancel
	c.mu.Unlock()
	defer cancel()

	contested := ask.Do == quorum.Take && ask.Word == quorum.Both.String()
	var a quorum.Answer
	err := c.test(ctx, wanted, contested)
	if err == nil {
		a, err = c.exchange(ctx, wanted, ask)
	}
	c.mu.Lock()
	said, replaced := cluster.WitnessSaid{ID: c.ask.ID, Holder: a.Holder, Waiting: a.Waiting, StateCounter: a.StateCounter, Took: time.Since(began)}, wanted.Err() != nil
	if err == nil && !replaced && len(c.wake) > 0 && c.checked == c.keys.Load() {
		<-c.wake // This answer is also that of the repeated request.
	}
	c.mu.Unlock()
	switch {
	case replaced:
		return
	case err != nil:
		said.Failure = err.Error()
	case time.Since(c.clonedAt) < cloneFor:
		said.Duplicate = "address unknown"
	}
	c.opt.Deliver(said)
	if _, refused := errors.AsType[*s3.Refusal](err); refused && !contested {
		pace.Sleep(wanted, refusedPause)
	}
}

// test repeats the test of the store when it is due. A node that needs the vote relies on the last result.
func (c *Client) test(ctx, wanted context.Context, contested bool) error {
	if u := c.unsafe.Load(); u != nil {
		return u
	}
	rounds := testRounds
	if c.onProbation.Load() {
		rounds = s3.FullTest
	} else if !c.testedAt.IsZero() && (time.Since(c.testedAt) < testEvery || contested) {
		return nil
	}
	test, err := c.store.Test(wanted, testPrefix(c.opt.HA), rounds)
	if err == nil {
		c.testedAt = time.Now()
		c.onProbation.Store(false)
	}
	err = c.record(err)
	c.finishing.Go(func() { _ = c.record(test.Finish(ctx)) }) // The next request reports a late verdict.
	return err
}

// record makes the verdict ErrUnsafe last, and returns any other error unchanged.
func (c *Client) record(err error) error {
	if !errors.Is(err, s3.ErrUnsafe) {
		return err
	}
	u := newUnsafe(c.opt.Bucket, err)
	if c.unsafe.CompareAndSwap(nil, u) {
		c.opt.SaveUnsafe(u)
	}
	return u
}

// exchange reads and writes until the rules have an answer. It lets a write finish although wanted has ended, because a
// slow store would otherwise never get one.
func (c *Client) exchange(ctx, wanted context.Context, ask cluster.AskWitness) (quorum.Answer, error) {
	request := quorum.Request{Node: c.opt.HA.Node, Run: c.opt.Run, Do: ask.Do, Word: ask.Word, StateCounter: ask.StateCounter}
	var failure error
	for range maxWrites {
		o, read, err := c.read(wanted, ask)
		if err != nil {
			return quorum.Answer{}, err
		}
		seen := c.rules.Seen
		a, next := c.rules.Step(o, read.Stamp, request)
		if c.rules.Seen != seen {
			c.opt.Save(c.rules.Seen)
		}
		if a.Done {
			return a, nil
		} else if failure != nil {
			break
		}
		_, failure = c.store.Put(ctx, objectName(c.opt.HA), read.ETag, encode(next, c.opt.Host, c.keys.Load()))
	}
	return quorum.Answer{}, cmp.Or(failure, errors.New("another program keeps changing the witness's object; give each cluster its own prefix"))
}

// read returns the zero Object if the state is missing or must be replaced.
func (c *Client) read(ctx context.Context, ask cluster.AskWitness) (quorum.Object, s3.Object, error) {
	read, err := c.store.Get(ctx, objectName(c.opt.HA))
	if err != nil {
		return quorum.Object{}, read, err
	}
	keys := c.keys.Load()
	o, host, err := decode(read.Data, keys, c.opt.HA.Nodes)
	if errors.Is(err, errUnsigned) && c.checked != nil { // The keys may have been replaced while the store was unreachable.
		o, host, err = decode(read.Data, c.checked, c.opt.HA.Nodes)
	}
	// A node that has lost its peer may be the one with the wrong keys, and would then take the vote away from both.
	mayReplace := read.ETag == "" || ask.Standing == quorum.WithPeer || ask.Word == quorum.Alone.String()
	switch {
	case err != nil && (!errors.Is(err, errUnsigned) || !mayReplace):
		return o, read, err
	case c.rules.Lost(quorum.Version{Counter: o.Counter, Stamp: read.Stamp}):
		if c.rules.Seen != c.lost {
			c.lost = c.rules.Seen
			c.opt.Warn("the witness's object was deleted, damaged or restored from a copy; the nodes are rebuilding it")
		}
	case c.checked != keys: // Otherwise the object would become unreadable when its key is removed from authkeys.
		c.rules.Rewrite = !bytes.Equal(read.Data, encode(o, host, keys))
	case o.Counter > c.rules.Seen.Counter && o.Writer == c.opt.HA.Node && host != c.opt.Host:
		c.clonedAt = time.Now()
	}
	if !c.rules.Rewrite {
		c.checked = keys
	}
	return o, read, nil
}

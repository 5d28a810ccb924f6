// Package statecount notices that the state directory of a node went back in time, as it does when a virtual machine is
// reverted to a snapshot.
//
// Two nodes count in step. A node goes from n to n+1 only when both have n on disk, so a crash never leaves it more than
// one behind any value that was sent. A node that hears a higher value has lost something that it had persisted.
package statecount

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Field is in every status of a node that counts. docs/specs/arbitration.md has its format.
const Field = "hbd_counter"

const (
	interval   = 10 * time.Second // Each step costs one synchronous write.
	retryWrite = 2 * time.Second
	bits       = 62
)

// Counter is the state counter of one node.
type Counter struct {
	value   uint64
	stored  bool // The disk certainly holds value. What a daemon has read at its start may only be in the page cache.
	writing bool
	writeAt time.Time // The next write does not begin before this time.

	peer    report
	catchUp uint64 // If it is not 0, this node is behind, and continues with this value.
}

type report struct {
	value         uint64
	known, stored bool
}

// New returns the Counter of a daemon that has found this value on disk.
func New(value uint64) *Counter { return &Counter{value: value} }

// Value returns the present count.
func (c *Counter) Value() uint64 { return c.value }

// Send returns the value of Field.
func (c *Counter) Send() string { return fmt.Sprintf("%x %t", c.value, c.stored) }

// Receive takes Field from a status of the peer, and returns the result of Compare.
func (c *Counter) Receive(text string) (wentBack bool) {
	c.peer = report{}
	words := strings.Fields(text)
	if len(words) < 2 {
		return false
	}
	value, err := strconv.ParseUint(words[0], 16, bits)
	if err != nil {
		return false
	}
	c.peer = report{value: value, known: true, stored: words[1] == "true"}
	return c.Compare(value)
}

// Compare takes a value that the peer or the witness knows. It returns true when that first shows this node to be behind.
func (c *Counter) Compare(value uint64) (wentBack bool) {
	if value <= c.value+1 || value >= 1<<bits {
		return false
	}
	wentBack, c.catchUp = c.catchUp == 0, max(c.catchUp, value)
	return wentBack
}

// PeerIsBehind reports whether the peer went back in time and has not yet corrected its records.
func (c *Counter) PeerIsBehind() bool { return c.peer.known && c.value > c.peer.value+1 }

// NextWrite returns the value if it must be written now. Written must follow. A node that is behind stays so until its
// other records are corrected on disk, or a crash would leave the old records with a counter that vouches for them.
func (c *Counter) NextWrite(now time.Time, recordsStored bool) (value uint64, due bool) {
	switch {
	case c.writing:
		return 0, false
	case c.catchUp != 0 && recordsStored:
		c.value, c.catchUp = c.catchUp, 0
	case c.catchUp != 0, now.Before(c.writeAt):
		return 0, false
	case !c.stored:
	case c.peer.stored && c.peer.value >= c.value:
		c.value++
	default:
		return 0, false
	}
	c.stored, c.writing = false, true
	return c.value, true
}

// Written takes the result of a write.
func (c *Counter) Written(now time.Time, ok bool) {
	c.stored, c.writing, c.writeAt = ok, false, now.Add(retryWrite)
	if ok {
		c.writeAt = now.Add(interval)
	}
}

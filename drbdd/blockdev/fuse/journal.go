package fuse

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev/internal/shm"
)

const (
	// journalVersion names the layout of a slot. A successor refuses any other version.
	journalVersion = 1
	// journalSlots leaves room for synchronous requests, which maxBackground does not limit.
	journalSlots = 4 * maxBackground
	slotSize     = int(unsafe.Sizeof(slot{}))

	// forceJournalEnv lets tests use the journal for new devices although the kernel can resend requests.
	forceJournalEnv = "DRBDD_TEST_JOURNAL"
)

// slot describes one request. The kernel itself fills head, so a kill cannot fall between taking a request and
// recording it.
type slot struct {
	head    [requestSize]byte
	payload atomic.Int64 // where the data of a write is in the pool's file
}

// journal is a table of the unanswered requests in shared memory. A successor reads it where the kernel cannot resend
// requests (block-device 4).
type journal struct {
	file *os.File
	mem  []byte
	free chan *slot

	mu   sync.Mutex
	used map[uint64]*slot // by the request's ID
}

func newJournal() (*journal, error) {
	mem, file, err := shm.Map("drbdd-requests", journalSlots*slotSize)
	if err != nil {
		return nil, err
	}
	clear(mem) // This makes the pages resident. A page fault in a killed reader would fail the request.
	j := &journal{file: file, mem: mem, free: make(chan *slot, journalSlots), used: map[uint64]*slot{}}
	for i := range journalSlots {
		j.free <- (*slot)(unsafe.Pointer(&mem[i*slotSize]))
	}
	return j, nil
}

// hold reserves a slot until its request is answered.
func (j *journal) hold(unique uint64, at *slot) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.used[unique] = at
}

// answered frees the slot of a request. It must come after the answer, and before the payload is released.
func (j *journal) answered(unique uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if at := j.used[unique]; at != nil {
		delete(j.used, unique)
		// Only the length is erased, in one step: half of an ID could be the ID of another request.
		(*atomic.Uint32)(unsafe.Pointer(&at.head)).Store(0)
		j.free <- at
	}
}

// close leaves the table as it is for a successor. The reader must have stopped.
func (j *journal) close() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.used = nil
	return errors.Join(unix.Munmap(j.mem), j.file.Close())
}

// record is the content of a predecessor's slot.
type record struct {
	inHeader
	head    [requestSize]byte
	payload int64
}

// parseJournal returns the requests of a table for which waits reports true. Other slots may be half written.
func parseJournal(table []byte, waits func(unique uint64) (bool, error)) ([]record, error) {
	if len(table) != journalSlots*slotSize {
		return nil, fmt.Errorf("the request journal has %d bytes, expected %d", len(table), journalSlots*slotSize)
	}
	var list []record
	for ; len(table) > 0; table = table[slotSize:] {
		h, err := parseHeader(table, int(ne.Uint32(table)))
		if err != nil || h.unique == 0 || h.unique&interruptBit != 0 {
			continue
		}
		waiting, err := waits(h.unique)
		if err != nil {
			return nil, err
		}
		if !waiting {
			continue
		}
		if err := checkLength(h, table[inHeaderSize:]); err != nil {
			return nil, err
		}
		list = append(list, record{h, [requestSize]byte(table), int64(ne.Uint64(table[requestSize:]))})
	}
	return list, nil
}

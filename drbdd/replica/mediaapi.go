package replica

import (
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
)

// This file has the commands, actions and views of bad sectors and of the scrub.

// RepairCmd reports a range that something outside the core could not read from the backing disk. The reply comes when
// each bad block in it has been repaired, or cannot be repaired now. The caller then reads again to learn the result.
// A write of the core must not wait for the reply, because the repair may be waiting for that write.
type RepairCmd struct {
	Vol    int
	Sector uint64
	Size   uint32 // bytes
}

// ScrubCmd starts a scrub unless one is running, or cancels it. A scrub that cannot run yet waits: see ScrubView.Blocked.
type ScrubCmd struct {
	Vol  int
	Stop bool
	// Limit raises the number of chunks that may differ for this scrub to repair any. 0 leaves it as it is.
	Limit uint64
}

func (RepairCmd) verb() {}
func (ScrubCmd) verb()  {}

// Checksums is what the shell knows of the checksum file when it attaches a disk.
//
// The core records writes only in memory, by removing chunks from Known. The shell saves Known with Token after
// CloseDisk. The core puts Token into the super block before it writes any data, so the saved set is valid at the next
// attach exactly if its token is Super.ChecksumToken. After a crash, or after any other DRBD has used the disk, it is not.
type Checksums struct {
	Token uint64        // random, not 0, and new for each attach
	Known *chunksum.Set // the core owns it until CloseDisk; nil if there is no checksum file
}

// LoadSums reads a page of the checksum file. SumsDone answers it.
// The core has one LoadSums or StoreSums under way for each disk. CloseDisk does not wait for it, and no write does.
type LoadSums struct {
	Vol      int
	ID, Page uint64
	Expired  bool // No chunk of the page is known, and whatever the file has from before a crash is wanted.
}

// StoreSums replaces a page of the checksum file, which need not be durable until Known is saved. SumsDone answers it.
type StoreSums struct {
	Vol      int
	ID, Page uint64
	Sums     *chunksum.Page // belongs to the shell
}

// SumsDone ends LoadSums or StoreSums. After a failure the core forgets the checksums of that page.
type SumsDone struct {
	Vol  int
	ID   uint64
	OK   bool
	Sums *chunksum.Page // of LoadSums; belongs to the core
}

// SaveBlocks stores durably what a range of the disk holds before a repair replaces it. MetaDone answers it.
// The core frees Buf after the answer. CloseDisk does not wait for it, and no write does.
type SaveBlocks struct {
	Vol         int
	ID, Sector  uint64
	Size        uint32 // bytes
	Buf         Buf
	Replacement chunksum.Sum // the checksum of the new content
}

func (SaveBlocks) action() {}
func (LoadSums) action()   {}
func (StoreSums) action()  {}
func (SumsDone) event()    {}

// MediaView is the condition of this node's disk, in blocks of 4 KiB. Each change counts in Resource.Changes.
type MediaView struct {
	// Rewritten counts unreadable blocks, and Corrected blocks with wrong data, that were replaced by the peer's copy.
	// They and LastRepair are kept in the super block.
	Rewritten, Corrected uint64
	LastRepair           time.Time
	// Unreadable are the blocks that could not be repaired, because no UpToDate peer could read them. They include Lost.
	Unreadable []Run
	// Lost are the blocks for which the backing disk returns old data. Whoever reads that disk must treat them as errors.
	Lost []Run
}

// ScrubView is the state of the scrub, which is the same on both nodes except for Every and Blocked.
type ScrubView struct {
	Every       time.Duration // 0 if this node has no schedule
	Running     bool          // a scrub has started and not ended, even if it is blocked
	Blocked     string        // why a scrub that is running or due makes no progress; empty if it does
	Done, Total uint64        // bytes
	// Since is when the latest scrub started. Before the first one it is when the schedule was first seen.
	Since         time.Time
	Finished      time.Time   // the end of the last complete scrub; zero if there was none
	Current, Last ScrubResult // of the running scrub, and of the last complete one
	// OverLimit is the number of chunks that differ if they are too many for automatic repairs, and otherwise 0.
	OverLimit uint64 `json:",omitempty"`
}

// ScrubResult is what a scrub has found on both disks together.
type ScrubResult struct {
	Repaired   uint64 // blocks
	Undecided  uint64 // blocks that differ, and wait for the operator as after a verify
	Unreadable uint64 // blocks that neither disk can read
	Changed    uint64 // chunks that are equal on both disks, but have changed without a write
}

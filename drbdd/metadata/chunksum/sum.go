// Package chunksum has the checksums with which a scrub finds out which of two copies is right.
//
// The checksum of a chunk is the XOR of the hashes of its blocks. If the disks differ in several blocks of a chunk, the
// checksum can therefore choose a copy for each block, even when both disks are damaged.
package chunksum

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
)

// The sizes of blocks, chunks and pages. They are part of the wire protocol and of the checksum file.
const (
	BlockSize  = 4096
	Blocks     = 64 // in a chunk
	ChunkSize  = Blocks * BlockSize
	PageChunks = 256
	SumSize    = 16
)

// Algorithm is the name of Hashes in the Digest of a disk action.
const Algorithm = "drbdd-blocks"

// Sum is the hash of a block or the checksum of a chunk.
type Sum [SumSize]byte

// Page has the checksums of consecutive chunks.
type Page [PageChunks]Sum

// resumable is what each hash of the standard library implements.
type resumable interface {
	MarshalBinary() ([]byte, error)
	UnmarshalBinary(state []byte) error
}

// afterZeroBlock is the state of SHA-256 after zeroBlock. It spares the CPU the empty part of a disk.
var (
	zeroBlock      [BlockSize]byte
	afterZeroBlock = func() []byte {
		h := sha256.New()
		h.Write(zeroBlock[:])
		state, _ := h.(resumable).MarshalBinary() // It never fails.
		return state
	}()
)

// Hashes returns the hashes of the blocks of data, which was read at the given byte offset. A hash covers the offset
// too, because equal blocks would otherwise cancel each other in the checksum.
func Hashes(offset uint64, data []byte) []byte {
	out := make([]byte, 0, len(data)/BlockSize*SumSize+sha256.Size)
	h := sha256.New()
	var place [8]byte
	for at := 0; at < len(data); at += BlockSize {
		if block := data[at:min(at+BlockSize, len(data))]; bytes.Equal(block, zeroBlock[:]) {
			_ = h.(resumable).UnmarshalBinary(afterZeroBlock) // It has made that state.
		} else {
			h.Reset()
			h.Write(block)
		}
		binary.BigEndian.PutUint64(place[:], offset+uint64(at))
		h.Write(place[:])
		out = h.Sum(out)[:len(out)+SumSize]
	}
	return out
}

func (s *Sum) xor(other Sum) {
	for i := range s {
		s[i] ^= other[i]
	}
}

// Of returns the checksum of a chunk from the result of Hashes.
func Of(hashes []byte) (sum Sum) {
	for ; len(hashes) >= SumSize; hashes = hashes[SumSize:] {
		sum.xor(Sum(hashes))
	}
	return sum
}

package transport

import (
	"bytes"
	"hash/crc32"
	"slices"
	"strconv"

	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file carries a large frame over a path that drops large packets or IP fragments.

// TypePiece is the type of a message with a part of a frame.
const TypePiece = "NS_hbd_piece"

const (
	// pieceSize keeps a piece, with its header and encryption, near the size of a heartbeat that carries the status.
	pieceSize = 300
	// wholeUpTo is the size of the largest frame that is not split.
	wholeUpTo = 800
	maxPieces = 1<<16/pieceSize + 1
	// maxAssemblies bounds the frames of one peer that are incomplete at a time.
	maxAssemblies = 8
)

// Split returns the pieces of a large frame, and nothing for a small one.
func Split(frame []byte, dest string) (pieces []*message.Message) {
	parts := slices.Collect(slices.Chunk(frame, pieceSize))
	if len(frame) <= wholeUpTo || len(parts) > maxPieces {
		return nil
	}
	id := hex(uint64(crc32.ChecksumIEEE(frame)))
	for i, part := range parts {
		m := message.New("t", TypePiece, "dest", dest, "id", id, "n", strconv.Itoa(i), "of", strconv.Itoa(len(parts)))
		m.SetBin("data", part)
		pieces = append(pieces, m)
	}
	return pieces
}

// Assembler joins the pieces from one peer. The result has its own signature and sequence number.
type Assembler struct{ open []assembly }

type assembly struct {
	id    string
	parts [][]byte
}

// Add takes a piece, and returns the frame if that was its last missing one.
func (a *Assembler) Add(m *message.Message) []byte {
	n, errN := strconv.Atoi(m.Get("n"))
	count, errCount := strconv.Atoi(m.Get("of"))
	data := m.Bin("data")
	if errN != nil || errCount != nil || n < 0 || n >= count || count > maxPieces || len(data) > pieceSize {
		return nil
	}
	i := slices.IndexFunc(a.open, func(o assembly) bool { return o.id == m.Get("id") && len(o.parts) == count })
	if i < 0 {
		a.open = append(a.open[len(a.open)/maxAssemblies:], assembly{m.Get("id"), make([][]byte, count)})
		i = len(a.open) - 1
	}
	parts := a.open[i].parts
	if parts[n] = bytes.Clone(data); slices.ContainsFunc(parts, func(p []byte) bool { return len(p) == 0 }) {
		return nil
	}
	a.open = slices.Delete(a.open, i, i+1)
	return bytes.Join(parts, nil)
}

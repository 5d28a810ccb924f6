package sumfile

import (
	"encoding/binary"
	"errors"
	"hash/crc32"

	"example.org/classicha.git/drbdd/metadata/chunksum"
)

const (
	magic      = "DRBDDSUM"
	version    = 1
	headerSize = 32
	pageSize   = chunksum.PageChunks * chunksum.SumSize
	pageWords  = chunksum.PageChunks / 64
	entrySize  = 4 + 8*pageWords
	// batchPages is how many entries of the index are transferred at a time.
	batchPages = 4096
)

var (
	be         = binary.BigEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)

	errDamaged = errors.New("the file is damaged")
	errVersion = errors.New("the file has an unknown version")
)

// pageOffset is also the offset of the index of a file with that many pages.
func pageOffset(page int) int64 { return int64(page+1) * pageSize }

// pageCRC is never 0, which stands for a page that is not stored.
func pageCRC(data []byte) uint32 { return max(crc32.Checksum(data, castagnoli), 1) }

// transfer reads or writes all of data.
type transfer func(data []byte, offset int64) error

// index says which content each page must have, and which of its checksums are valid.
type index struct {
	crcs  []uint32
	known chunksum.Set
}

func (x *index) write(token uint64, write transfer) error {
	header := be.AppendUint32([]byte(magic), version)
	header = be.AppendUint64(be.AppendUint64(header, token), uint64(len(x.crcs)))
	crc := crc32.Checksum(header, castagnoli)
	for first := 0; first < len(x.crcs); first += batchPages {
		n := min(batchPages, len(x.crcs)-first)
		batch := make([]byte, 0, n*entrySize)
		for page := first; page < first+n; page++ {
			batch = x.appendEntry(batch, page)
		}
		crc = crc32.Update(crc, castagnoli, batch)
		if err := write(batch, pageOffset(len(x.crcs))+int64(first)*entrySize); err != nil {
			return err
		}
	}
	return write(be.AppendUint32(header, crc), 0)
}

func (x *index) appendEntry(b []byte, page int) []byte {
	var words [pageWords]uint64
	if x.crcs[page] != 0 && page*pageWords < len(x.known.Words) {
		copy(words[:], x.known.Words[page*pageWords:])
	}
	b = be.AppendUint32(b, x.crcs[page])
	for _, word := range words {
		b = be.AppendUint64(b, word)
	}
	return b
}

// readIndex returns an empty index with any error.
func readIndex(token, maxPages uint64, read transfer) (index, error) {
	header := make([]byte, headerSize)
	switch err := read(header, 0); {
	case err != nil:
		return index{}, err
	case [headerSize]byte(header) == [headerSize]byte{}:
		return index{}, ErrStale
	case string(header[:8]) != magic:
		return index{}, errDamaged
	case be.Uint32(header[8:]) != version:
		return index{}, errVersion
	case be.Uint64(header[12:]) != token || be.Uint64(header[20:]) > maxPages:
		return index{}, ErrStale
	}
	pages, crc := int(be.Uint64(header[20:])), crc32.Checksum(header[:28], castagnoli)
	x := index{make([]uint32, 0, pages), chunksum.Set{Words: make([]uint64, 0, pages*pageWords)}}
	for first := 0; first < pages; first += batchPages {
		batch := make([]byte, min(batchPages, pages-first)*entrySize)
		if err := read(batch, pageOffset(pages)+int64(first)*entrySize); err != nil {
			return index{}, err
		}
		for crc = crc32.Update(crc, castagnoli, batch); len(batch) > 0; batch = batch[entrySize:] {
			x.crcs = append(x.crcs, be.Uint32(batch))
			for i := range pageWords {
				x.known.Words = append(x.known.Words, be.Uint64(batch[4+8*i:]))
			}
		}
	}
	if crc != be.Uint32(header[28:]) {
		return index{}, errDamaged
	}
	return x, nil
}

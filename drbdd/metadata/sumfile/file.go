// Package sumfile stores the checksums of the scrub, in the format of docs/specs/checksum-file.md.
// All I/O has a time limit and happens in the writer process, so a file system that hangs cannot block the daemon.
package sumfile

import (
	"errors"
	"io/fs"
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/writer"
)

// The time limit of a method is timeout, plus batchTime for each read or write that has succeeded.
const (
	timeout   = 2 * time.Second
	batchTime = 50 * time.Millisecond
)

// These errors do not indicate a fault of the file or its file system.
var (
	ErrStale  = errors.New("the disk was not detached cleanly, or has been used without the file")
	ErrNoPage = errors.New("the page is not stored")
)

// File is the checksum file of one attached disk. Its methods must not be called concurrently.
type File struct {
	path string
	crcs []uint32
	late <-chan error // It receives the result of the last request that timed out.
}

// Open returns the chunks that were saved with the token. size is that of the disk in bytes. It creates nothing, and
// its results are usable even with an error, which only explains why no chunk is known.
func Open(path string, token, size uint64) (*File, *chunksum.Set, error) {
	f := &File{path: path}
	x, err := readIndex(token, size/(chunksum.PageChunks*chunksum.ChunkSize)+1, f.begin(writer.Request{Op: writer.OpReadAt}))
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	f.crcs = x.crcs
	return f, &chunksum.Set{Words: x.known.Words}, err
}

// Load returns exactly what the last Store of the page was given, or an error.
func (f *File) Load(page int) (*chunksum.Page, error) {
	if page >= len(f.crcs) || f.crcs[page] == 0 {
		return nil, ErrNoPage
	}
	sums, crc, err := f.read(page)
	if err == nil && crc != f.crcs[page] {
		return nil, errDamaged
	}
	return sums, err
}

// LoadExpired returns whatever the file has in the place of a page. The checksums can be old or damaged.
func (f *File) LoadExpired(page int) (*chunksum.Page, error) {
	sums, _, err := f.read(page)
	if err != nil {
		return nil, ErrNoPage
	}
	return sums, nil
}

func (f *File) read(page int) (sums *chunksum.Page, crc uint32, err error) {
	data := make([]byte, pageSize)
	if err := f.begin(writer.Request{Op: writer.OpReadAt})(data, pageOffset(page)); err != nil {
		return nil, 0, err
	}
	sums = new(chunksum.Page)
	for i := range sums {
		sums[i] = chunksum.Sum(data[i*chunksum.SumSize:])
	}
	return sums, pageCRC(data), nil
}

// Store replaces a page. After an error, the page is not stored.
func (f *File) Store(page int, sums *chunksum.Page) error {
	data := make([]byte, 0, pageSize)
	for _, sum := range sums {
		data = append(data, sum[:]...)
	}
	if page < len(f.crcs) {
		f.crcs[page] = 0
	}
	if err := f.begin(writer.Request{Op: writer.OpWriteAt, KeepFree: true})(data, pageOffset(page)); err != nil {
		return err
	}
	f.crcs = append(f.crcs, make([]uint32, max(page+1-len(f.crcs), 0))...)
	f.crcs[page] = pageCRC(data)
	// The page is of use after a power cut too. Nothing waits for this, because a busy file system would cost the page.
	writer.Submit(writer.Request{Op: writer.OpWriteAt, File: durable.File{Path: f.path, Mode: 0o600}, Sync: true})
	return nil
}

// Save records the known chunks of the stored pages for the next Open.
func (f *File) Save(token uint64, known *chunksum.Set) error {
	if len(f.crcs) == 0 {
		return nil
	}
	x := index{f.crcs, *known}
	return x.write(token, f.begin(writer.Request{Op: writer.OpWriteAt}))
}

// begin starts the time limit of a method. While an earlier request hangs, each transfer fails at once.
func (f *File) begin(r writer.Request) transfer {
	deadline := time.Now().Add(timeout)
	r.File = durable.File{Path: f.path, Mode: 0o600}
	return func(data []byte, offset int64) error {
		if f.late != nil && len(f.late) == 0 {
			return writer.ErrHangs
		}
		if r.Offset = offset; r.Op == writer.OpReadAt {
			r.Into = data
		} else {
			r.Data = data
		}
		result := writer.Submit(r)
		select {
		case err := <-result:
			deadline = deadline.Add(batchTime)
			return err
		case <-time.After(time.Until(deadline)):
			f.late = result
			return writer.ErrHangs
		}
	}
}

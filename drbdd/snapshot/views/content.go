package views

import (
	"errors"
	"io"

	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// content returns what the users of a view read.
func (s Spec) content(r *snapstore.Reader) io.ReaderAt {
	switch {
	case s.Refusal != nil:
		return refused{s.Refusal}
	case s.Salvage:
		r.AcceptSuspect = true
		return salvaged{r}
	}
	return r
}

type refused struct{ reason error }

func (r refused) ReadAt([]byte, int64) (int, error) { return 0, r.reason }

// salvaged returns zeros for the blocks that a snapshot has lost.
type salvaged struct{ snapshot io.ReaderAt }

func (s salvaged) ReadAt(p []byte, off int64) (int, error) {
	done, err := s.snapshot.ReadAt(p, off)
	if !isLostBlock(err) {
		return done, err
	}
	for done < len(p) {
		at := off + int64(done)
		block := p[done:min(len(p), done+int(snapstore.BlockSize-at%snapstore.BlockSize))]
		if n, err := s.snapshot.ReadAt(block, at); isLostBlock(err) {
			clear(block)
		} else if err != nil {
			return done + n, err
		}
		done += len(block)
	}
	return done, nil
}

// isLostBlock is false for the failure of a whole store, whatever has caused it.
func isLostBlock(err error) bool {
	return (errors.Is(err, snapstore.ErrUnreadable) || errors.Is(err, snapstore.ErrCorrupt)) && !errors.Is(err, snapstore.ErrInvalid)
}

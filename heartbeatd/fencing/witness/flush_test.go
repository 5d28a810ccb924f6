package witness

import (
	"errors"
	"testing"

	"example.org/classicha.git/tests/kit/flushtest"
)

// This also covers the helper process of package writer, which stores the votes and generations of heartbeatd.
func TestVoteIsFlushed(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		path := r.File("vote", 1)
		r.File(".vote.spare", 1)
		r.Expect("storing a vote", func() error {
			if problem := writeHolder(path, "serv-a"); problem != "" {
				return errors.New(problem)
			}
			return nil
		}, "pwrite .vote.spare", "fsync .vote.spare", "rename", "fsync .")
	})
}

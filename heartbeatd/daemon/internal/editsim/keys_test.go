package editsim

import (
	"testing"
	"time"
)

// After a reload, a peer can be active before it has reported its keys. It must not be taken for an old release, which
// never reports them. The test tries the change at every moment of a reload on a lossy network.
func TestNoNewSigningKeyBeforeThePeerHasReported(t *testing.T) {
	const keys = "\n1 sha1 first\n2 sha1 second\n"
	s := newScene(t, "off", monitored, twoLines)
	s.b.disk.keys = "auth 1" + keys
	s.edit(twoLines, s.b)
	s.b.disk.keys = "auth 2" + keys
	s.setPaths(0.1, nil)
	for range 30 {
		s.wait(10 * time.Second)
		s.a.disk.ext += "|# edited"
		_ = s.a.reload()
		for range 1500 {
			s.wait(time.Millisecond)
			if peers := s.b.core.EditState().Peers; len(peers) > 0 && peers[0].Keys == nil && s.b.reload() == nil {
				t.Fatal("b signs with a key that a does not have")
			}
		}
	}
	if s.b.reload() == nil {
		t.Error("the key is accepted although a has reported that it lacks it")
	}
}

package interop

import (
	"testing"

	"example.org/classicha.git/tests/lab/pair"
)

// TestReleaseAfterInterruptedFrame starts node1 while the release holds the first part of a serial frame. The pair
// fails if the release joins that part to the next frame, because it then logs an error about authkeys.
func TestReleaseAfterInterruptedFrame(t *testing.T) {
	t.Parallel()
	old := release(t)
	p := pair.New(t, pair.Config{Roles: [2]string{"ours", "ours"}, Media: "serial", Initdead: "30"})
	p.Cut(p.B)
	p.B.SetImage(old)
	p.Start(p.B)
	p.Must(p.Line(0).Inject(1, []byte(">>>\nt=status\nsrc=node1\nts=6b")))
	p.Start(p.A)
	p.Expect(pair.Home, bootLimit)
}

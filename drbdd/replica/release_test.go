package replica_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// A write that is frozen until the peer is fenced blocks the demotion until the shell abandons it.
func TestAbandonedWriteDoesNotBlockDemotion(t *testing.T) {
	f := primary(t, replica.ResourceAndStonith)
	f.cut()
	if got := f.writes(); got != unanswered {
		t.Fatalf("the write ended with %d", got)
	}
	f.do(replica.SecondaryCmd{})
	if role := f.r.View().Volumes[0].Role; role != wire.Primary {
		t.Fatalf("with a frozen write the node became %s", role)
	}
	f.do(replica.AbandonIO{})
	f.do(replica.SecondaryCmd{})
	if role := f.r.View().Volumes[0].Role; f.got != replica.EIO || role != wire.Secondary {
		t.Errorf("the write ended with %d and the node is %s, want EIO and Secondary", f.got, role)
	}
}

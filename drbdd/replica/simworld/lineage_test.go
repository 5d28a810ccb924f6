package simworld

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
)

// Nobody can have read the standby's copy, so the write that only the crashed Primary has can still take effect.
func TestPromotionThatLosesItsDiskDecidesNoOpenWrite(t *testing.T) {
	for skipped := range 12 { // Chance decides whether the failed write of the new UUID reaches the disk.
		s := mediaStory(false, func(*mutant) {})
		for range skipped {
			s.w.Intn(2)
		}
		loseDiskInPromotion(t, s)
	}
}

func loseDiskInPromotion(t *testing.T, s *revertStory) {
	p := s.p
	p.s.Forked = func(f Fork) { t.Errorf("a second history begins: %+v", f) }
	p.Cut(1, true)
	p.io(0, &request{op: replica.Write, sectors: perBlock, fua: true}, func(bool) {})
	s.wait(100 * time.Millisecond)
	p.PowerOff(0)
	s.await("the loss of the peer", func() bool { return !p.State(1).Met })
	s.wait(time.Second)
	p.SetDisk(1, true, false)
	s.promote(1)
	s.demote(1)
	p.SetDisk(1, false, false)
	p.Attach(1)
	s.boot(0)
	p.Cut(1, false)
	s.await("the resync", p.InSync)
	s.promote(1)
	if p.Err() != nil || (*p.Stats().Exceptions)[string(diskLostInPromotion)] == 0 {
		t.Errorf("the story must pass, and need the exception: %v", p.Err())
	}
}

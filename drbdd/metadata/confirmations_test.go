package metadata

import (
	"bytes"
	"testing"
)

func TestALowerCounterIsBehind(t *testing.T) {
	peer := Confirmations{Own: Confirmation{Disk: 2, Counter: 9}, Peer: Confirmation{Disk: 1, Counter: 9}}
	for own, want := range map[Confirmation]bool{{1, 8}: true, {1, 9}: false, {1, 10}: false, {3, 8}: false, {}: false} {
		if got := (&Confirmations{Own: own}).Behind(&peer); got != want {
			t.Errorf("%+v is behind: got %v, want %v", own, got, want)
		}
	}
}

func TestImagesOfOtherDisksAreBehind(t *testing.T) {
	survivor := Confirmations{Own: Confirmation{2, 90}, Peer: Confirmation{1, 50}}
	for name, c := range map[string]struct {
		own, peer Confirmation
		want      bool
	}{
		"an image of the survivor":        {Confirmation{2, 80}, Confirmation{1, 40}, true},
		"an image of its former disk":     {Confirmation{4, 80}, Confirmation{1, 40}, true},
		"an image of a replaced disk":     {Confirmation{3, 40}, Confirmation{2, 80}, true},
		"a new disk whose round was lost": {Confirmation{3, 51}, Confirmation{2, 89}, false},
		"a disk of another mirror":        {Confirmation{5, 40}, Confirmation{6, 40}, false},
	} {
		disk, invalidated := Confirmations{Own: c.own, Peer: c.peer}, survivor
		invalidated.Invalidate(0)
		if got := disk.Behind(&survivor); got != c.want || survivor.Behind(&disk) || disk.Behind(&invalidated) {
			t.Errorf("%s: behind is %t, the reverse %t, and after invalidate %t", name, got, survivor.Behind(&disk), disk.Behind(&invalidated))
		}
	}
}

func TestSuperblockKeepsConfirmationsUntilItIsInvalidated(t *testing.T) {
	s := Superblock{Magic: MagicClean, Health: "health", Confirmations: Confirmations{Own: Confirmation{1, 2}, Peer: Confirmation{3, 4}, Settled: 6}}
	if got, err := ParseSuperblock(s.Append(nil)); err != nil || got != s {
		t.Errorf("got %+v and %v, want %+v", got.Confirmations, err, s.Confirmations)
	}
	if s.Invalidate(); s.Confirmations.Peer != (Confirmation{}) {
		t.Error("an invalidated disk would refuse the data of a reverted peer")
	}
}

func FuzzParseConfirmations(f *testing.F) {
	whole := (&Confirmations{Own: Confirmation{1, 2}, Settled: 3}).Append(nil)
	f.Add(whole)
	f.Add(whole[:len(whole)-1])
	f.Fuzz(func(t *testing.T, b []byte) {
		c, ok := ParseConfirmations(b)
		if ok != (len(b) >= len(whole)) || ok && !bytes.HasPrefix(b, c.Append(nil)) {
			t.Fatalf("got %+v and %v for %x", c, ok, b)
		}
	})
}

package message

import "testing"

func TestSeal(t *testing.T) {
	a := &Keys{Current: 1, ByNum: map[int]Key{1: {SHA1, []byte("secret")}, 2: {MD5, []byte("old")}}}
	b := &Keys{Current: 2, ByNum: a.ByNum} // while keys are changed, nodes sign with different ones
	c := &Keys{Current: 1, ByNum: map[int]Key{1: {SHA1, []byte("another")}}}
	for _, k := range []*Keys{a, b} {
		seal := k.Seal("text")
		if !a.Sealed(seal, "text") || !b.Sealed(seal, "text") || a.Sealed(seal, "Text") || b.Sealed(seal, "") {
			t.Errorf("%q does not tell texts apart", seal)
		}
	}
	if a.Seal("text") == c.Seal("text") {
		t.Error("a seal does not depend on the secret")
	}
	if !c.Sealed(b.Seal("text"), "x") || !a.Sealed("", "x") || !a.Sealed("1", "x") || !(*Keys)(nil).Sealed("1:2", "x") {
		t.Error("what nobody can compare is no difference")
	}
}

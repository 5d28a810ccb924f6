package transport

import (
	"bytes"
	"slices"
	"testing"

	"example.org/classicha.git/heartbeatd/wire/message"
)

// FuzzPieces checks that a stray piece neither crashes the assembler nor disturbs another frame.
func FuzzPieces(f *testing.F) {
	f.Add([]byte("frame"), "0", "2")
	f.Add([]byte{0}, "-1", "99999999999")
	f.Fuzz(func(t *testing.T, data []byte, n, count string) {
		var a Assembler
		stray := message.New("id", "stray", "n", n, "of", count)
		stray.SetBin("data", data)
		frame := append(make([]byte, wholeUpTo+1), data[:min(len(data), 5000)]...)
		var got []byte
		for _, piece := range slices.Backward(Split(frame, "b")) {
			a.Add(stray)
			got = a.Add(piece)
		}
		if !bytes.Equal(got, frame) {
			t.Errorf("%d bytes have become %d", len(frame), len(got))
		}
	})
}

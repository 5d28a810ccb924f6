package disktest

import (
	"bytes"
	"testing"
)

type countingMedium struct {
	medium
	writes int
}

func (m *countingMedium) write(p []byte, off int64) {
	m.writes++
	m.medium.write(p, off)
}

func TestFlushJoinsAdjacentBlocks(t *testing.T) {
	d := New(1<<20, Options{})
	m := &countingMedium{medium: d.stable}
	d.stable = m
	data := append(make([]byte, 8192), bytes.Repeat([]byte{1}, 8192)...)
	for _, off := range []int64{0, 64 << 10} {
		if _, err := d.WriteAt(data, off); err != nil {
			t.Fatal(err)
		}
	}
	want := d.Content()
	if err := d.Sync(); err != nil || !bytes.Equal(d.Content(), want) {
		t.Fatalf("the flush has failed or changed the content: %v", err)
	}
	if m.writes != 4 {
		t.Errorf("the flush took %d writes, want two of zeroes and two of data", m.writes)
	}
}

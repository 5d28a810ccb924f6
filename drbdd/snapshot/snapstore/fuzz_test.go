package snapstore

import (
	"bytes"
	"encoding/hex"
	"strings"
	"testing"
	"time"
)

func encodeIndex(x *index) (b []byte) {
	x.dump(func(r record) { b = r.append(b) })
	return b
}

func sampleRecords() (b []byte) {
	for _, r := range []record{
		createRecord{1, time.Unix(2, 3), "a", "b", []Volume{{4, page}}}, protectRecord{1, true},
		dataRecord{keyOf(4, 0), slotRef{5, 6}}, zeroRecord{keyOf(4, 64), 7}, sealRecord("c"), lastIDRecord(8), deleteRecord(1),
	} {
		b = r.append(b)
	}
	return b
}

// The vector follows the tables of snapshot-store 3 and 5. Stored files depend on it.
func TestFormatVersion1(t *testing.T) {
	want := strings.Join(strings.Fields(`4452424444534e50 00000001
		0000000000000001 0000000000000002 0000000000000003 0000000000000004
		0000000000000005 0000000000000006 0000000000000007 0000000000000008
		01 0000000000000001 0000000000000002 00000003 0161 0162 0001 0004 0000000000001000
		03 0000000000000001 01
		04 0004000000000000 00000005 00000006
		05 0004000000000040 0000000000000007
		06 0001 63
		07 0000000000000008
		02 0000000000000001`), "")
	h := header{geometry{1, 2, 3, 4, 5}, 6, 7, 8, true}
	if got := hex.EncodeToString(append(h.append(nil)[:headerSize-4], sampleRecords()...)); got != want {
		t.Errorf("got\n%s, want\n%s", got, want)
	}
}

// FuzzRecords requires that a checkpoint reproduces any index that records can produce.
func FuzzRecords(f *testing.F) {
	f.Add(sampleRecords())
	f.Add(append(createRecord{id: 1, name: "a"}.append(nil), version2Records()...))
	f.Fuzz(func(t *testing.T, b []byte) {
		x, again := newIndex(tinyGeometry(8, 8)), newIndex(tinyGeometry(8, 8))
		if records, err := parseRecords(b); err != nil || x.apply(records) != nil {
			return
		}
		records, err := parseRecords(encodeIndex(x))
		must(t, err)
		must(t, again.apply(records))
		if !bytes.Equal(encodeIndex(x), encodeIndex(again)) || x.slots.count != again.slots.count || x.zeroGroups != again.zeroGroups {
			t.Fatal("the checkpoint differs from the index")
		}
	})
}

// FuzzOpen overwrites a part of a store, which must then fail or return the right data.
func FuzzOpen(f *testing.F) {
	f.Add(uint16(0), []byte(magic))
	f.Add(uint16(logOff), []byte{0, 0, 0, 9})
	f.Fuzz(func(t *testing.T, off uint16, damage []byte) {
		x := newFixture(t, 2)
		must(t, x.write(0, 2))
		must(t, x.Close())
		copy(x.file.durable[int(off)%len(x.file.durable):], damage)
		_ = x.reopen(x.file.durable) // It fails the test on wrong data.
	})
}

// FuzzHeader adds the checksum, so that the fuzzer reaches the checks of the layout.
func FuzzHeader(f *testing.F) {
	f.Add((&header{geometry: tinyGeometry(2, 2)}).append(nil)[:headerSize-4])
	f.Fuzz(func(t *testing.T, b []byte) {
		b = be.AppendUint32(bytes.Clone(b), checksum(b))
		if h, err := parseHeader(b); err == nil && !bytes.HasPrefix(b, h.append(nil)) {
			t.Fatalf("%+v does not encode to its source", h)
		}
	})
}

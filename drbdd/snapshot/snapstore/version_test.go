package snapstore

import (
	"bytes"
	"compress/gzip"
	"encoding/hex"
	"io"
	"os"
	"strings"
	"testing"
	"time"
)

func version2Records() (b []byte) {
	for _, r := range []record{
		sourceRecord{"a", "b", time.Unix(2, 3)}, flagsRecord{1, Exported | Distrusted}, markRecord{1, suspect, keyOf(4, 64), 5}, warningRecord{time.Unix(6, 7), "c"},
	} {
		b = r.append(b)
	}
	return b
}

// The vector follows the table of snapshot-store 5.
func TestFormatVersion2(t *testing.T) {
	want := strings.Join(strings.Fields(`08 0161 0162 0000000000000002 00000003
		09 0000000000000001 05
		0a 0000000000000001 01 0004000000000040 0000000000000005
		0b 0000000000000006 00000007 0001 63`), "")
	if got := hex.EncodeToString(version2Records()); got != want {
		t.Errorf("got\n%s, want\n%s", got, want)
	}
}

func chunksOf(values ...byte) (b []byte) {
	for _, v := range values {
		b = append(b, bytes.Repeat([]byte{v}, defaultChunk)...)
	}
	return b
}

// The code of commit 59d8a0e8 wrote the file. It has copies, a zero chunk, a seal, and a deleted and a protected snapshot.
func TestStoreOfVersion1(t *testing.T) {
	packed, err := os.ReadFile("testdata/version1.snap.gz")
	must(t, err)
	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	must(t, err)
	image, err := io.ReadAll(unpacked)
	must(t, err)
	file := newMedium(image)
	for round, name := range []string{"first", "second"} {
		s, err := Open(file, Options{})
		must(t, err)
		must(t, s.Attach(0, newMedium(chunksOf(4, 1, 3)), 3*defaultChunk))
		list := s.List()
		if len(list) != 2+round || list[0].Name != "monday" || !list[0].Protected || list[0].UniqueID != "a866b0a1c0cdb3c4f58a3826d3ba8d9d" || string(s.Seal()) != "seal" {
			t.Fatalf("the store has %+v and the seal %q", list, s.Seal())
		}
		for i, want := range [][]byte{chunksOf(1, 1, 0), chunksOf(2, 1, 3)} {
			r, err := s.OpenReader(list[i].Name, 0)
			must(t, err)
			if got, err := io.ReadAll(io.NewSectionReader(r, 0, r.Size())); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s has changed: %v", list[i].Name, err)
			}
		}
		if got := be.Uint32(file.durable[len(magic):]); int(got) != 1+round {
			t.Errorf("the file has version %d after %d new snapshots", got, round)
		}
		_, err = s.Create(name, "", time.Now(), Source{Node: "serv-a"})
		must(t, err)
		must(t, s.Close())
	}
}

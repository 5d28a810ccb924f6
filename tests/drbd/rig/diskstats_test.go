package rig

import "testing"

const diskStatsLine = "     108        0     4280       12     2051        3    16408      240        0      310      300        0        0        0        0       17       48\n"

func TestParseDiskStats(t *testing.T) {
	got, err := parseDiskStats(diskStatsLine)
	if want := (DiskStats{WrittenBytes: 16408 * 512, Flushes: 17}); got != want || err != nil {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	if _, err := parseDiskStats("1 2 3 4 5 6 7 8 9 10 11\n"); err == nil {
		t.Error("statistics without flushes were accepted")
	}
}

func FuzzParseDiskStats(f *testing.F) {
	f.Add(diskStatsLine)
	f.Fuzz(func(t *testing.T, text string) {
		if got, err := parseDiskStats(text); err != nil && got != (DiskStats{}) {
			t.Errorf("got %+v beside the error %v", got, err)
		}
	})
}

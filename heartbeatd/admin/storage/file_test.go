package storage

import "testing"

func TestSizes(t *testing.T) {
	for text, want := range map[string]int64{"10G": 10 << 30, "10g": 10 << 30, "10 GiB": 10 << 30, "1.5GB": 3 << 29, "32M": 32 << 20, "2T": 2 << 40,
		"": 0, "10": 0, "31M": 0, "-1G": 0, "1e3G": 0, "9999999T": 0, "1,5G": 0} {
		if got, err := ParseSize(text); got != want || (err == nil) != (want > 0) {
			t.Errorf("%q: got %d and %v", text, got, err)
		}
	}
}

func FuzzSize(f *testing.F) {
	f.Add("1.5GiB")
	f.Fuzz(func(t *testing.T, text string) {
		if size, err := ParseSize(text); err == nil && (size < smallestDisk || size%(1<<20) != 0) {
			t.Errorf("%q gives %d", text, size)
		}
	})
}

func TestAFullDiskIsNoAdviceToShrinkAMirror(t *testing.T) {
	f := &File{Exists: true, Allocated: 128 << 20, Type: "ext4", Total: 400 << 20, Free: 124 << 20}
	if _, remedy := f.Unfit("/var/lib/drbd/a.img", 256<<20); remedy != "free 204M there" {
		t.Error(remedy)
	}
}

package manifest

import (
	"reflect"
	"testing"
)

func TestPatterns(t *testing.T) {
	p := NewPatterns([]string{"/etc/app", "/etc/*.d/[a]?.conf"})
	for name, want := range map[string]bool{
		"/etc/app": true, "/etc/app/.x/y": true, "/etc/apple": false, "/etc": false,
		"/etc/x.d/[a]1.conf": true, "/etc/x.d/a1.conf": false, "/etc/.x.d/[a]1.conf": false, "/etc/x.d": false,
	} {
		if got := p.Cover(name); got != want {
			t.Errorf("Cover(%q) = %t, want %t", name, got, want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	m := &Manifest{Roots: []string{"/etc/a"}, Excluded: []string{"/etc/a/*"}, Lines: "1",
		Entries: []Entry{{Path: "/etc/a\n\xff", Kind: File, Mode: 0o4755, User: "u", Group: "g", Sum: "s", Stock: true, Target: Target{File, "t"}}}}
	if back, err := Decode(m.Encode()); err != nil || !reflect.DeepEqual(back, m) {
		f.Fatalf("%+v comes back as %+v, %v", m, back, err)
	}
	f.Add(m.Encode(), true)
	f.Add("2\x00root\x00/\x009\x00entry\x00/a\x00f\x00644\x00u\x00g\x00s\x00true\x00later\x002\x00later\x00x\x00", false)
	f.Fuzz(func(t *testing.T, text string, packed bool) {
		got, err := Decode(text)
		if !packed {
			got, err = parse(text)
		}
		if err != nil {
			return
		}
		if again, err := Decode(got.Encode()); err != nil || !reflect.DeepEqual(again, got) {
			t.Errorf("%+v comes back as %+v, %v", got, again, err)
		}
		if d := Compare(got, got); len(d) > 0 {
			t.Errorf("%+v differs from itself: %+v", got, d)
		}
		Topmost(Compare(got, m))
	})
}

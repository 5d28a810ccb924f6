package addrword

import "testing"

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"192.0.2.1/eth0", "192.0.2.1/255.255.255.0/eth0:0/192.0.2", "fd00::1/064/eth0"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		w, err := Parse(text)
		if err != nil || !w.Prefix.Addr().IsValid() {
			return
		}
		if again, err := Parse(w.Prefix.String() + "/" + w.NIC); err != nil || again.Prefix != w.Prefix || again.NIC != w.NIC {
			t.Errorf("%q gives %+v, and that gives %+v, %v", text, w, again, err)
		}
	})
}

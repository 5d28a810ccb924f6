package vip

import (
	"fmt"
	"strings"
	"testing"
)

var words = map[string]string{
	"10.0.0.3":                                        "{10.0.0.3  false} true",
	"10.0.0.3/24/10.0.0.255":                          "{10.0.0.3  true} true",
	"IPaddr2::10.0.0.3/24/eth0:1":                     "{10.0.0.3 eth0 false} true",
	"IPv6addr::2001:db8::3/64/bond0.7":                "{2001:db8::3 bond0.7 false} true",
	"OCF::heartbeat:IPaddr2::v::ip=10.0.0.3::nic=br0": "{10.0.0.3 br0 false} true",
	"IPsrcaddr::10.0.0.3":                             "{invalid IP  false} false",
	"nginx":                                           "{invalid IP  false} false",
}

func TestParse(t *testing.T) {
	for word, want := range words {
		if got := fmt.Sprint(Parse(word)); got != want {
			t.Errorf("%s: got %s, want %s", word, got, want)
		}
	}
}

func TestIsRoute(t *testing.T) {
	for word, want := range map[string]bool{"IPsrcaddr::10.0.0.3": true, "OCF::heartbeat:Route::r": true, "OCF::Route::r": true, "OCF::Dummy::Route": false} {
		if IsRoute(word) != want {
			t.Errorf("%s: want %v", word, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for word := range words {
		f.Add(word)
	}
	f.Fuzz(func(t *testing.T, word string) {
		if v, ok := Parse(word); ok != v.IP.IsValid() || strings.Contains(v.Interface, ":") {
			t.Errorf("%q: %+v, %v", word, v, ok)
		}
	})
}

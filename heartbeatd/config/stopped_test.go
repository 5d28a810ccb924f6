package config

import (
	"slices"
	"testing"
)

func TestStoppedNamesOneKnownGroup(t *testing.T) {
	h := &Haresources{Groups: []Group{{Home: "a", Key: "web"}, {Home: "a", Key: "drbddisk::r0", Name: "db"}}}
	for text, want := range map[string][]int{
		"stopped db": {1}, "stopped a/web # for a repair\nstopped drbddisk::r0": {0, 1},
		"stopped": nil, "stopped bd": nil, "stopped db web": nil, "stopped all": nil,
	} {
		e, parsed := ParseExt("haext.cf", []byte(text+"\n"))
		got, resolved := resolveStopped(e, h)
		if refused := parsed.Refused() || resolved.Refused(); !slices.Equal(got, want) || refused != (want == nil) {
			t.Errorf("%q: got %v, %v, %v; want %v", text, got, parsed, resolved, want)
		}
	}
}

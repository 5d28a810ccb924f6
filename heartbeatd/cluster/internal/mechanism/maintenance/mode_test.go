package maintenance

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

func TestDecode(t *testing.T) {
	since := time.Unix(0x6b000000, 0)
	for value, want := range map[string]model.Maintenance{
		"1:6b000000:":             {Since: since},
		"1:6b000000:until 10:30":  {Since: since, Reason: "until 10:30"},
		"2:6b000000:two\nlines":   {Since: since, Reason: "two lines", Left: true},
		"0":                       {},
		"1:6b000000":              {},
		"1:-5:negative":           {},
		"1:fffffffffffff:too far": {},
	} {
		if got := Decode(value); got != want {
			t.Errorf("Decode(%q) = %+v, want %+v", value, got, want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, seed := range []string{"0", "1:6b000000:kernel update", "2:1:a|b\n\xff"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		m := Decode(value)
		if strings.ContainsAny(m.Reason, "|\n\x1b") {
			t.Errorf("the reason %q has a separator or a control character", m.Reason)
		}
		if again := Decode(m.Encode(m.Left)); !again.Since.Equal(m.Since) || again.Left != m.Left {
			t.Errorf("%+v is read back as %+v", m, again)
		}
	})
}

package config

import (
	"strings"
	"testing"
)

func TestArbitrationMistakes(t *testing.T) {
	ha, _ := ParseHA("ha.cf", []byte("node a b\nkeepalive 1\ndeadtime 10\nstonith_host * null a b\n"), Env{})
	for text, want := range map[string]string{
		"track_copies yes\nfailover_lease 25s\n":                   "",
		"track_copies yes\nfailover_lease 20s\nstonith_delay 5s\n": "use at least 24s",
		"failover_lease 25s\n":                                     "needs track_copies",
		"failover_lease 25s\nno_quorum stop\nwitness w\n":          "the witness decides",
		"no_quorum_pause yes\n":                                    "needs a witness",
	} {
		ext, _ := ParseExt("haext.cf", []byte(text))
		var got strings.Builder
		for _, f := range checkArbitration(ext, ha) {
			got.WriteString(f.Text + "; " + f.Remedy)
		}
		if !strings.Contains(got.String(), want) || want == "" && got.Len() > 0 {
			t.Errorf("%q: got %q, want %q", text, &got, want)
		}
	}
}

package change

import (
	"encoding/base64"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/remote"
)

// stored runs the scripts of a node in a temporary directory, and returns the archive that the node would send.
func stored(t testing.TB, scripts ...string) []byte {
	t.Helper()
	script := strings.ReplaceAll("set -e\n("+strings.Join(scripts, "\n)\n(")+"\n)\n"+readHistoryScript, config.StateDir, t.TempDir())
	out, code, err := remote.Open(false).Exec(t.Context(), "", script, time.Minute)
	archive, decodeErr := base64.StdEncoding.DecodeString(out)
	if code != 0 || err != nil || decodeErr != nil {
		t.Fatal(out, err, decodeErr)
	}
	return archive
}

func sampleRecord() *record {
	return &record{Version: 1, ID: "000007-abcd", Title: "hb stop `exit 1`", Phase: pending,
		old: map[string]files.Set{"a": {ext: "\xff\x00'\\"}}, next: map[string]files.Set{"a": {"drbd.d/$(exit 1) '.res": "%s\n"}}, found: map[string]files.Set{"a": {ext: ""}}}
}

func TestAChangeIsReadAsItWasStored(t *testing.T) {
	r := sampleRecord()
	store := r.storeScript(nil)
	r.Phase = applied
	if h := parseHistory(stored(t, store, r.phaseScript(), store, r.phaseScript())); len(h) != 1 || !reflect.DeepEqual(h[0], r) {
		t.Errorf("read %+v, want %+v", h.last(), r)
	}
}

func FuzzHistory(f *testing.F) {
	f.Add(stored(f, sampleRecord().storeScript(nil)))
	f.Fuzz(func(t *testing.T, archive []byte) {
		for _, r := range history(nil).with(parseHistory(archive)) {
			if !validID.MatchString(r.ID) || !slices.Contains(phases, r.Phase) {
				t.Errorf("%q and %q would be used in a script", r.ID, r.Phase)
			}
		}
	})
}

package resource

import (
	"strings"
	"testing"
)

// The peer takes a paused group for stopped, so a resource that would keep running must fail the pause.
func TestPauseRefusesWhatCannotBeFrozen(t *testing.T) {
	e := newEnv(t, quick(Options{}))
	e.script("LabRsc", labScript)
	e.script("IPaddr", labScript)
	for _, word := range []string{"LabRsc::a", "Filesystem::/dev/sdc::/shared::ext4"} {
		resume, err := e.r.PauseGroup(t.Context(), group("node1", "drbddisk::r0", "192.0.2.10", word), GroupOptions{})
		if err == nil || !strings.HasPrefix(err.Error(), word) {
			t.Errorf("%s: the pause has returned %v", word, err)
		}
		if err := resume(); err != nil || e.calls() != "" {
			t.Errorf("%s: the refused pause has run %q: %v", word, e.calls(), err)
		}
	}
}

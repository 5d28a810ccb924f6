package evidence

import (
	"testing"

	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/status/proof"
)

func TestStandbyNeedsAWorkingDrbdadm(t *testing.T) {
	h := Host{plan: proof.Plan{Enabled: true}}
	for program, works := range map[string]bool{"true": true, "false": false, "/missing/drbdadm": false} {
		t.Setenv("DRBDADM", program)
		if got := h.Lacks(t.Context(), resource.ParseWord("drbddisk::r0")); (got == "") != works {
			t.Errorf("%s: got %q", program, got)
		}
	}
}

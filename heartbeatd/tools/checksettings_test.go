package tools

import (
	"bytes"
	"strings"
	"testing"
)

func TestCheckAdvisesWhatTuneWouldChange(t *testing.T) {
	var stdout, stderr bytes.Buffer
	code := Check(checkDir(t, map[string]string{
		"nodeinfo": "alpha\n",
		"ha.cf":    "logfacility local0\nkeepalive 1\nwarntime 5\ndeadtime 10\nucast lo 127.0.0.2\nserial /dev/tty\nnode alpha beta\nauto_failback on\nstonith_host * null beta\n",
		"authkeys": "auth 1\n1 sha1 x\n", "haresources": "alpha Mine::1\n", "resource.d/Mine": "#!/bin/sh\n",
	}), &stdout, &stderr)
	for _, want := range []string{"noticed after 10 s instead of 3 s", `run "hb tune" to get monitor all in haext.cf`, "hb witness HOST"} {
		if code != 0 || !strings.Contains(stdout.String(), want) {
			t.Errorf("exit code %d, want 0 and %q in:\n%s", code, want, stdout.String())
		}
	}
}

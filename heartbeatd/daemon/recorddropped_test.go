package daemon

import (
	"fmt"
	"strings"
	"testing"
)

func TestDroppedLinesAreReportedOnce(t *testing.T) {
	var warnings []string
	k := &recordKeeper{lines: make(chan recordLine, 1), warn: func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }}
	for range 4 {
		k.Note("heartbeat", "text")
	}
	k.reportDropped()
	k.reportDropped()
	if len(warnings) != 1 || !strings.Contains(warnings[0], "up to 3 lines") {
		t.Errorf("got the warnings %q, want one about 3 lines", warnings)
	}
}

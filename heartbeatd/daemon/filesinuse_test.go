package daemon

import (
	"os"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/daemon/internal/guard"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
)

func TestCrashDoesNotApplyAnEdit(t *testing.T) {
	n := newTestNode(t, mediatest.NewHub(1), "node1")
	d := n.prepare(options{})
	defer d.log.Close()
	if err := os.MkdirAll(n.paths.Run, 0o755); err != nil {
		t.Fatal(err)
	}
	d.restarts = guard.NewAutoRestart("/nonexistent", n.paths.restartMarker(), time.Second, nil)
	d.keepFilesInUse()
	n.rewrite("haresources", func(string) string { return "node1 Typo\n" })
	n.until("the copy is written", func() bool { return readFilesInUse(n.paths) != nil })
	if l, _ := loadFor(n.paths.Conf, options{crashed: readFilesInUse(n.paths)}); l.Resources.Groups[0].Key != "Rsc::a" {
		t.Errorf("the next daemon would run %s", l.Resources.Format())
	}
	d.finish()
	n.until("a clean exit removes the copy", func() bool { return readFilesInUse(n.paths) == nil })
}

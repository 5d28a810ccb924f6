package writer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/tests/kit/sickfs"
	"example.org/classicha.git/tests/kit/testkit"
)

func startProcess(t *testing.T) {
	t.Helper()
	if err := Start((*exec.Cmd).Start); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { Stop(0) })
}

func content(path string) string {
	b, _ := os.ReadFile(path)
	return string(b)
}

func TestWatchReportsEachSicknessAndSavesAfterwards(t *testing.T) {
	disk := sickfs.Ext4(t, t.TempDir())
	startProcess(t)
	reports := make(chan error, 16)
	go Watch(t.Context(), disk.Dir, func(err error) { reports <- err })
	expect := func(want error) {
		t.Helper()
		testkit.Eventually(t, fmt.Sprint("the report is ", want), func() bool { return len(reports) > 0 && errors.Is(<-reports, want) })
	}
	readOnly := func() { testkit.Eventually(t, "the remount works", func() bool { return disk.ReadOnly() == nil }) }
	for i, c := range []struct {
		sicken, heal func()
		want         error
	}{{disk.Fill, disk.Free, syscall.ENOSPC}, {readOnly, disk.ReadWrite, syscall.EROFS}, {disk.Freeze, disk.Thaw, ErrHangs}} {
		f := durable.File{Path: filepath.Join(disk.Dir, fmt.Sprint("state", i)), Mode: 0o600}
		c.sicken()
		Keep(Request{Op: OpWrite, File: f, Data: []byte("new\n")})
		expect(c.want)
		if b, err := ReadFile(f.Path); string(b) != "new\n" || len(Unsaved()) != 1 {
			t.Errorf("%v: read %q (%v) with %d unsaved, want the content from memory", c.want, b, err, len(Unsaved()))
		}
		c.heal()
		expect(nil)
		testkit.Eventually(t, "the content is saved", func() bool { return content(f.Path) == "new\n" && len(Unsaved()) == 0 })
	}
}

func TestTheWriterOfAnEarlierDaemonCannotUndoAWrite(t *testing.T) {
	disk := sickfs.Ext4(t, t.TempDir())
	f := durable.File{Path: filepath.Join(disk.Dir, "vote"), Mode: 0o600}
	log := &Log{Path: filepath.Join(disk.Dir, "log"), Mode: 0o600}
	startProcess(t)
	if err := Write(f, []byte("first\n")); err != nil {
		t.Fatal(err)
	}
	disk.Freeze()
	for i := range 20 {
		Submit(Request{Op: OpWrite, File: f, Data: fmt.Appendf(nil, "stale %d\n", i)})
		_, _ = log.Write([]byte("line\n"))
	}
	old := Stop(time.Second)
	if old == 0 {
		t.Fatal("the writer has ended although the file system is frozen")
	}
	startProcess(t)
	result := Submit(Request{Op: OpWrite, File: f, Data: []byte("newest\n")})
	disk.Thaw()
	if err := <-result; err != nil {
		t.Fatal(err)
	}
	testkit.Eventually(t, "the old writer has ended", func() bool { return syscall.Kill(old, 0) != nil })
	if got := content(f.Path); got != "newest\n" {
		t.Errorf("the file has %q, want the newest content", got)
	}
	if got := strings.Count(content(log.Path), "line\n"); got != 20 {
		t.Errorf("the log has %d lines, want all 20", got)
	}
}

func TestAKilledWriterIsReplaced(t *testing.T) {
	startProcess(t)
	killed := current.child
	if err := syscall.Kill(killed.pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	<-killed.ended
	dir := t.TempDir()
	testkit.Eventually(t, "writes work again", func() bool { return Try(context.Background(), dir) == nil })
}

func TestRequestsDoNotPileUp(t *testing.T) {
	var q queue
	for range 100 {
		for _, op := range []Op{OpWrite, OpRemove, OpReserve} {
			_, _ = q.add(job{Request: Request{Op: op}})
		}
	}
	if len(q.jobs) != 2 || q.jobs[0].Op != OpRemove {
		t.Errorf("%d requests wait, want the last change and one reservation", len(q.jobs))
	}
	_, _ = q.add(job{Request: Request{Op: opAppend, Data: make([]byte, maxLogBacklog+1)}})
	if _, err := q.add(job{Request: Request{Op: opAppend}}); !errors.Is(err, ErrHangs) {
		t.Errorf("a line behind a full backlog: %v, want it refused", err)
	}
}

func TestRetryDoesNotReplaceAWaitingRequest(t *testing.T) {
	disk := sickfs.Ext4(t, t.TempDir())
	f := durable.File{Path: filepath.Join(disk.Dir, "state"), Mode: 0o600}
	disk.Freeze()
	Submit(Request{Op: OpReserve, File: f}) // It hangs, so the write has to wait.
	result := Keep(Request{Op: OpWrite, File: f, Data: []byte("new\n")})
	retry()
	disk.Thaw()
	if err := <-result; err != nil || content(f.Path) != "new\n" {
		t.Errorf("the write ended with %v, and the file has %q", err, content(f.Path))
	}
}

package daemon

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/sickfs"
)

func TestAHandlerInStateDFailsAndIsNotRepeated(t *testing.T) {
	disk, dir := sickfs.Ext4(t, t.TempDir()), t.TempDir()
	helper, calls := filepath.Join(dir, "helper"), filepath.Join(dir, "calls")
	if err := os.WriteFile(helper, []byte("#!/bin/sh\necho call >>"+calls+"; : >"+disk.Dir+"/fenced\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	disk.Freeze()
	s := testServer(t)
	s.set.Helper = helper
	for range 2 {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		r := &resource{s: s, name: "r0", ctx: ctx}
		if code, _ := r.runHelper("fence-peer", "r0", false); code != exitKilled {
			t.Errorf("exit code %d, want %d", code, exitKilled)
		}
		cancel()
	}
	if b, _ := os.ReadFile(calls); strings.Count(string(b), "call") != 1 {
		t.Errorf("calls: %q, want one", b)
	}
}

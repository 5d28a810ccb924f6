package durable

import (
	"os"
	"testing"

	"example.org/classicha.git/tests/kit/flushtest"
)

// Without the first fsync, a crash can leave the new name without its content. Without the second, it can undo the rename.
func TestReplaceFlushesAroundTheRename(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		tmp, err := os.Create(r.Dir + "/tmp")
		if err != nil {
			t.Fatal(err)
		}
		r.Expect("Replace", func() error { return Replace(r.Dir+"/state", tmp, []byte("new")) }, "fsync tmp", "rename", "fsync .")
	})
}

func TestEveryChangeOfAFileIsFlushed(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		f := File{Path: r.Dir + "/state", Mode: 0o600}
		write := func(text string) func() error { return func() error { return f.Write([]byte(text)) } }
		replaced := []string{"pwrite .state.spare", "fsync .state.spare", "rename", "fsync ."}
		r.Expect("the first write", write("one\n"), replaced...)
		r.Expect("a write of the same length", write("two\n"), "pwrite state", "fsync state")
		r.Expect("a write of another length", write("three\n"), replaced...)
		r.Expect("a longer write on a full disk", func() error { return f.overwriteSector([]byte("fourteen\n"), len("three\n")) },
			"pwrite state", "fsync state", "pwrite state", "fsync state")
		r.Expect("Remove", f.Remove, "rename", "fsync .")
	})
}

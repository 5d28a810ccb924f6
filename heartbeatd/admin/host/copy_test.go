package host

import (
	"os"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestLastPassCatchesEveryChange(t *testing.T) {
	const keepTimes = `overwrite() { touch -r $1 ../time; printf X | dd of=$1 conv=notrunc status=none; touch -r ../time $1; }; `
	dir := t.TempDir()
	sh(t, dir, `mkdir a; cd a; mkdir -p old/sub one two gone todir; ln -s one link
		for f in same during after renamed deleted old/sub/f one/f gone/f mode open mapped late linked tofile; do echo $f >$f; done
		echo two/f >two/f; touch -r one/f two/f; ln linked old/linked`)
	open := func(name string) *os.File {
		f, err := os.OpenFile(dir+"/a/"+name, os.O_RDWR, 0) //nolint:gosec // It is a file of the test.
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		return f
	}
	mapped := func(name string) []byte {
		f := open(name)
		b, err := unix.Mmap(int(f.Fd()), 0, 4, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED) //nolint:gosec // A descriptor is small.
		if _ = f.Close(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = unix.Munmap(b) })
		return b
	}
	open("open")
	page := mapped("mapped")
	page[0] = '1' // Further stores to this dirty page change no time.
	time.Sleep(ctimeMargin + 50*time.Millisecond)

	var s settled
	pass := func(p Pass, meanwhile string) {
		t.Helper()
		if err := s.copyTrees(t.Context(), p, []string{dir + "/a", dir + "/b"}, new(atomic.Int64), func() error {
			function(t, dir, "data", "", "copy_tree "+string(p)+" a b; cd a; "+keepTimes+meanwhile)
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	pass(EarlyPass, "overwrite during; mv renamed moved; rm deleted")
	var about unix.Statfs_t
	if _ = unix.Statfs(dir, &about); s.has(dir+"/a/open") || about.Type != unix.TMPFS_MAGIC && !s.has(dir+"/a/same") {
		t.Errorf("these files are settled: %v", s)
	}
	page[0], mapped("late")[0] = '2', '2'
	sh(t, dir+"/a", keepTimes+`overwrite after; mv old new; mv one x; mv two one; mv x two; rm -r gone; chmod 600 mode
		rmdir todir; echo >todir; rm tofile; mkdir tofile; ln -sfn two link; echo >added`)
	pass(LastPass, ":")
	if err := newComparison(new(atomic.Int64)).trees(t.Context(), dir+"/a", dir+"/b", nil); err != nil {
		t.Error(err)
	}
	if err := newComparison(new(atomic.Int64)).trees(t.Context(), dir+"/b", dir+"/a", nil); err != nil {
		t.Errorf("the copy has more than the original: %v", err)
	}
}

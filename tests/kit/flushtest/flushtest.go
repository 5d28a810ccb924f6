// Package flushtest lets a test see the system calls that make data durable, so that it fails if one is missing or out
// of order. A seccomp filter reports the calls and lets them proceed. That needs Linux 5.7, but no privileges, no
// particular file system and no hook in the code under test.
package flushtest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// watched names the calls that are recorded. write is not among them: the Go runtime uses it in places where it cannot
// wait for a goroutine.
var watched = map[uint32]string{
	unix.SYS_PWRITE64:  "pwrite",
	unix.SYS_PWRITEV2:  "pwrite",
	unix.SYS_FALLOCATE: "fallocate",
	unix.SYS_FSYNC:     "fsync",
	unix.SYS_FDATASYNC: "fdatasync",
	sysRenameat:        "rename",
	unix.SYS_RENAMEAT2: "rename",
}

// Recorder records the calls of the test's process and of its children.
type Recorder struct {
	// Dir is a temporary directory for the test's files. Calls on other files are not recorded.
	Dir string

	t     *testing.T
	mu    sync.Mutex
	calls []string
}

// Run must be the only statement of a top-level test. It calls test in a new process, because a filter cannot be removed.
func Run(t *testing.T, test func(*Recorder)) {
	t.Helper()
	const variable = "FLUSHTEST_CHILD"
	if os.Getenv(variable) == t.Name() {
		test(start(t))
		return
	}
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.v", "-test.timeout=5m", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), variable+"="+t.Name())
	switch out, err := cmd.CombinedOutput(); {
	case err == nil && bytes.Contains(out, []byte("--- SKIP: ")):
		t.Skipf("%s", out)
	case err != nil || !bytes.Contains(out, []byte("--- PASS: ")):
		t.Fatalf("the test's process has failed: %v\n%s", err, out)
	}
}

// Expect checks that f succeeds, and has made exactly these calls when it returns. A call is written as its name and its
// file relative to Dir: "pwrite a", "pwrite a RWF_DSYNC", "fsync ." or just "rename". The fsync of a file without content
// is "fsync a (empty)". Equal calls in a row count as one, because a signal can restart a call.
func (r *Recorder) Expect(what string, f func() error, want ...string) {
	r.t.Helper()
	r.take()
	if err := f(); err != nil {
		r.t.Fatalf("%s: %v", what, err)
	}
	if got := r.take(); !slices.Equal(got, want) {
		r.t.Errorf("%s: the system calls are %q, want %q", what, got, want)
	}
}

// File creates a file of zeroes in Dir, and returns its path.
func (r *Recorder) File(name string, size int) string {
	r.t.Helper()
	path := filepath.Join(r.Dir, name)
	if err := os.WriteFile(path, make([]byte, size), 0o600); err != nil {
		r.t.Fatal(err)
	}
	return path
}

func (r *Recorder) take() (calls []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	calls, r.calls = r.calls, nil
	return slices.Compact(calls)
}

// start records calls until the test ends.
func start(t *testing.T) *Recorder {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	listener, err := installFilter()
	if err != nil {
		t.Skipf("this test needs seccomp user notifications (Linux 5.7): %v", err)
	}
	r := &Recorder{Dir: dir, t: t}
	stop := make(chan struct{})
	go func() {
		defer func() { _ = unix.Close(listener) }()
		for {
			select {
			case <-stop:
				return
			default:
				r.recordOne(listener)
			}
		}
	}()
	t.Cleanup(func() { stop <- struct{}{} })
	return r
}

// installFilter makes the watched calls of all threads wait for an answer on the listener: see seccomp_unotify(2).
func installFilter() (listener int, err error) {
	filter := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}} // This loads the number of the call.
	for number := range watched {
		filter = append(filter,
			unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: number, Jf: 1},
			unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_USER_NOTIF})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW})
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	runtime.LockOSThread() // no_new_privs belongs to the thread.
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, err
	}
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return 0, errno
	}
	return int(fd), nil
}

// notification is struct seccomp_notif.
type notification struct {
	id        uint64
	pid, _    uint32
	number, _ uint32
	_         uint64
	args      [6]uint64
}

// response is struct seccomp_notif_resp.
type response struct {
	id, _    uint64
	_, flags uint32
}

// recordOne waits briefly for a call, records it and lets it proceed. If a signal interrupts the call, an ioctl fails and
// the call is reported again.
func (r *Recorder) recordOne(listener int) {
	if ready, _ := unix.Poll([]unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}, 20); ready < 1 {
		return
	}
	var n notification
	if ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&n)) != 0 {
		return
	}
	if call := r.describe(&n); call != "" {
		r.mu.Lock()
		r.calls = append(r.calls, call)
		r.mu.Unlock()
	}
	_ = ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&response{id: n.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}))
}

func ioctl(fd int, request uintptr, arg unsafe.Pointer) unix.Errno {
	for {
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), request, uintptr(arg)); errno != unix.EINTR {
			return errno
		}
	}
}

// describe returns a call as Expect names it, or "" if its file is not in Dir.
func (r *Recorder) describe(n *notification) string {
	name := watched[n.number]
	if name == "rename" {
		if !startsWith(n.pid, n.args[3], r.Dir+"/") {
			return ""
		}
		return name
	}
	link := fmt.Sprintf("/proc/%d/fd/%d", n.pid, n.args[0])
	path, _ := os.Readlink(link)
	file, err := filepath.Rel(r.Dir, path)
	if err != nil || !filepath.IsLocal(file) {
		return ""
	}
	call := name + " " + file
	if n.number == unix.SYS_PWRITEV2 && n.args[5]&unix.RWF_DSYNC != 0 {
		return call + " RWF_DSYNC"
	}
	if info, err := os.Stat(link); name == "fsync" && err == nil && info.Size() == 0 {
		return call + " (empty)"
	}
	return call
}

// startsWith reports whether the string at an address of the calling process has the prefix.
func startsWith(pid uint32, address uint64, prefix string) bool {
	memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", pid))
	if err != nil {
		return false
	}
	defer func() { _ = memory.Close() }()
	text := make([]byte, len(prefix))
	_, err = memory.ReadAt(text, int64(address))
	return err == nil && string(text) == prefix
}

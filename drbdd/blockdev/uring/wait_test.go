package uring

import (
	"context"
	"os"
	"os/exec"
	"runtime"
	"runtime/metrics"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/kit/testkit"
)

func TestActivity(t *testing.T) {
	var a activity
	now := time.Unix(1e9, 0)
	complete := func(times int, every time.Duration) {
		for range times {
			now = now.Add(every)
			a.completed(now)
		}
	}
	expect := func(want bool, when string) {
		t.Helper()
		if a.busy() != want {
			t.Errorf("%s, busy is %v, want %v", when, a.busy(), want)
		}
	}
	complete(100, shortWait)
	expect(false, "with rare completions")
	complete(busyAfter-2, time.Millisecond)
	expect(false, "after a few completions")
	complete(1, time.Millisecond)
	expect(true, "after enough completions in a row")
	a.expire(now.Add(shortWait - 1))
	expect(true, "after a signal has ended a wait")
	a.expire(now.Add(shortWait))
	expect(false, "after a wait has timed out")
}

// inChild reports whether the test runs in a process of its own. Otherwise it runs the test in one, with these
// variables: a runtime that hangs cannot report its own timeout.
func inChild(t *testing.T, env ...string) bool {
	t.Helper()
	if os.Getenv("URING_CHILD") != "" {
		return true
	}
	start(t, nil, nil) // skips without io_uring
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(append(os.Environ(), "URING_CHILD=1"), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("with %q: %v (timeout: %v)\n%s", env, err, ctx.Err(), out)
	}
	return false
}

// newBusyThread starts a thread that counts as busy, even without completions, until rest is called.
func newBusyThread(t *testing.T) (r *Thread, rest func()) {
	t.Helper()
	var busy atomic.Pointer[Thread]
	r, err := Start(Options{After: func() {
		if r := busy.Load(); r != nil {
			r.activity = activity{last: time.Now(), streak: busyAfter}
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Stop)
	busy.Store(r)
	done := make(chan struct{})
	r.Post(func() { close(done) })
	<-done
	return r, func() { busy.Store(nil) }
}

// Many threads in raw waits starve neither the garbage collector nor timers, not even a timer that one of them has set,
// as the keep-alive timer of a resource is. That also holds with one P, and without preemption by signals.
func TestRawWaitsStarveNobody(t *testing.T) {
	if !inChild(t, "GOMAXPROCS=1") {
		inChild(t, "GOMAXPROCS=1", "GODEBUG=asyncpreemptoff=1")
		return
	}
	const threads = 16
	fired := make(chan struct{}, threads)
	for range threads {
		r, _ := newBusyThread(t)
		r.Post(func() { time.AfterFunc(time.Millisecond, func() { fired <- struct{}{} }) })
	}
	runtime.GC()
	for range threads {
		<-fired
	}
}

// inSystemCalls is how many goroutines the runtime knows to be in a system call.
func inSystemCalls() uint64 {
	s := []metrics.Sample{{Name: "/sched/goroutines/not-in-go:goroutines"}}
	metrics.Read(s)
	return s[0].Value.Uint64()
}

// A busy thread hides its waits from the runtime. When completions cease, it goes back to an ordinary system call.
func TestOnlyBusyThreadsWaitRaw(t *testing.T) {
	if !inChild(t) {
		return
	}
	_, rest := newBusyThread(t)
	for range 20 {
		time.Sleep(time.Millisecond)
		if n := inSystemCalls(); n != 0 {
			t.Fatalf("%d goroutines are in a system call beside a busy thread, want 0", n)
		}
	}
	rest()
	testkit.Eventually(t, "the idle thread is in an ordinary system call", func() bool { return inSystemCalls() == 1 })
}

// A submission that hangs in the kernel, as on a hanging disk, does not stop the garbage collector. Here it waits for
// the lock of a pipe, which a splice into a full socket holds.
func TestHangingSubmissionStopsNobodyElse(t *testing.T) {
	if !inChild(t) {
		return
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const size = 256 << 10 // more than the socket takes at once
	var pipe [2]int
	check(unix.Pipe(pipe[:]))
	sockets, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	check(err)
	check(unix.SetsockoptInt(sockets[0], unix.SOL_SOCKET, unix.SO_SNDBUF, 4096))
	_, err = unix.FcntlInt(uintptr(pipe[1]), unix.F_SETPIPE_SZ, size)
	check(err)
	_, err = unix.Write(pipe[1], make([]byte, size))
	check(err)
	r, _ := newBusyThread(t)

	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine, and so does its signal mask
		var all unix.Sigset_t
		all.Val[0] = ^all.Val[0]
		_ = unix.PthreadSigmask(unix.SIG_BLOCK, &all, nil) // a signal would end the splice
		_, _ = unix.Splice(pipe[0], nil, sockets[0], nil, size, 0)
		_ = unix.PthreadSigmask(unix.SIG_UNBLOCK, &all, nil)
	}()
	testkit.Eventually(t, "the splice has begun", func() bool {
		n, _ := unix.IoctlGetInt(sockets[1], unix.SIOCINQ)
		return n > 0
	})
	var ended atomic.Bool
	var result int32
	o := &Op{Done: func(_ *Op, res int32) { result = res; ended.Store(true) }}
	o.Write(pipe[1], []byte{1}, -1, 0)
	r.Do(o)
	time.Sleep(50 * time.Millisecond)
	runtime.GC()
	if ended.Load() {
		t.Errorf("the write did not hang, but ended with %d", result)
	}
	for b := make([]byte, size); !ended.Load(); time.Sleep(time.Millisecond) {
		_, _, _ = unix.Recvfrom(sockets[1], b, unix.MSG_DONTWAIT)
	}
}

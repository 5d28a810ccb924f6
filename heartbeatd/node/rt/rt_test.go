package rt

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"
)

// report is what the child process of a test found out about itself.
type report struct {
	Status   Status
	Threads  map[string]int
	Children []string // policy of each child, "0" is normal
	OOM      []string // out-of-memory score of each child
	After    map[string]int
	Quick    map[string]int // the threads of a child that has started them before its parent could reset it
	Env      string         // what a child sees of our mark
	Locked   []string
	RSS      int64
	Args     []string
}

func TestMain(m *testing.M) {
	if os.Getenv("RT_TEST_CHILD") == "quick" {
		fmt.Println()
		_, _ = io.ReadAll(os.Stdin)
		threads, _ := Threads()
		_ = json.NewEncoder(os.Stdout).Encode(threads)
		return
	}
	if os.Getenv("RT_TEST_CHILD") != "" {
		child()
		return
	}
	goleak.VerifyTestMain(m)
}

// child does what the daemon does at its start, and prints a report.
func child() {
	var r report
	r.Status = Realtime(3)
	r.Args = os.Args[1:]
	LimitGC()
	r.Locked = LockMemory(6500)
	st := Starter{ResetOOM: ProtectFromOOM() == ""}

	// Many goroutines in system calls make the runtime start threads.
	var wg sync.WaitGroup
	for range 8 {
		wg.Add(1)
		go func() {
			defer wg.Done()
			ts := unix.NsecToTimespec(int64(100 * time.Millisecond))
			unix.Nanosleep(&ts, nil)
			for end := time.Now().Add(50 * time.Millisecond); time.Now().Before(end); {
				runtime.Gosched()
			}
		}()
	}
	time.Sleep(50 * time.Millisecond)
	r.Threads, _ = Threads()
	for range 4 {
		cmd := exec.Command("/bin/sh", "-c", `sleep 0.05; cut -d' ' -f41 /proc/$$/stat; cat /proc/$$/oom_score_adj; echo "<$HEARTBEATD_RT>"`)
		var out strings.Builder
		cmd.Stdout = &out
		if err := st.Start(cmd); err != nil {
			out.WriteString(err.Error())
		} else {
			cmd.Wait()
		}
		f := strings.Fields(out.String())
		r.Children, r.OOM, r.Env = append(r.Children, f[0]), append(r.OOM, f[1]), f[2]
	}
	wg.Wait()
	for range 8 { // threads made after children were started
		wg.Add(1)
		go func() { defer wg.Done(); ts := unix.NsecToTimespec(2e7); unix.Nanosleep(&ts, nil) }()
	}
	wg.Wait()
	r.After, _ = Threads()
	r.Quick = quickChild()
	runtime.GC()
	r.RSS = Resident()
	json.NewEncoder(os.Stdout).Encode(r)
}

// quickChild resets a Go program only when its runtime has started.
func quickChild() (threads map[string]int) {
	cmd := exec.CommandContext(context.Background(), "/proc/self/exe")
	cmd.Env = []string{"RT_TEST_CHILD=quick"}
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	if cmd.Start() != nil {
		return nil
	}
	_, _ = out.Read(make([]byte, 1))
	toNormal(cmd.Process.Pid)
	_ = in.Close()
	_ = json.NewDecoder(out).Decode(&threads)
	_ = cmd.Wait()
	return threads
}

func TestRealtimeLockedAndChildrenNormal(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(self, "-x", "two words")
	cmd.Env = append(os.Environ(), "RT_TEST_CHILD=1")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	var r report
	if err := json.Unmarshal(out, &r); err != nil {
		t.Fatalf("%q: %v", out, err)
	}
	t.Logf("%+v", r)
	if fmt.Sprint(r.Args) != "[-x two words]" {
		t.Errorf("arguments after the second execution: %q", r.Args)
	}
	if r.Env != "<>" {
		t.Errorf("children see our mark: %s", r.Env)
	}
	for _, c := range r.Children {
		if c != "0" {
			t.Errorf("a child runs under policy %s, want 0: it must not compete with the daemon", c)
		}
	}
	if !r.Status.Realtime {
		if r.Status.Warning == "" {
			t.Error("no real-time and no warning")
		}
		t.Skipf("not permitted here: %s", r.Status.Warning)
	}
	for _, th := range []map[string]int{r.Threads, r.After} {
		if len(th) != 1 || th["RR"] == 0 {
			t.Errorf("threads: %v, want all RR", th)
		}
	}
	if len(r.Quick) != 1 || r.Quick["OTHER"] < 2 {
		t.Errorf("a quick child has the threads %v, want only normal ones", r.Quick)
	}
	for _, o := range r.OOM {
		if o != "0" {
			t.Errorf("a child has the out-of-memory score %s, want 0", o)
		}
	}
	if len(r.Locked) == 0 && !raceDetector && r.RSS > 20<<10 {
		t.Errorf("%d KiB resident with locked memory, the target is 20 MiB", r.RSS)
	}
}

func TestRefusalsAreWarnings(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	execs := 0
	failing := func(string, []string, []string) error { execs++; return errors.New("no such program") }
	st := realtime(2, failing)
	if st.Realtime || st.Warning == "" {
		t.Errorf("%+v, want a warning", st)
	}
	if a, err := unix.SchedGetAttr(0, 0); err != nil || a.Policy != unix.SCHED_NORMAL {
		t.Errorf("policy %+v %v after a failed execution, want normal", a, err)
	}
	t.Setenv(envMark, "rr:2")
	n := execs
	st = realtime(2, failing)
	if execs != n || st.Realtime || st.Warning == "" {
		t.Errorf("second execution without the policy: %+v, executed again: %v; want a warning and no loop", st, execs != n)
	}
	if _, ok := os.LookupEnv(envMark); ok {
		t.Error("the mark stays in the environment")
	}
	if st := realtime(0, failing); st != (Status{}) {
		t.Errorf("realtime off under the normal policy: %+v, want nothing to do", st)
	}
	if st := realtime(100, failing); st.Realtime || !strings.Contains(st.Warning, "priority 100") {
		t.Errorf("priority 100: %+v", st)
	}
}

func TestStarterReportsErrors(t *testing.T) {
	if err := (Starter{}).Start(exec.Command("/nonexistent/x")); err == nil {
		t.Error("no error for a missing program")
	}
}

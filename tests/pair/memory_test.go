package pair

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev/flusher"
	"example.org/classicha.git/tests/drbd/rig"
)

// TestShortMemory: everything on the Primary has 12 MiB to share, and somebody writes more than that through the page
// cache. To free memory the kernel has to write to the device, which drbdd serves: it must not wait for that itself.
//
// That needs CAP_SYS_RESOURCE. Where it is missing, the test runs in a virtual machine.
func TestShortMemory(t *testing.T) {
	if !mayFlush(t) {
		runInMachine(t, 6*time.Minute)
		return
	}
	if why := rig.Missing("dd"); why != "" {
		t.Skip(why)
	}
	limit := 90 * time.Second
	r := rig.New(t, rig.Options{Image: rig.Pair, Conf: memoryConf, Disks: func(machine int, _ string) (map[string]rig.Disk, error) {
		d, err := rig.NewCrashDisk("sda1", size, uint64(machine+1))
		return map[string]rig.Disk{"sda1": d}, err
	}})
	r.A.Do("drbdadm", "--", "--force", "create-md", "r0")
	r.A.Start()
	r.A.Do("drbdadm", "up", "r0")
	r.A.Do("drbdadm", "primary", "--force", "r0") // an emulated machine is slow enough without a peer
	r.A.Expect("WFConnection Primary/Unknown UpToDate/*", limit)

	group := controlGroup(t, r)
	set := func(file, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(group, file), []byte(text), 0); err != nil {
			t.Fatal(err)
		}
	}
	set("memory.limit_in_bytes", fmt.Sprint(12<<20))
	for _, p := range r.A.Processes() {
		set("cgroup.procs", fmt.Sprint(p.Pid))
	}
	seen := 0
	for _, p := range r.A.Processes() {
		if p.Exe != "drbdd" || p.IsWriter() { // no I/O of a device waits for the writer
			continue
		}
		seen++
		if left, err := flusher.Exposed(p.Pid); err != nil || len(left) != 0 {
			t.Errorf("%s may wait for itself in threads %v, %v", p.Args, left, err)
		}
	}
	if seen < 2 {
		t.Errorf("%d processes of drbdd, want the daemon and the keeper", seen)
	}
	ended := make(chan string, 1)
	go func() {
		// The shell joins the others before it starts dd.
		ended <- r.A.RunFor(limit, "sh", "-c", "while [ ! -e /run/go ]; do sleep 0.1; done; "+
			// Not more at a time than there is room for: the kernel would end the writer.
			"i=0; while [ $i -lt 20 ]; do dd if=/dev/zero of=/dev/drbd0 bs=64k count=64 seek=$((i % 14 * 64)) conv=notrunc,fsync 2>&1 || exit; i=$((i + 1)); done; echo all written").Out
	}()
	r.Wait(limit, "the writer", func() bool {
		for _, p := range r.A.Processes() {
			if strings.Contains(p.Args, "/run/go") {
				set("cgroup.procs", fmt.Sprint(p.Pid))
				return true
			}
		}
		return false
	})
	r.A.Do("touch", "/run/go")
	select {
	case out := <-ended:
		if !strings.Contains(out, "all written") {
			t.Errorf("dd: %s", out)
		}
	case <-time.After(limit):
		t.Errorf("the device stands still; who waits in the kernel, and where:\n%s", waiting())
		set("memory.limit_in_bytes", "-1")
		<-ended
	}
	r.A.Expect("WFConnection Primary/Unknown UpToDate/*", limit)
	r.A.Do("drbdadm", "secondary", "r0")
}

const memoryConf = `resource r0 {
	` + slowNet + `
	device /dev/drbd0; disk /dev/sda1; meta-disk internal;
	on serv-a { address 130.66.201.1:7788; }
	on serv-b { address 130.66.201.2:7788; }
}
`

// mayFlush tells whether we have CAP_SYS_RESOURCE.
func mayFlush(t *testing.T) bool {
	t.Helper()
	h := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var d [2]unix.CapUserData
	if err := unix.Capget(&h, &d[0]); err != nil {
		t.Fatal(err)
	}
	return d[0].Effective&(1<<unix.CAP_SYS_RESOURCE) != 0
}

// waiting lists the threads of this machine that nothing can interrupt, with their kernel stacks.
func waiting() string {
	var b strings.Builder
	tasks, _ := filepath.Glob("/proc/[0-9]*/task/[0-9]*")
	for _, task := range tasks {
		stat, err := os.ReadFile(filepath.Join(task, "stat"))
		if err != nil || !strings.Contains(string(stat), ") D ") {
			continue
		}
		stack, err := os.ReadFile(filepath.Join(task, "stack"))
		if err != nil {
			stack = []byte(err.Error())
		}
		fmt.Fprintf(&b, "%s\n%s\n", strings.TrimSpace(string(stat)), stack)
	}
	return b.String()
}

// controlGroup makes a control group for memory, of version 1, where who wants memory waits for the writing of
// pages.
func controlGroup(t *testing.T, r *rig.Rig) string {
	t.Helper()
	root := filepath.Join(t.TempDir(), "memory")
	if err := os.Mkdir(root, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("cgroup", root, "cgroup", 0, "memory"); err != nil {
		t.Skipf("no control groups for memory: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(root, unix.MNT_DETACH) })
	group := filepath.Join(root, fmt.Sprintf("shortmemory%d", os.Getpid()))
	if err := os.Mkdir(group, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, p := range r.A.Processes() {
			_ = os.WriteFile(filepath.Join(root, "cgroup.procs"), []byte(fmt.Sprint(p.Pid)), 0)
		}
		for range 100 {
			if os.Remove(group) == nil {
				return
			}
			time.Sleep(50 * time.Millisecond)
		}
		t.Errorf("%s cannot be removed", group)
	})
	return group
}

package pair

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kernel/vm"
	"example.org/classicha.git/tests/lab"
)

// runInMachine runs this test again in a virtual machine, with the whole cluster in it.
func runInMachine(t *testing.T, limit time.Duration) {
	t.Helper()
	if inMachine() {
		t.Fatal("the virtual machine lacks what the test needs")
	}
	if os.Getenv("INTEROP_KERNEL") != "1" {
		t.Skip("needs a virtual machine; make interop-kernel runs it")
	}
	if why := vm.MissingShared(); why != "" {
		t.Skip(why)
	}
	t.Parallel()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	dir, remove, err := lab.Scratch("machine-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(remove)
	installed, err := lab.Install(dir)
	if err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	r, err := vm.RunShared(ctx, dir, limit, t.Logf, rig.InstalledEnv+"="+installed.Root,
		self, "-test.v", "-test.run=^"+t.Name()+"$", "-test.timeout="+(limit-limit/20).String())
	t.Logf("in the machine:\n%s", r.Out)
	if err != nil || r.Code != 0 {
		t.Fatalf("exit code %d, %v", r.Code, err)
	}
	if strings.Contains(r.Out, "--- SKIP") {
		t.Skip("the machine lacks something; see above")
	}
}

// inMachine tells whether this is a virtual machine of package vm.
func inMachine() bool {
	line, _ := os.ReadFile("/proc/cmdline")
	return strings.Contains(string(line), " classicha.share=")
}

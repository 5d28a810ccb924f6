package kernel

import (
	"flag"
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kernel/vm"
)

// runSelfInGuest boots a virtual machine with the kernel modules, and runs the calling test there with env (NAME=VALUE) set.
func runSelfInGuest(t *testing.T, dir, env string, modules ...string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	image, err := vm.BuildSharedOn(t.Context(), vm.Trixie, dir, t.Logf, modules...)
	if err != nil {
		t.Fatal(err)
	}
	network, err := vm.NewNetwork()
	if err != nil {
		t.Fatal(err)
	}
	defer network.Close()
	m := vm.NewMachine(image, network, 1, dir)
	if err := m.Boot(); err != nil {
		t.Fatal(err)
	}
	defer m.Kill()
	subtests := "^" + t.Name() + "$"
	if _, below, ok := strings.Cut(flag.Lookup("test.run").Value.String(), "/"); ok {
		subtests += "/" + below
	}
	r, err := m.Run(15*time.Minute, env, self, "-test.v", "-test.run="+subtests, "-test.timeout=14m")
	t.Logf("in the machine:\n%s", r.Out)
	if err != nil || r.Code != 0 || !strings.Contains(r.Out, "--- PASS: "+t.Name()+" ") {
		t.Errorf("exit code %d, %v", r.Code, err)
	}
}

package running

import (
	"os"
	"strings"
	"testing"
)

func TestAdviceFitsTheDaemonAndTheKernel(t *testing.T) {
	for _, c := range []struct {
		daemon, running, installed, kernel string
		idle, switchover, secondary        bool
	}{
		{"heartbeatd", "0.1.0", "0.2.0", "6.1.0", false, true, false},
		{"heartbeatd", "0.1.0", "0.2.0", "6.1.0", true, false, false},
		{"drbdd", "0.1.0", "0.2.0", "6.8.0-31-generic", false, true, true},
		{"drbdd", "0.1.0", "0.2.0", "5.15.0", true, false, true},
		{"drbdd", "0.1.0", "0.2.0", "6.9.0", false, false, false},
		{"drbdd", "0.1.0", "0.2.0", "6.12.3", false, false, false},
		{"drbdd", "0.2.0", "0.1.0", "6.1.0", false, true, true},
		{"drbdd", "0.2.0 (commit abc)", "1.0.0", "5.14.0", false, false, false},
		{"drbdd", "", "0.2.0", "", false, true, true},
	} {
		got := Restart{Daemon: c.daemon, Running: c.running, Installed: c.installed, Kernel: c.kernel, Idle: c.idle}.Advice()
		if strings.Contains(got, "hb standby") != c.switchover || strings.Contains(got, "Secondary") != c.secondary {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestManualAndPackagesAgreeWithTheAdvice(t *testing.T) {
	expect := func(file, want string) {
		t.Helper()
		if text, err := os.ReadFile("../../" + file); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
	}
	for _, daemon := range []string{"heartbeatd", "drbdd"} {
		for _, systemd := range []bool{true, false} {
			expect("docs/reference/packages.md", "`"+Restart{Daemon: daemon, Systemd: systemd}.command()+"`")
		}
	}
	for _, script := range []string{"deb.postinst", "rpm.post"} {
		expect("etc/packaging/heartbeatd/"+script, Restart{Daemon: "heartbeatd", Systemd: true}.Advice())
		expect("etc/packaging/drbdd/"+script, "drbdd --restart-advice")
	}
}

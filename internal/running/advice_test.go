package running

import (
	"os"
	"strings"
	"testing"
)

func TestOnlyAnActiveHeartbeatdNeedsASwitchover(t *testing.T) {
	for r, want := range map[Restart]bool{{Daemon: "heartbeatd"}: true, {Daemon: "heartbeatd", Idle: true}: false, {Daemon: "drbdd"}: false} {
		if got := r.Advice(); strings.Contains(got, "hb standby") != want {
			t.Errorf("%+v: %s", r, got)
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

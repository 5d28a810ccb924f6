package resource

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestObstacle(t *testing.T) {
	e := withSystemd(t, quick(Options{}))
	e.r.o.Env = append(e.r.o.Env, "OCF_ROOT="+e.dir+"/ocf")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	data, agents := e.dir+"/data", e.dir+"/ocf/resource.d"
	must(os.MkdirAll(agents+"/heartbeat", 0o755))
	must(os.Mkdir(data, 0o755))
	must(os.WriteFile(e.dir+"/resource.d/OCF", nil, 0o755))
	must(os.WriteFile(e.dir+"/resource.d/plain", nil, 0o644))
	must(os.WriteFile(agents+"/heartbeat/good", nil, 0o755))
	must(os.WriteFile(agents+"/heartbeat/plain", nil, 0o644))
	must(os.Symlink("/dev/null", e.units+"/other.service"))
	for _, link := range []string{e.dir + "/init.d/shared", e.units + "/sharedunit.service", agents + "/heartbeat/shared"} {
		must(os.Symlink(data+"/file", link))
	}
	check := func(word, want string) {
		t.Helper()
		got := e.r.Obstacle(t.Context(), group("node1", "Filesystem::/dev/drbd0::"+data, word), 1)
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", word, got, want)
		}
	}
	for word, want := range map[string]string{
		"web": "", "db::main": "", "OCF::good::a": "", "OCF::heartbeat:good::a": "",
		"shared": "", "sharedunit": "", "OCF::shared::a": "",
		"other": "systemctl unmask other.service", "absent": "no executable script", "plain": "no executable script",
		"OCF::absent::a": "agent absent is missing", "OCF::plain::a": "not executable", "OCF::mine:good::a": "mine:good is missing",
	} {
		check(word, want)
	}
	must(os.Symlink(data, agents+"/mine"))
	check("OCF::mine:good::a", "")
	must(os.Symlink("/dev/null", e.units+"/web@a.service"))
	e.unit("web.service", "LoadState=loaded\nActiveState=inactive\nWants=other.service web@a.service\n")
	check("web", "web@a.service is masked")
	if res := e.r.Start(t.Context(), ParseWord("web")); !strings.Contains(res.String(), "web@a.service is masked") {
		t.Errorf("the start with a masked instance: %v", res)
	}
	e.unit("web.service", "LoadState=masked\nActiveState=inactive\n")
	check("web", "web.service is masked")
	e.write("systemd/dead-bus", "")
	check("absent", "")
}

func TestFailedUnitStartQuotesTheJournal(t *testing.T) {
	e := withSystemd(t, quick(Options{}))
	bin := filepath.SplitList(os.Getenv("PATH"))[0]
	journal := "#!/bin/sh\ncase $* in *_SYSTEMD_UNIT=web.service) printf 'starting\\nFATAL CONFIG FILE ERROR\\nbye\\n';; esac\n"
	if err := os.WriteFile(bin+"/journalctl", []byte(journal), 0o755); err != nil {
		t.Fatal(err)
	}
	e.write("systemd/web.service.start", "exit 1")
	var res Result
	for range 10 { // On a loaded machine the look into the journal may time out.
		if res = e.r.Start(t.Context(), ParseWord("web")); res.Err != nil {
			break
		}
	}
	if res.Exit != 1 || res.Err == nil || !strings.Contains(res.Err.Error(), "logged: FATAL CONFIG FILE ERROR;") {
		t.Errorf("Start = %+v", res)
	}
}

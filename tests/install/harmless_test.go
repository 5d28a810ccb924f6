package install

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// harmlessRow is a server. Its script in testdata/harmless has a function for each state, and those that common.sh names.
type harmlessRow struct {
	word, packages string
	states         []harmlessState
}

type harmlessState struct {
	name    string
	verdict string // Each check's exit code and text must match this.
	wait    string // A server that is silent when it is full gets only this time to answer.
}

var (
	hardened  = harmlessState{name: "hardened", verdict: "^0 "}
	saturated = harmlessState{name: "saturated", verdict: "^1 "}
	silenced  = harmlessState{name: "saturated", verdict: "^1 ", wait: "20ms"}
	// On a busy host, a full nginx may close a connection too late for the check to notice.
	crowded = harmlessState{name: "saturated", verdict: "^[01] "}
)

var harmlessRows = []harmlessRow{
	{"postgresql", "postgresql", []harmlessState{{name: "stock", verdict: "^0 "}, saturated, hardened, {name: "both", verdict: "^1 .*max_connections"}}},
	{"mariadb", "mariadb-server", []harmlessState{saturated, hardened}},
	{"mysql", "", []harmlessState{{name: "by_socket", verdict: "^0 answers a login"}, saturated, {name: "locking", verdict: "^0 "}, {name: "hardened", verdict: "^1 .*connection_control"}}},
	{"redis-server", "redis-server openssl", []harmlessState{
		hardened, saturated, {name: "unwritable", verdict: "^1 .*NOREPLICAS"},
	}},
	{"cyrus-imapd", "cyrus-imapd", []harmlessState{silenced, {name: "hardened", verdict: "^1 closes"}}},
	{"dovecot", "dovecot-imapd", []harmlessState{hardened, silenced}},
	{"smbd", "samba smbclient", []harmlessState{hardened, saturated}},
	{"nginx", "nginx curl", []harmlessState{hardened, crowded}},
	{machines.ForRelease("php8.4-fpm"), "php-fpm libfcgi-bin", []harmlessState{{name: "stock", verdict: "^0 "}, silenced}},
	{"apache2", "apache2 curl", []harmlessState{hardened, silenced}},
}

var failedLogin = regexp.MustCompile(`(?im)^.*(FATAL: |access denied|auth\w* fail|badlogin|login failed|LOGON_FAILURE|password mismatch|is blocked).*$`)

// TestHarmless repeats the check of each service against real servers. NFS is missing, because it needs a kernel of its own.
func TestHarmless(t *testing.T) {
	count, _ := strconv.Atoi(os.Getenv("HARMLESS_CHECKS"))
	if count <= 0 {
		t.Skip("make harmless runs it")
	}
	machines.Require(t)
	repeater := filepath.Join(t.TempDir(), "repeat")
	noError(t, machines.RunOnHost("go", "test", "-c", "-o", repeater, "../../heartbeatd/service/hbservice"))
	for _, row := range harmlessRows {
		t.Run(row.word, func(t *testing.T) {
			mysql := os.Getenv("HARMLESS_MYSQL")
			if row.word == "mysql" && mysql == "" {
				t.Skip("MYSQL=DIR must name an installation of MySQL")
			}
			s := machines.NewImage(t, strings.Fields(row.packages+" procps dbus netbase")...)
			noError(t, os.CopyFS(s.Path("/usr/local/harmless"), os.DirFS("testdata/harmless")))
			noError(t, machines.RunOnHost("cp", repeater, s.Path("/usr/local/harmless")))
			if row.word == "mysql" {
				noError(t, machines.RunOnHost("cp", "-a", mysql+"/.", s.Path("/usr/local")))
			}
			m := bootAlone(t, s)
			m.AwaitBoot(t)
			for _, state := range row.states {
				if !t.Run(state.name, func(t *testing.T) { state.try(t, m, row.word, count) }) {
					break // Each state builds on the one before.
				}
			}
		})
	}
}

var phpVersion = regexp.MustCompile(`php[0-9.]+`)

func (s harmlessState) try(t *testing.T, m *machines.Machine, word string, count int) {
	command := func(script string) []string {
		return []string{"bash", "-ec", "cd /usr/local/harmless; . ./common.sh; . ./" + phpVersion.ReplaceAllString(word, "php") + ".sh; " + script}
	}
	run := func(script string) string { return m.Must(t, command(script)...) }
	defer func() {
		if t.Failed() {
			t.Log(run("release; logs | tail -n 20"))
		}
	}()
	run("mkdir -p /run/heartbeat; " + s.name)
	before, logged := run("usage "+word), run("logs")
	verdicts := map[string]int{}
	const batch = 125 // A command has a minute.
	for left := count; left > 0; left -= batch {
		for verdict := range strings.SplitSeq(run(fmt.Sprintf("./repeat -repeat=%d -busy-after=%s %s", min(left, batch), cmp.Or(s.wait, "6s"), word)), "\n") {
			if verdicts[verdict]++; !regexp.MustCompile(s.verdict).MatchString(verdict) {
				t.Fatalf("the verdicts are %v, want only %q", verdicts, s.verdict)
			}
		}
	}
	run("held; release")
	m.Await(t, "is served", command("client; echo is served")...)
	// A pool may keep a few more workers.
	m.Await(t, "nothing is left", command(fmt.Sprintf(`n=$(usage %s); echo $n; [ $n -le $((%s + 5)) ]; residue; echo nothing is left`, word, before))...)
	all := run("logs")
	if found := failedLogin.FindAllString(all, -1); len(found) > len(failedLogin.FindAllString(logged, -1)) {
		t.Errorf("the log has new failed logins: %.500s", strings.Join(found, "\n"))
	}
	t.Logf("%v; %d new log lines", verdicts, strings.Count(all, "\n")-strings.Count(logged, "\n"))
}

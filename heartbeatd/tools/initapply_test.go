package tools

import (
	"bytes"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/internal/admin/run"

	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/admin/host"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/setup"
)

// initHere returns a call of hb_init and its job, for which this machine is the first node.
func initHere(t *testing.T, given ...[2]string) (*initializing, *setup.Answers, *bytes.Buffer) {
	t.Helper()
	dir, out := t.TempDir(), new(bytes.Buffer)
	i := &initializing{dir: dir, systemDir: dir, stdout: out, stderr: out, ctx: t.Context(), session: run.New(host.Open(dir, false), dir, run.Options{Out: out})}
	i.given = append(given, [2]string{"node", sysenv.Env(dir).Hostname + "=192.0.2.11"}, [2]string{"node", "serv-b=192.0.2.12"}, [2]string{"set", "ucast lo 192.0.2.12"})
	a, _ := i.answers()
	if a == nil {
		t.Fatal(out)
	}
	return i, a, out
}

func TestInitForeseesDataOutsideTheMirror(t *testing.T) {
	mount, outside := t.TempDir(), t.TempDir()
	i, a, _ := initHere(t, [2]string{"drbd", "/dev/sdb:" + mount}, [2]string{"service", "OCF::pgsql::db::pgdata=" + mount})
	foreseen := func() (list []storage.Refusal) {
		for _, r := range i.foresee(a.Files()) {
			if !regexp.MustCompile("there is no (program|user|resource script)").MatchString(r.Problem) { // heartbeatd need not be installed.
				list = append(list, r)
			}
		}
		return list
	}
	if got := foreseen(); len(got) > 0 {
		t.Errorf("a correct setup is refused: %q", got)
	}
	if err := os.Symlink(outside, mount+"/pg_wal"); err != nil {
		t.Fatal(err)
	}
	if got := foreseen(); len(got) != 1 || !strings.Contains(got[0].Problem, "write-ahead log, which leads to "+outside) || !strings.Contains(got[0].Remedy, "postgresql.md") {
		t.Errorf("got %q", got)
	}
}

func TestInitSaysWhetherTheServiceRuns(t *testing.T) {
	s := &storage.State{Job: &storage.Job{Nodes: []storage.Node{{Name: "serv-a"}}, Services: []storage.Service{{Word: "db"}}, Disk: "/dev/sdb"}}
	for want, facts := range map[string][]storage.ServiceFacts{
		"db is STOPPED on serv-a":           {{Kind: "unit"}},
		"db is running on serv-a":           {{Kind: "unit", Running: []string{"db.service"}}},
		"cannot tell whether db is running": nil,
	} {
		for s.Progress.Stage = storage.Claimed; s.Progress.Stage < storage.Done; s.Progress.Stage++ {
			if got := describeStanding(s, func() string { return describeServices(s, facts) }); !strings.Contains(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	}
}

func TestInitPrintsNoCommandsAfterAFailedLogin(t *testing.T) {
	i, a, out := initHere(t, [2]string{"drbd", "/dev/sdb:/srv/data"}, [2]string{"service", "db"})
	t.Setenv("PATH", t.TempDir()) // There is no ssh.
	i.bringUp(i.newRecord(a, nil), nil)
	if got := out.String(); !strings.Contains(got, "cannot log in") || strings.Contains(got, "create-md") {
		t.Error(got)
	}
}

func TestInitPrintsNoCommandsForADiskInUse(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	name, err := exec.CommandContext(t.Context(), "sh", "-ec", `yes | head -c 4M >"$0"; losetup --find --show "$0"`, t.TempDir()+"/image").Output()
	if err != nil {
		t.Skipf("needs a loop device: %v", err)
	}
	disk := strings.TrimSpace(string(name))
	defer func() { _ = exec.CommandContext(t.Context(), "losetup", "-d", disk).Run() }()
	i, a, out := initHere(t, [2]string{"drbd", disk + ":/srv/data"}, [2]string{"service", "db"})
	if warning, _ := i.diskWarning(a.Job()); !strings.Contains(warning, disk) || !strings.Contains(warning, "NOT EMPTY") && !strings.Contains(warning, "open in PID") { // udev may be probing it.
		t.Error(warning)
	}
	user, err := os.Open(disk)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = user.Close() }()
	i.nextSteps(a.Job())
	if got := out.String(); !strings.Contains(got, disk+" is in use") || strings.Contains(got, "create-md") {
		t.Error(got)
	}
}

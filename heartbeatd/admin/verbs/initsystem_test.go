package verbs

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
)

// initHere returns a run of hb init and its answers, for which this machine is the first node.
func initHere(t *testing.T, args ...string) (*initializing, *setup.Answers, *bytes.Buffer) {
	t.Helper()
	dir, out := t.TempDir(), new(bytes.Buffer)
	network := host.Open(dir, false)
	args = append(args, "--node="+network.Local().Env().Hostname+"=192.0.2.11", "--node=serv-b=192.0.2.12", "--set=ucast lo 192.0.2.12")
	i, err := Program{Dir: dir, Network: network, Out: out, Err: out}.parseInit(args, nil)
	if err != nil {
		t.Fatal(err)
	}
	a, err := i.answers(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return i, a, out
}

func TestInitForeseesDataOutsideTheMirror(t *testing.T) {
	mount, outside := t.TempDir(), t.TempDir()
	i, a, _ := initHere(t, "--drbd=/dev/sdb:"+mount, "--service=OCF::pgsql::db::pgdata="+mount)
	foreseen := func() (list []storage.Refusal) {
		failures, _ := i.Here.Foresee(initFiles(a.Files()).set())
		for _, r := range failures {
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
	i, a, out := initHere(t, "--drbd="+disk+":/srv/data", "--service=db")
	if warning, _ := i.diskWarning(t.Context(), a.Job()); !strings.Contains(warning, disk) || !strings.Contains(warning, "NOT EMPTY") && !strings.Contains(warning, "open in PID") { // udev may be probing it.
		t.Error(warning)
	}
	user, err := os.Open(disk)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = user.Close() }()
	i.nextSteps(t.Context(), a.Job())
	if got := out.String(); !strings.Contains(got, disk+" is in use") || strings.Contains(got, "create-md") {
		t.Error(got)
	}
}

func FuzzInitRecord(f *testing.F) {
	f.Add([]byte(`{"Format":1,"Job":{"Nodes":[{"Name":"a"},{"Name":"b"}],"Disk":"/dev/sdb","Mount":"/srv"},"Progress":{"Stage":2,"UUID":"00000000-0000-4000-8000-000000000000"}}`))
	f.Add([]byte(`{"Format":1,"Job":null}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := parseInitRecord(data)
		if err != nil {
			return
		}
		s := storage.State{Job: r.Job, Progress: r.Progress, Facts: make([]storage.Facts, len(r.Job.Nodes))}
		if len(s.Steps()) == 0 && r.Progress.Stage != storage.Done {
			t.Errorf("%s: an unfinished setup has no steps", data)
		}
	})
}

func TestRecordOfAnXFSSetupHasItsOwnFormat(t *testing.T) {
	for fs, want := range map[string]int{"": 1, "xfs": 3} {
		r := (&initializing{call: &call{}}).newRecord(&setup.Answers{FSType: fs}, nil)
		if _, err := parseInitRecord(fmt.Appendf(nil, `{"Format":%d,"Job":{"Nodes":[{"Name":"a"}]}}`, r.Format)); r.Format != want || err != nil {
			t.Errorf("%q: format %d, %v", fs, r.Format, err)
		}
	}
}

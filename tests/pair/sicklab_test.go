package pair

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	core "example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/tests/kit/sickfs"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

const (
	sickDeadtime = 3 * time.Second
	sickStopTime = 8 * time.Second
	// sickPatience bounds every wait. The longest is for the next lookup of the witness's name.
	sickPatience = 90 * time.Second
)

// sickLab is two nodes and a witness that know each other only by name, and one service.
type sickLab struct {
	*lab.Lab
	t     *testing.T
	disk  *sickfs.FS // holds the state and the log of the sick host
	names *lab.NameServer

	want []string // the hosts on which the service should have run, in order

	mu   sync.Mutex
	seen []string // those on which it was seen; "" is an outage
}

// newSickLab returns when the service runs on activeHost and a failover would work.
func newSickLab(t *testing.T, image *lab.Image, sick string) *sickLab {
	dir := t.TempDir()
	s := &sickLab{t: t, disk: sickfs.Ext4(t, filepath.Join(dir, "var"))}
	resolvConf := filepath.Join(dir, "resolv.conf")
	s.must(os.WriteFile(resolvConf, []byte("nameserver 192.168.77.254\noptions timeout:3 attempts:2\n"), 0o644))
	const keys = "auth 1\n1 sha1 sick\n"
	opt := lab.Options{Files: map[string]string{
		"ha.cf": fmt.Sprintf("logfacility local0\nlogfile /var/lib/heartbeat/ha-log\nkeepalive 300ms\ndeadtime %dms\ninitdead 15\n"+
			"ucast eth0 active.test\nucast eth0 standby.test\nauto_failback off\nnode active standby\n", sickDeadtime.Milliseconds()),
		"haext.cf":    fmt.Sprintf("no_quorum stop %s\nwitness witness.test\n", sickStopTime),
		"haresources": "active LabRsc::service\n",
		"authkeys":    keys, "witness/linux-ha/authkeys": keys,
	}}
	for i, name := range []string{activeHost, standbyHost, witnessHost} {
		binds := map[string]string{resolvConf: "/etc/resolv.conf"}
		if name == sick {
			binds[s.disk.Dir] = "/var/lib/heartbeat"
		}
		opt.Nodes = append(opt.Nodes, lab.NodeSpec{Name: name, Host: i + 1, Image: image, Binds: binds})
	}
	var err error
	s.Lab, err = lab.New(opt)
	s.must(err)
	t.Cleanup(s.close)
	s.names, err = s.ServeNames()
	s.must(err)
	t.Cleanup(s.names.Close)

	s.startWitness()
	s.must(s.Node(activeHost).Start())
	s.must(s.Node(standbyHost).Start())
	s.await("the service starts", func() bool { return s.owners() == activeHost })
	s.agreed()
	s.want, s.seen = []string{activeHost}, []string{activeHost}
	ctx, stop := context.WithCancel(context.Background())
	var observer sync.WaitGroup
	observer.Go(func() { s.observe(ctx) })
	t.Cleanup(func() { stop(); observer.Wait() })
	return s
}

func (s *sickLab) close() {
	s.disk.ThawIfFrozen() // A host cannot end while one of its processes waits for the disk.
	if s.t.Failed() {
		for _, n := range s.Nodes {
			for _, line := range n.Log() {
				s.t.Logf("%s %s %s", line.Time.Format("04:05.000"), n.Name(), line.Text)
			}
		}
		log, _ := os.ReadFile(s.Node(witnessHost).Path("/var/lib/heartbeat/witness.log"))
		s.t.Logf("%s", log)
	}
	s.Close()
}

func (s *sickLab) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *sickLab) shell(host, command string) {
	s.t.Helper()
	if r := s.Node(host).Run("sh", "-c", command); r.Code != 0 {
		s.t.Fatalf("%s: %s: exit code %d: %s", host, command, r.Code, r.Out)
	}
}

// await polls slowly, because many conditions start a program.
func (s *sickLab) await(what string, cond func() bool) {
	s.t.Helper()
	if !testkit.Poll(sickPatience, cond) {
		s.t.Fatalf("waited in vain until %s\n%s", what, s.Node(activeHost).Run("hb_mon", "-1").Out+s.Node(standbyHost).Run("hb_mon", "-1").Out)
	}
}

// owners names the nodes that run the service. It looks at the first node twice, so that a move is not taken for two owners.
func (s *sickLab) owners() string {
	runs := func(host string) bool { return s.Node(host).Runs("service") }
	switch first, second := runs(activeHost), runs(standbyHost); {
	case first && second && runs(activeHost):
		return "BOTH"
	case second:
		return standbyHost
	case first:
		return activeHost
	}
	return ""
}

func (s *sickLab) observe(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		s.look()
	}
}

func (s *sickLab) look() (seen []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seen = slices.Compact(append(s.seen, s.owners()))
	return slices.Clone(s.seen)
}

// checkService compares where the service has run with the moves that the event called for. Only a move may interrupt it.
func (s *sickLab) checkService() {
	s.t.Helper()
	seen := s.look()
	running := slices.DeleteFunc(slices.Clone(seen), func(owner string) bool { return owner == "" })
	if !slices.Equal(running, s.want) || seen[len(seen)-1] == "" {
		s.t.Errorf("the service ran on %q, want %q", seen, s.want)
	}
	for _, n := range s.Nodes {
		if line, found := n.FindLog(time.Time{}, "EMERG"); found {
			s.t.Errorf("%s would have reset itself: %s", n.Name(), line.Text)
		}
	}
}

// moves checks that cause takes the service to host.
func (s *sickLab) moves(host string, cause func()) {
	s.t.Helper()
	s.want = append(s.want, host)
	cause()
	s.await("the service runs on "+host, func() bool { return s.owners() == host })
	s.look()
}

func (s *sickLab) view(host string) (v core.View) {
	_ = json.Unmarshal([]byte(s.Node(host).Run("hb_mon", "-j").Out), &v)
	return v
}

func (s *sickLab) awaitWord(host, word string) {
	s.t.Helper()
	s.await(host+" is in the quorum state "+word, func() bool { q := s.view(host).Quorum; return q != nil && q.Word == word })
}

// agreed waits until both nodes rely on the witness, and nothing moves.
func (s *sickLab) agreed() {
	s.t.Helper()
	ready := func(host string) bool {
		v := s.view(host)
		q := v.Quorum
		return v.Stable && q != nil && q.Word == "both" && q.Votes == 3 && q.Witness.Baton == "free"
	}
	s.await("both nodes rely on the witness", func() bool {
		if !ready(activeHost) || !ready(standbyHost) {
			return false
		}
		for _, host := range []string{activeHost, standbyHost} { // The status does not show the level, which follows.
			if state, _ := os.ReadFile(s.Node(host).Path("/var/lib/heartbeat/hb_quorum")); !strings.Contains(string(state), " 0 ") {
				return false
			}
		}
		return true
	})
}

// trouble returns the text of the trouble of a kind that a node shows, or "".
func (s *sickLab) trouble(host, kind string) string {
	for _, t := range s.view(host).Troubles {
		if t.Kind == kind && kind != "" {
			return t.Text
		}
	}
	return ""
}

// awaitWarning waits until both nodes show the same warning.
func (s *sickLab) awaitWarning(sick, kind string) {
	s.t.Helper()
	first, second := activeHost, standbyHost
	if sick == standbyHost {
		first, second = second, first
	}
	s.await("both nodes warn of "+kind, func() bool {
		text := s.trouble(first, kind)
		if text == "" {
			time.Sleep(time.Second)
			return false
		}
		return slices.ContainsFunc(s.view(second).Troubles, func(t problem.Trouble) bool { return t.Text == text })
	})
}

func (s *sickLab) fillRun(host string) {
	s.shell(host, "mount -o remount,size=1m /run && ! cat /dev/zero >/run/filler")
}

func (s *sickLab) powerCut(host string) {
	_, err := s.Node(host).PowerCut()
	s.must(err)
}

func (s *sickLab) boot(host string) {
	s.must(s.Node(host).Boot())
	s.must(s.Node(host).Start())
}

func (s *sickLab) loseActive() { s.moves(standbyHost, func() { s.powerCut(activeHost) }) }

func (s *sickLab) loseStandby() {
	s.powerCut(standbyHost)
	s.awaitWord(activeHost, "alone")
	s.outlastStopTime()
}

// outlastStopTime waits until a node without the vote would have stopped the service.
func (s *sickLab) outlastStopTime() { time.Sleep(sickStopTime) }

func (s *sickLab) reload(host string) {
	s.t.Helper()
	before := s.view(host).Generation
	s.shell(host, "echo '# changed' >>/etc/ha.d/ha.cf && "+lab.HeartbeatProgram+" -r")
	s.await(host+" has restarted in place", func() bool { v := s.view(host); return v.Generation > before && v.CommUp })
}

// startWitness logs to the witness's /var as long as that works.
func (s *sickLab) startWitness() {
	log := "/var/lib/heartbeat/witness.log"
	if _, err := os.Stat(s.Node(witnessHost).Path(log)); err == nil {
		log = "/dev/null" // The shell could not open a file on a sick disk.
	}
	s.shell(witnessHost, lab.HeartbeatProgram+" --witness >>"+log+" 2>&1 </dev/null &")
}

func (s *sickLab) restartWitness() {
	witnesses := func() []lab.Process {
		return slices.DeleteFunc(s.Node(witnessHost).Processes(), func(p lab.Process) bool { return !strings.HasSuffix(p.Args, "--witness") })
	}
	for _, p := range witnesses() {
		s.must(syscall.Kill(p.Pid, syscall.SIGTERM))
	}
	s.await("the witness has ended", func() bool { return len(witnesses()) == 0 })
	s.startWitness()
}

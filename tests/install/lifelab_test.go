package install

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

// life is a site with clients that commit rows.
type life struct {
	*machines.Site
	t       *testing.T
	clients map[string]string // the command of each service's client
	plans   string            // of the verbs in this step
	files   serverFiles       // as they were before this step
}

// longestPause is how long a commit may wait in a step that must not interrupt its service.
const longestPause = 10 * time.Second

func newLife(t *testing.T) *life {
	image := freshImage(t, "postgresql", "mariadb-server", "sudo")
	for _, name := range []string{"life-client.sh", "life-kill.sh"} {
		text, err := os.ReadFile("testdata/" + name)
		noError(t, err)
		image.Write("/usr/local/bin/"+name, string(text), 0o755)
	}
	l := &life{Site: machines.NewSite(t, image, machines.SiteOptions{Witness: true, SpareDisks: true}), t: t, clients: map[string]string{}}
	l.files = l.readFiles()
	t.Cleanup(func() { l.Report("life") })
	return l
}

// exits runs a script, which must end with the code.
func (l *life) exits(code int, machine, script string) string {
	l.t.Helper()
	out, got := l.Run(15*time.Minute, machine, "sh", "-ec", script)
	if got != code {
		l.t.Fatalf("%s# %s\n%s\nThe exit code is %d, want %d.", machine, script, out, got, code)
	}
	return out
}

func (l *life) sh(machine, script string) string {
	l.t.Helper()
	return l.exits(0, machine, script)
}

func killing() bool { return os.Getenv("LIFE_KILL") != "" }

// hb runs a verb that must succeed. With LIFE_KILL, it is killed in each of its steps and run again.
func (l *life) hb(node, args string) string {
	l.t.Helper()
	return l.hbExits(0, node, args)
}

func (l *life) hbExits(code int, node, args string) string {
	l.t.Helper()
	command := "hb " + args + " -y"
	if killing() && code != 1 {
		command = "life-kill.sh " + command
	}
	out := l.exits(code, node, command)
	l.recordPlan(node, args, out)
	l.t.Logf("%s# hb %s (killed %d times)", node, args, strings.Count(out, "--- killed"))
	if os.Getenv("HB_LOGS") != "" {
		l.t.Log(out)
	}
	return out
}

func (l *life) want(out string, texts ...string) {
	l.t.Helper()
	for _, text := range texts {
		if !strings.Contains(out, text) {
			l.t.Fatalf("%q is missing in:\n%s", text, out)
		}
	}
}

// authorize does the operator's part before a verb can reach a new host.
func (l *life) authorize(from, to string) {
	l.t.Helper()
	key := l.sh(from, "[ -e ~/.ssh/id_ed25519 ] || ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519; cat ~/.ssh/id_ed25519.pub")
	l.sh(to, "echo '"+key+"' >>~/.ssh/authorized_keys")
	l.sh(from, "ssh-keygen -R "+to+" || :; ssh -o StrictHostKeyChecking=accept-new "+to+" true")
}

func (l *life) startClient(service, command string) {
	l.clients[service] = command
	l.sh("client", "touch /root/"+service+"; systemd-run life-client.sh "+service+" "+command)
}

// awaitCommit returns the log of a client once it ends with a new commit.
func (l *life) awaitCommit(service string) []string {
	l.t.Helper()
	for start := time.Now(); time.Since(start) < 90*time.Second; time.Sleep(250 * time.Millisecond) {
		log := strings.Fields("0 " + l.sh("client", "cat /root/"+service))
		if id, _ := strconv.ParseInt(log[len(log)-1], 10, 64); id > start.UnixMicro() {
			return log[1:]
		}
	}
	l.t.Fatalf("%s commits nothing:\n%s", service, l.sh("client", "tail -n 5 /root/"+service+".errors"))
	return nil
}

// step runs one stage of the cluster's life. Only the named services may lose their connections, and none may lose a row.
func (l *life) step(name string, run func(), interrupted ...string) {
	l.t.Helper()
	before, start := map[string]int{}, time.Now()
	for service := range l.clients {
		before[service] = len(l.awaitCommit(service))
	}
	run()
	report := fmt.Sprintf("%s: %.0f s", name, time.Since(start).Seconds())
	for _, service := range slices.Sorted(maps.Keys(before)) {
		log := l.awaitCommit(service)
		recent := log[before[service]-1:]
		pause := longestGap(recent)
		if lost := slices.Contains(recent, "lost"); !slices.Contains(interrupted, service) && (lost || pause > longestPause) {
			l.t.Errorf("%s has interrupted %s (connection lost: %t, longest pause: %v)", name, service, lost, pause)
		}
		report += fmt.Sprintf("; %s paused %.1f s and has all %d rows", service, pause.Seconds(), l.checkRows(service, log))
	}
	l.t.Log(report)
	if !machines.Next() { // The golden files have the logins of root.
		l.compareGolden(name)
	}
	for _, m := range l.Nodes() {
		if resets := m.Resets(); len(resets) > 0 {
			l.t.Fatalf("%s was reset: %v", m.Name(), resets)
		}
	}
}

func longestGap(log []string) (gap time.Duration) {
	var previous int64
	for _, word := range log {
		if id, err := strconv.ParseInt(word, 10, 64); err == nil {
			gap, previous = max(gap, time.Duration(id-cmp.Or(previous, id))*time.Microsecond), id
		}
	}
	return gap
}

func (l *life) checkRows(service string, log []string) int {
	l.t.Helper()
	rows := strings.Fields(l.sh("client", "echo 'SELECT * FROM orders;' | "+l.clients[service]))
	slices.Sort(rows)
	acknowledged := slices.DeleteFunc(append(log, "1"), func(word string) bool { return word == "lost" }) // Row 1 is older than the cluster.
	for _, id := range acknowledged {
		if _, found := slices.BinarySearch(rows, id); !found {
			l.t.Fatalf("%s has lost the acknowledged row %s", service, id)
		}
	}
	return len(acknowledged)
}

package install

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab/manual"
)

// This file has the guides with which a cluster outlives its distribution, its database version and its servers. A client
// commits all the time.

const (
	postgresClient = "psql -qAt -v ON_ERROR_STOP=1 'host=192.0.2.10 user=shop password=shop-secret connect_timeout=2'"
	mariadbClient  = "mariadb -h 192.0.2.10 -u shop -pshop-secret --connect-timeout=2 --skip-reconnect --skip-ssl -BNn shop"
)

// longevity returns a recipe whose last part may interrupt the client that often. The other parts create the cluster.
// An attempt that ends with the way back is counted by itself, and is one outage.
func longevity(page, client string, outages int, r recipe) recipe {
	var l *life
	var attempts []int // The number of outages before each upgrade of the data.
	r.page, r.site.Witness = page, true
	r.surroundings = func(f *fresh) {
		f.AddMirror()
		l = &life{Site: f.Site, t: f.t, clients: map[string]string{}}
		script, err := os.ReadFile("testdata/life-client.sh")
		noError(f.t, err)
		l.sh("client", "install -D /dev/stdin /usr/local/bin/life-client.sh <<'END'\n"+string(script)+"END")
	}
	r.before = func(f *fresh, b manual.Block) manual.Block {
		if len(l.clients) == 0 && slices.ContainsFunc(readParts(f.t, r.parts[len(r.parts)-1]), func(o manual.Block) bool { return o.Line == b.Line && o.Text() == b.Text() }) {
			l.sh("client", "echo 'INSERT INTO orders VALUES (1);' | "+client)
			l.startClient(page, client)
			l.awaitCommit(page)
		}
		if strings.Contains(b.Text(), "CONNECTION LIMIT 0") {
			attempts = append(attempts, len(outagesIn(l.awaitCommit(page))))
		}
		if strings.HasPrefix(b.Text(), "pg_dropcluster --stop") {
			f.powerCutInMaintenance(b.Nodes[0])
		}
		if strings.HasPrefix(b.Text(), "hb disk grow") && !growsOnline() {
			b.Lines = slices.Concat([]string{"hb stop postgresql -y"}, b.Lines, []string{"hb start postgresql -y"})
		}
		return f.powerCommand(b)
	}
	r.afterwards = func(f *fresh) {
		log := l.awaitCommit(page)
		gaps := outagesIn(log)
		f.t.Logf("the client has all %d rows, and has seen the outages %v; its longest wait was %v", l.checkRows(page, log), gaps, longestGap(log))
		if len(attempts) > 1 {
			if gaps = slices.Delete(gaps, attempts[0], attempts[1]); attempts[1]-attempts[0] != 1 {
				f.t.Errorf("the attempt with the way back has had %d outages", attempts[1]-attempts[0])
			}
		}
		if len(gaps) > outages {
			f.t.Errorf("the guide may interrupt the service only %d times", outages)
		}
		for _, m := range f.Nodes() {
			if resets := m.Resets(); len(resets) > 0 {
				f.t.Errorf("%s was reset: %v", m.Name(), resets)
			}
		}
	}
	return r
}

// powerCutInMaintenance follows the guides' advice for a failure of the node that upgrades the data.
func (f *fresh) powerCutInMaintenance(node string) {
	f.t.Helper()
	noError(f.t, f.Event(node+" loses power"))
	time.Sleep(15 * time.Second) // The peer would have taken over by now.
	noError(f.t, f.Event(node+" is powered on"))
	f.Machine(node).AwaitBoot(f.t)
	f.t.Log(f.bash(node, "set -x; hb maint off -y; hb maint on -y upgrade; findmnt /var/lib/postgresql"))
}

// outagesIn returns the time between the commits around each loss of the connection.
func outagesIn(log []string) (gaps []time.Duration) {
	log = slices.Compact(slices.Clone(log))
	for i := 1; i+1 < len(log); i++ {
		if log[i] == "lost" {
			gaps = append(gaps, longestGap(log[i-1:i+2]).Round(100*time.Millisecond))
		}
	}
	return gaps
}

// withMirror returns the image of a recipe whose machines can install the packages of these releases.
func withMirror(suites string, packages ...string) func(*testing.T) *machines.System {
	return func(t *testing.T) *machines.System {
		t.Helper()
		image := freshImage(t, append(packages, machines.FenceAgents(), "ipmitool")...)
		image.UseMirror(strings.Fields(suites)...)
		return image
	}
}

// powerCommand carries out a block that ends its own shell, and waits for its effect. It returns any other block.
func (f *fresh) powerCommand(b manual.Block) manual.Block {
	command := strings.TrimSpace(b.Text())
	if command != "systemctl reboot" && command != "systemctl poweroff" {
		return b
	}
	m := f.Machine(b.Nodes[0])
	m.Must(f.t, "sh", "-c", "touch /run/old-boot; systemd-run --on-active=1 --timer-property=AccuracySec=1ms "+command)
	noError(f.t, testkit.Wait(blockLimit, m.Name()+" goes down", func() bool {
		if command == "systemctl poweroff" {
			return !m.On()
		}
		_, err := m.Try("test", "!", "-e", "/run/old-boot")
		return err == nil
	}))
	if b.Lines = []string{":"}; m.On() {
		m.AwaitBoot(f.t)
	} else {
		b.Nodes = []string{"client"}
	}
	return b
}

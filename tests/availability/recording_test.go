package availability

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

// TestRecording rewrites the animation of the README from a real run.
func TestRecording(t *testing.T) {
	if option("RECORDING") == "" {
		t.Skip("make recording runs it")
	}
	machines.Require(t)
	image := newImage(t, machines.BuildPackages(t, ""))
	c := &cluster{t: t, Site: machines.NewSite(t, image, machines.SiteOptions{DiskSize: 1 << 30, Witness: true, Manager: machines.Networkd})}
	c.run("serv-a", createDatabase)
	c.run("serv-a", "ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519")
	for _, host := range [][2]string{{"serv-b", "serv-b"}, {"witness", witnessAddress}} {
		c.run("client", "ssh serv-a cat .ssh/id_ed25519.pub | ssh "+host[0]+" tee -a .ssh/authorized_keys")
		c.run("serv-a", "ssh -o StrictHostKeyChecking=accept-new "+host[1]+" hostname")
	}
	c.client = startClient(t, virtualIP, dialer{c.Network, 100 * time.Millisecond, time.Second}, commitInterval)

	f := &film{}
	f.scene("Turn the PostgreSQL server on serv-a into a cluster", 7*time.Second)
	c.film(f, "serv-a", `hb init --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 --vip=192.0.2.10/24 \
    --drbd=/dev/sdb:/var/lib/postgresql --service=postgresql --apply -y`)
	f.hold(2 * time.Second)
	f.scene("Add a third host as the tie-breaker", 3*time.Second)
	c.film(f, "serv-a", "hb witness "+witnessAddress+" -y")
	f.hold(time.Second)
	c.run("serv-a", "hb status --wait")
	time.Sleep(settleTime)

	f.scene("The status", 0)
	c.film(f, "serv-a", "hb")
	time.Sleep(4 * time.Second)
	f.scene("Power cut", 0)
	cut := time.Now()
	f.print(cut, "event", "serv-a loses power")
	must(t, cords(c, c.Machine("serv-a"), true))
	for seconds := 1; c.client.firstAfter(cut.Add(time.Second)).IsZero(); seconds++ {
		if seconds > 60 {
			t.Fatal("the service has not returned")
		}
		if seconds > 1 {
			f.print(time.Now(), "warning", fmt.Sprintf("client: no commit for %d s", seconds-1))
		}
		time.Sleep(time.Until(cut.Add(time.Duration(seconds) * time.Second)))
	}
	f.print(time.Now(), "ok", "client: commits again")
	outage := c.client.outage(cut)
	c.run("serv-b", "timeout 30 sh -c 'until hb status | grep -q \"postgresql is up\"; do sleep 0.2; done'")
	f.scene("The status after the failover", 0)
	c.film(f, "serv-b", "hb")
	lost, err := c.client.lost()
	if err != nil || lost > 0 {
		t.Fatalf("%d commits are lost (%v)", lost, err)
	}
	f.print(time.Now(), "event", fmt.Sprintf("\nThe client waited for %.1f s. Of its acknowledged commits, %d are lost.", outage.Seconds(), lost))
	time.Sleep(7 * time.Second)

	c.client.mu.Lock()
	commits := slices.Clone(c.client.times)
	c.client.mu.Unlock()
	must(t, os.WriteFile("../../docs/pictures/recording.svg", f.render(commits), 0o600))
}

// film begins a scene with a command, and adds each line of its output with its time.
func (c *cluster) film(f *film, machine, command string) {
	c.t.Helper()
	f.print(f.last().begin, "command", machine+"# "+command)
	const stamp = ` 2>&1 | while IFS= read -r line; do printf '%s %s\n' "$(date +%s%N)" "$line"; done`
	out, code := c.Run(10*time.Minute, machine, "bash", "-o", "pipefail", "-c", command+stamp)
	c.t.Logf("%s:\n%s", command, out)
	if code != 0 && command != "hb" { // The status has the exit code of a monitoring plugin.
		c.t.Fatalf("exit code %d", code)
	}
	for line := range strings.Lines(out) {
		at, text, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		nanoseconds, err := strconv.ParseInt(at, 10, 64)
		must(c.t, err)
		class := map[string]string{"OK": "ok", "WARNING": "warning"}[strings.Split(text, ":")[0]]
		f.print(time.Unix(0, nanoseconds), class, text)
	}
}

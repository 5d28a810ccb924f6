package availability

import (
	"fmt"
	"os"
	"slices"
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
	c := &cluster{t: t, installed: "FW", Site: machines.NewSite(t, image, machines.SiteOptions{DiskSize: 1 << 30, Witness: true, Manager: machines.Networkd})}
	c.install(c.installed)
	c.client = startClient(t, virtualIP, dialer{c.Network, 100 * time.Millisecond, time.Second}, commitInterval)
	c.run("serv-a", "hb status --wait")
	time.Sleep(settleTime)

	f := &film{}
	f.scene("Two servers with BMCs, and a witness")
	c.film(f, "serv-a")
	time.Sleep(4 * time.Second)
	f.scene("Power cut")
	cut := time.Now()
	f.print(cut, "event", "serv-a loses power, and so does its BMC")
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
	f.scene("The status after the failover")
	c.film(f, "serv-b")
	lost, err := c.client.lost()
	if err != nil || lost > 0 {
		t.Fatalf("%d commits are lost (%v)", lost, err)
	}
	f.print(time.Now(), "event", fmt.Sprintf("\nThe client waited for %.1f s. Of its acknowledged commits, %d are lost.", outage.Seconds(), lost))
	if n := len(f.last().lines); n > filmRows {
		t.Fatalf("the last scene has %d lines, and the terminal has %d", n, filmRows)
	}
	time.Sleep(7 * time.Second)

	c.client.mu.Lock()
	commits := slices.Clone(c.client.times)
	c.client.mu.Unlock()
	must(t, os.WriteFile("../../docs/pictures/recording.svg", f.render(commits), 0o600))
}

// film shows the status of a node.
func (c *cluster) film(f *film, machine string) {
	c.t.Helper()
	f.print(time.Now(), "command", machine+"# hb status")
	out, _ := c.Run(time.Minute, machine, "hb", "status") // The status has the exit code of a monitoring plugin.
	c.t.Log(out)
	for text := range strings.SplitSeq(strings.TrimSuffix(out, "\n"), "\n") {
		class := map[string]string{"OK": "ok", "WARNING": "warning"}[strings.Split(text, ":")[0]]
		f.print(time.Now(), class, text)
	}
}

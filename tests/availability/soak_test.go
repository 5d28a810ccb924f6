package availability

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

// gaugeScript prints the name and the value of each gauge. The figures of a daemon include its helper processes.
const gaugeScript = `gauges() {
	memory=0 threads=0 descriptors=0
	for pid in $(cat /sys/fs/cgroup/system.slice/$1.service/cgroup.procs); do
		[ "$(ps -o etimes= -p "$pid" || echo 0)" -ge 2 ] || continue # This leaves out a monitor.
		memory=$((memory + $(awk '/^Rss(Anon|Shmem)/ { n += $2 } END { print n + 0 }' /proc/$pid/status || echo 0)))
		threads=$((threads + $(ls /proc/$pid/task | wc -l))) descriptors=$((descriptors + $(ls /proc/$pid/fd | wc -l)))
	done
	echo "$1:memory-KiB $memory $1:threads $threads $1:descriptors $descriptors"
	find $2 -xdev -type f ! -name drbd0 -printf '%k\n' | awk -v d="$1" '{ n += $1 } END { print d ":files", NR, d ":files-KiB", n + 0 }'
} 2>/dev/null
gauges heartbeat '/var/lib/heartbeat /run/heartbeat /run/resource-agents'
gauges drbdd '/var/lib/drbd /run/drbdd'`

// processScript shows which process of drbdd has the memory.
const processScript = `for pid in $(cat /sys/fs/cgroup/system.slice/drbdd.service/cgroup.procs); do
	awk '/^(Name|RssAnon|RssShmem|Threads):/ { printf "%s%s ", $1, $2 }' /proc/$pid/status 2>/dev/null || :
done`

// noise is the growth from one quarter of a run to the next that means nothing.
var noise = map[string]int{"memory-KiB": 1024, "threads": 2, "descriptors": 1, "files": 1, "files-KiB": 64}

// keepsGrowing compares the lowest values of the last three quarters. In the first, caches and pools still fill.
func keepsGrowing(values []int, noise int) bool {
	low := func(quarter int) int { return slices.Min(values[len(values)*quarter/4 : len(values)*(quarter+1)/4]) }
	return low(2) > low(1)+noise && low(3) > low(2)+noise
}

func TestKeepsGrowing(t *testing.T) {
	leak, pool, spikes := []int{1, 2, 3, 4, 5, 6, 7, 8}, []int{1, 2, 3, 4, 8, 8, 8, 8}, []int{1, 1, 1, 5, 1, 9, 1, 20}
	if !keepsGrowing(leak, 1) || keepsGrowing(pool, 1) || keepsGrowing(spikes, 1) {
		t.Error("a leak is not distinguished from a pool that fills, or from spikes")
	}
}

// TestSoak fails if a daemon keeps growing or is restarted, or if a commit is lost.
func TestSoak(t *testing.T) {
	if option("MINUTES") == "" {
		t.Skip("make soak-cluster runs it")
	}
	machines.Require(t)
	c := newCluster(t, newImage(t, machines.BuildPackages(t, "")), "W")
	defer c.Report("soak")
	c.run("serv-a", `for node in "ssh serv-b" "sh -c"; do $node 'mkdir -p /var/lib/drbdd; : >/root/backups'; done
		echo 'snapshot-store r0 /var/lib/drbdd/r0.snap 128M' >>/etc/drbdd.cf
		printf '#!/bin/sh\ntar -c . | cksum >>/root/backups\n' | install /dev/stdin /etc/soak-backup
		echo 'same /etc/soak-backup' >>/etc/ha.d/haext.cf; hb apply -y
		echo 'backup postgresql every=1m /etc/soak-backup' >>/etc/ha.d/haext.cf; hb apply -y`)
	pids := func() (all string) {
		for _, m := range c.Nodes() {
			all += m.Must(t, "systemctl", "show", "-p", "MainPID,InvocationID", "heartbeat", "drbdd")
		}
		return all
	}
	first, began, series, rounds := pids(), time.Now(), map[string][]int{}, 0
	for ; rounds < 4 || time.Since(began) < time.Duration(number(t, option("MINUTES")))*time.Minute; rounds++ {
		c.soakRound()
		for _, m := range c.Nodes() {
			words := strings.Fields(m.Must(t, "sh", "-c", gaugeScript))
			fmt.Printf("minute %.1f, %s: %s\n", time.Since(began).Minutes(), m.Name(), strings.Join(words, " "))
			fmt.Printf("    %s\n", m.Must(t, "sh", "-c", processScript))
			for pair := range slices.Chunk(words, 2) {
				series[m.Name()+" "+pair[0]] = append(series[m.Name()+" "+pair[0]], number(t, pair[1]))
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(series)) {
		if _, gauge, _ := strings.Cut(name, ":"); keepsGrowing(series[name], noise[gauge]) {
			t.Errorf("%s keeps growing: %v", name, series[name])
		}
	}
	backups := strings.Count(c.Nodes()[0].Must(t, "sh", "-c", "cat /root/backups; ssh serv-b cat /root/backups; echo end"), "\n")
	fmt.Printf("%d rounds, %d backups; the longest time without a commit was %.1f s\n", rounds, backups, c.client.outage(began).Seconds())
	if pids() != first || backups == 0 {
		t.Error("a daemon was restarted, or no backup has run")
	}
	c.checkCommits()
}

// soakRound ends with the roles that it began with. Only serv-a reloads, because a reload replaces the process's memory.
func (c *cluster) soakRound() {
	for _, step := range []string{
		"systemctl reload heartbeat",
		"hb move postgresql serv-b -y",
		"drbdadm disconnect r0; sleep 2; drbdadm connect r0",
		"drbdadm scrub r0 --wait",
		"hb move postgresql serv-a -y",
	} {
		c.run("serv-a", step)
		time.Sleep(steady)
		if !c.await(3*time.Minute, isRedundant+" && "+isOK) {
			c.t.Fatalf("after %q, the status is:\n%s", step, c.status())
		}
	}
}

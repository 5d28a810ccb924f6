package pair

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

// newDamagedCluster has lost a file that the standby's snapshot still has. It returns the steps of the rollback guide.
func newDamagedCluster(t *testing.T) (c *cluster, steps []func()) {
	c = newCluster(t, options{drbdd: []string{"snapshot-store r0 /var/lib/drbd/r0.snap 128M"}})
	c.A.Do("sh", "-ec", "cd "+mount+"; head -c 4M /dev/urandom >file; md5sum file >/run/sum; sync -f .")
	c.B.Do("drbdadm", "snapshot", "r0", "before-upgrade")
	c.A.Do("shred", "-n1", "-u", mount+"/file")
	guide, err := os.ReadFile("../../docs/how-to/snapshots.md")
	c.Must(err)
	_, section, _ := strings.Cut(string(guide), "\n### Without ssh\n")
	nodes := map[string]*rig.Node{c.A.Name(): c.A, c.B.Name(): c.B}
	for _, block := range regexp.MustCompile("(?s)```sh (serv-.)\n(.*?)```").FindAllStringSubmatch(section, -1) {
		steps = append(steps, func() { c.Step("%s%s", block[2], nodes[block[1]].Do("sh", "-ec", block[2])) })
	}
	return c, steps
}

func (c *cluster) fileIsBack() {
	c.acknowledged(20)
	active, _ := c.active()
	active.Do("sh", "-ec", "cd "+mount+`; printf '%s\n' "$0" | md5sum -c`, c.A.Do("cat", "/run/sum"))
	if c.wasFenced(c.A) || c.wasFenced(c.B) {
		c.Errorf("a node was fenced")
	}
}

func TestRollbackGuide(t *testing.T) {
	c, steps := newDamagedCluster(t)
	for _, step := range steps {
		step()
	}
	c.fileIsBack()
}

func TestGroupCannotStartDuringARollback(t *testing.T) {
	c, steps := newDamagedCluster(t)
	steps[0]()
	steps[1]()
	c.disk[0].FlushTime(time.Second)
	c.B.Do("sh", "-c", "drbdadm rollback r0 before-upgrade --yes >/dev/null 2>&1 &")
	c.Wait(limit, "the marker has arrived", func() bool {
		head := make([]byte, 4096)
		_, err := c.disk[0].ReadAt(head, 0)
		return err == nil && strings.HasPrefix(string(head), "DRBDD ROLLBACK")
	})
	c.B.Do("/etc/ha.d/resource.d/drbddisk", "r0", "stop")
	c.disk[0].FlushTime(0)
	at := time.Now()
	for _, n := range []*rig.Node{c.B, c.A} {
		n.Fails(1, []string{"cannot become Primary, because a rollback is unfinished"}, "/etc/ha.d/resource.d/drbddisk", "r0", "start")
		n.Run("hb_maint", "off")
	}
	_, err := c.A.WaitLog(at, "a rollback is unfinished", limit)
	c.Must(err)
	c.Wait(2*limit, "the rollback has resumed and finished", func() bool { return c.B.Logged("before-upgrade has finished") > 0 })
	c.A.Expect("Connected Secondary/Secondary UpToDate/UpToDate", limit)
	c.A.Do("hb_cleanup")
	c.A.Do("hb_takeover")
	c.fileIsBack()
}

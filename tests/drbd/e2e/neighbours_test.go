package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// TestDiscardsAreBack: with data-integrity-alg the peer cannot be told of zeroes, so a discard is refused. Without it
// discards work again when the device has been made again, as the log says.
func TestDiscardsAreBack(t *testing.T) {
	need(t, "blkdiscard")
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("data-integrity-alg sha1;", "")})
	discard := []string{"blkdiscard", "-l", "1M", "/dev/drbd0"}
	r.A.Run(discard...) // a kernel that hears of a refusal here reports the next one
	// The exit code is 1, or 2 from util-linux 2.39 on.
	if res := r.A.Run(discard...); res.Code != 1 && res.Code != 2 || !strings.Contains(res.Out, "not supported") {
		t.Errorf("blkdiscard: exit code %d\n%s", res.Code, res.Out)
	}
	if want := "To make discards and fstrim work again, fix the cause, then do a switchover (hb move GROUP)"; !strings.Contains(logOf(t, r.A), want) {
		t.Errorf("the log does not say %q", want)
	}
	for _, n := range []*rig.Node{r.A, r.B} {
		if err := n.SetConf(conf("", "")); err != nil {
			t.Fatal(err)
		}
		n.Do("drbdadm", "adjust", "r0")
	}
	r.A.Expect(primary, soon)
	r.A.Do("drbdadm", "secondary", "r0")
	r.A.Do("drbdadm", "primary", "r0")
	r.A.Do(discard...)
	r.A.Do(discard...)
}

// TestAgentOfPacemaker: our agent watches and moves a resource. So does a copy of that of drbd-utils which does not
// look for /proc/drbd, as clusters may have one.
func TestAgentOfPacemaker(t *testing.T) {
	need(t)
	t.Parallel()
	ours, err := filepath.Abs("../../../etc/ocf/drbd")
	if err != nil {
		t.Fatal(err)
	}
	r := fresh(t, rig.Options{})
	r.A.Do("drbdsetup", "new-current-uuid", "0", "--clear-bitmap")
	agentRound(t, r, ours)
	if _, err := os.Stat("/usr/lib/ocf/resource.d/linbit/drbd"); err != nil {
		t.Skip(err)
	}
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Do("sh", "-ec", "cp -a /usr/lib/ocf/resource.d/linbit /run/ocf; sed -i 's,test -f /proc/drbd,true,' /run/ocf/drbd")
	}
	agentRound(t, r, "/run/ocf/drbd")
}

func agentRound(t *testing.T, r *rig.Rig, agent string) {
	t.Helper()
	r.A.Expect(secondaries, soon)
	const success, notRunning, runningMaster = 0, 7, 8
	for _, c := range []struct {
		node   *rig.Node
		action string
		want   int
	}{
		{r.A, "validate-all", success},
		{r.A, "monitor", success},
		{r.A, "promote", success},
		{r.A, "monitor", runningMaster},
		{r.B, "monitor", success},
		{r.A, "demote", success},
		{r.A, "stop", success},
		{r.A, "monitor", notRunning},
		{r.A, "start", success},
		{r.A, "monitor", success},
	} {
		res := c.node.Run("env", "OCF_ROOT=/usr/lib/ocf", "OCF_RESOURCE_INSTANCE=r0:0", "OCF_RESOURCE_TYPE=drbd",
			"OCF_RESKEY_drbd_resource=r0", "OCF_RESKEY_CRM_meta_interval=10000", "OCF_RESKEY_CRM_meta_notify=true",
			"OCF_RESKEY_CRM_meta_clone_max=2", "OCF_RESKEY_CRM_meta_clone_node_max=1",
			"OCF_RESKEY_CRM_meta_master_max=1", "OCF_RESKEY_CRM_meta_master_node_max=1",
			agent, c.action)
		if res.Code != c.want {
			t.Errorf("%s on %s: exit code %d, want %d\n%s", c.action, c.node.Name(), res.Code, c.want, res.Out)
		}
	}
}

package pacemaker

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

const (
	mirrored   = "Connected Primary/Secondary UpToDate/UpToDate"
	constraint = "drbd-fence-by-handler-r0-mirror-clone"
)

// TestPacemaker takes the cluster of docs/compat/other-tools.md through its days, under the name that existing clusters have
// for the agent.
func TestPacemaker(t *testing.T) {
	c := newCluster(t)
	a, b := c.A, c.B
	diary := ""
	// serves: the node has the file system, with all that was ever written, and can write more.
	serves := func(n *rig.Node, word string) {
		t.Helper()
		c.until(n, "drbd0", "findmnt", "/srv")
		diary += word + "\n"
		if got := n.Do("sh", "-ec", `echo "$0" >>/srv/diary; sync -f /srv; cat /srv/diary`, word); got != diary {
			t.Fatalf("%s has %q, want %q", n.Name(), got, diary)
		}
		c.settle(n)
	}
	prefer := func(n *rig.Node) {
		n.Do("crm_resource", "--resource=mirror-clone", "--move", "--promoted", "--node="+n.Name())
	}
	unfenced := func(n *rig.Node) {
		t.Helper()
		c.until(n, "^0", "sh", "-c", "cibadmin -Q >/run/cib && grep -c "+constraint+" /run/cib")
	}
	handlerSaid := func(n *rig.Node, code string) {
		t.Helper()
		c.Wait(patience, "fence-peer ends with "+code, func() bool { return n.Logged(" fence-peer r0 exit code "+code) > 0 })
		c.until(n, `(?s)`+constraint+`.*value="`+n.Name(), "cibadmin", "-Q", "--scope=constraints")
	}

	c.Step("Pacemaker starts drbdd, and promotes the node with the data")
	for _, n := range []*rig.Node{a, b} {
		c.join(n)
		n.Do("drbdadm", "create-md", "--force", "r0")
	}
	a.Do("mkfs.ext4", "-q", "-E", "nodiscard", "/dev/sda1", "24M")
	a.Do("drbdmeta", "--force", "-", "v08", "/dev/sda1", "internal", "set-gi", "1122334455667788:0:0:0:1:1")
	c.until(a, `Online: \[ serv-a serv-b`, "crm_mon", "-1")
	a.Do("cibadmin", "--create", "--scope=resources", "--xml-text", `<primitive id="reset" class="stonith" type="fence_lab">
		<instance_attributes id="reset-params"><nvpair id="reset-hosts" name="pcmk_host_list" value="serv-a serv-b"/></instance_attributes></primitive>`)
	a.Do("crm_resource", "--validate", "--class=ocf", "--provider=drbdd", "--agent=drbd", "--option=drbd_resource=r0")
	a.Do("sh", "-ec", strings.Replace(fromGuide(t, "sh pacemaker"), `provider="drbdd"`, `provider="linbit"`, 1))
	a.Expect(mirrored, patience)
	serves(a, "promoted")
	c.until(b, `^10000\n`, "crm_attribute", "--lifetime=reboot", "--name=master-mirror", "--query", "--quiet")

	c.Step("a move")
	prefer(b)
	b.Expect(mirrored, patience)
	serves(b, "moved")

	c.Step("drbdd is killed: the monitor starts another, and nothing moves")
	b.Kill()
	c.Wait(patience, "a successor", func() bool { return b.Logged("Primary again; application I/O resumes") > 0 })
	b.Expect(mirrored, patience)
	serves(b, "killed")

	c.Step("the mirror's cable is cut: old data is not promoted, even if that is asked for")
	c.Must(c.Lab.CutSegment(0, a.Name(), b.Name()))
	c.Must(c.Lab.CutSegment(0, b.Name(), a.Name()))
	handlerSaid(b, "4")
	serves(b, "cut")
	prefer(a)
	c.settle(a)
	a.Expect("* Secondary/Unknown */*", patience)

	c.Step("it is mended: the constraint goes after the sync, and the move follows")
	c.Cut(false)
	a.Expect(mirrored, patience)
	unfenced(a)
	serves(a, "mended")
	a.Do("crm_resource", "--resource=mirror-clone", "--clear")
	c.settle(a)

	c.Step("the Primary loses its power")
	a.Power()
	b.Do("touch", "/run/peer-is-off")
	handlerSaid(b, "7")
	b.Do("test", "-e", "/run/peer-was-reset")
	serves(b, "alone")

	c.Step("it comes back, and is synced")
	a.Restore()
	c.join(a)
	b.Expect(mirrored, patience)
	unfenced(b)
	serves(b, "back")

	c.Step("all is stopped")
	size := b.DeviceSize(0)
	b.Do("crm_resource", "--resource=mirror-clone", "--meta", "--set-parameter=target-role", "--parameter-value=Stopped")
	c.settle(b)
	a.Expect("", patience)
	b.Expect("", patience)
	c.Equal("sda1", size)
}

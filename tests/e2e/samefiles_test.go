package e2e

import (
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// sameFilesPair starts two nodes that compare /etc/ha.d/app. Below /etc, a node of a lab has only ha.d for itself.
func sameFilesPair(t *testing.T) *pair.Pair {
	t.Helper()
	oursOnly(t, "it does not compare files")
	p := pair.New(t, pair.Config{Roles: [2]string{"ours", "ours"},
		Files: map[string]string{"haext.cf": "same /etc/ha.d/app /etc/ha.d/other\n", "app/app.conf": "port 80\n", "other": "1\n"}})
	p.Start(p.A, p.B)
	p.Expect(pair.Home, bootLimit)
	return p
}

// summaryHas waits until the first line of hb_mon contains all the texts.
func summaryHas(p *pair.Pair, n *lab.Node, texts ...string) {
	p.T.Helper()
	var out string
	if err := testkit.Wait(2*time.Minute, n.Name()+" reports "+strings.Join(texts, ", "), func() bool {
		out = n.Run("hb_mon", "-s").Out
		for _, text := range texts {
			if !strings.Contains(out, text) {
				return false
			}
		}
		return true
	}); err != nil {
		p.T.Fatalf("%v\n%s", err, out)
	}
}

// The warning appears without a reload, names the files, and ends when ha_propagate has copied them.
func TestFilesOfServicesDiffer(t *testing.T) {
	t.Parallel()
	p := sameFilesPair(t)
	must(t, p.A, "cd /etc/ha.d && echo 'port 81' >app/app.conf && echo '# changed' >>resource.d/LabRsc")
	must(t, p.B, "cd /etc/ha.d && echo '# changed' >>resource.d/Delay && : >'app/a b'")
	for _, n := range p.Nodes {
		summaryHas(p, n, "WARNING: ", ": /etc/ha.d/app/a b (only on node2), /etc/ha.d/app/app.conf (contents), /etc/ha.d/resource.d/LabRsc (contents); run hb apply")
	}
	types(p, p.A, "ha_propagate -y", 0, `node2  /etc/ha.d/app/app.conf copied\n`)
	for _, n := range p.Nodes {
		summaryHas(p, n, "OK: ")
	}
	if kept := must(t, p.B, "cat /var/lib/heartbeat/backup/*/etc/ha.d/app/app.conf"); strings.TrimSpace(kept) != "port 80" {
		t.Errorf("the backup has %q", kept)
	}
}

// A file system that never answers makes its files unknown, and delays neither the other files nor a failover.
func TestFilesOfServicesHang(t *testing.T) {
	t.Parallel()
	fuse, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		t.Skipf("it needs FUSE: %v", err)
	}
	p := sameFilesPair(t)
	defer func() { _ = fuse.Close() }() // This ends every request that waits.
	mount := p.B.Command(t.Context(), "mount", "-i", "-n", "-t", "fuse", "-o", "fd=0,rootmode=40000,user_id=0,group_id=0", "hung", "/etc/ha.d/app")
	mount.Stdin = fuse
	if out, err := mount.CombinedOutput(); err != nil {
		t.Fatalf("mount: %v: %s", err, out)
	}
	must(t, p.A, "echo 2 >/etc/ha.d/other")
	summaryHas(p, p.A, "WARNING: ", "node2 cannot compare /etc/ha.d/app (its file system hangs)", "/etc/ha.d/other (contents)")
	p.Stop(p.A)
	p.Expect(pair.Place{OfA: "node2", OfB: "node2"}, bootLimit)
	p.Stop(p.B)
}

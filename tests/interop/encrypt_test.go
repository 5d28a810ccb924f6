package interop

import (
	"testing"
	"time"

	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

func TestEncryptBesideHeartbeat(t *testing.T) {
	t.Parallel()
	if why := pair.Missing([2]string{"ours", "real"}); why != "" {
		t.Skip(why)
	}
	img, err := pair.Image("real")
	if err != nil {
		t.Fatal(err)
	}
	downgradeWhileEncrypting(t, img)
}

// downgradeWhileEncrypting replaces node2 by a program that cannot decrypt. The pair fails if a group ever runs twice.
func downgradeWhileEncrypting(t *testing.T, old *lab.Image) {
	p := pair.New(t, pair.Config{Roles: [2]string{"ours", "ours"}, Media: "all", Deadtime: "3", Initdead: "6",
		Allow: []string{"encrypt require:", "its current configuration", "Cannot chdir to [/var/lib/heartbeat/cores"},
		Files: map[string]string{"haext.cf": "encrypt require\n"}})
	replace := func(img *lab.Image, ext string) {
		settle(p)
		p.Cut(p.B)
		p.Expect(pair.AllA, returnLimit)
		p.B.SetImage(img)
		p.Must(p.B.Conf("haext.cf", ext))
		p.Start(p.B)
		p.Expect(pair.Home, returnLimit)
	}
	p.Start(p.A, p.B)
	p.Expect(pair.Home, bootLimit)
	p.Must(p.A.WaitStatus(returnLimit, "(encrypted)"))

	since := time.Now()
	replace(old, "")
	p.Must(p.A.WaitStatus(returnLimit, "CRITICAL:", "cannot decrypt them"))
	for _, step := range [][2]string{{"require", "CRITICAL:"}, {"yes", "WARNING:"}} {
		p.Must(p.A.Reload("haext.cf", "encrypt "+step[0]+"\n", "Comm_now_up", returnLimit))
		p.Must(p.A.WaitStatus(returnLimit, step[1], "cannot decrypt them"))
		p.Expect(pair.Home, returnLimit)
	}
	p.Must(p.A.Reload("haext.cf", "encrypt require\n", "has not been announced by node2", returnLimit))
	p.Quiet(p.B, since, "node1: is dead")

	replace(p.A.Image(), "encrypt yes\n")
	p.Must(p.A.WaitStatus(returnLimit, "(encrypted)"))
}

// TestReleaseAsWitness checks that nodes with encrypt yes reach a witness of the last release.
func TestReleaseAsWitness(t *testing.T) {
	t.Parallel()
	old := release(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ours, err := pair.Image("ours")
	must(err)
	const keys, ext = "auth 1\n1 sha1 three\n", "no_quorum stop 5s\nwitness 10.77.0.3\n"
	l, err := lab.New(lab.Options{Logf: t.Logf, Lines: [][2]string{},
		Nodes: []lab.NodeSpec{{Name: "node1", Host: 1, Image: ours}, {Name: "node2", Host: 2, Image: ours}, {Name: "node3", Host: 3, Image: old}},
		Files: map[string]string{
			"ha.cf":       "logfacility local0\nkeepalive 200ms\ndeadtime 3\ninitdead 6\nbcast eth0\nauto_failback on\nnode node1 node2\n",
			"haresources": "node2 LabRsc::a\n", "haext.cf": ext + "encrypt yes\n", "authkeys": keys, "witness/linux-ha/authkeys": keys,
		}})
	must(err)
	defer l.Close()
	l.Nodes[2].Run("sh", "-c", lab.HeartbeatProgram+" --witness >/var/log/witness 2>&1 </dev/null &")
	must(l.Nodes[0].Start())
	must(l.Nodes[1].Start())
	must(l.Nodes[0].WaitStatus(bootLimit, "(encrypted)", "Witness: 10.77.0.3, "))
}

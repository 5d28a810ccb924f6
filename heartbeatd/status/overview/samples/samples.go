// Package samples has Views of typical situations, for the tests of the status in all its forms.
package samples

import (
	"encoding/json"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
)

// All has the situations by their names.
var All = map[string]func() cluster.View{
	"healthy": Healthy, "dead-node": DeadNode, "blocked": Blocked, "resync": Resync,
	"split-brain": splitBrain, "failed-disk": failedDisk, "failed-start": failedStart,
	"proved": proved, "full-mirror": fullMirror,
	"stopped": stopped, "boots-alone": bootsAlone, "one-node": oneNode, "three-nodes": threeNodes, "long-names": longNames,
}

func node(name string) cluster.NodeView {
	return cluster.NodeView{Name: name, Type: "normal", Status: "active", Links: []cluster.LinkView{{Name: "eth0", Status: "up"}, {Name: "eth1", Status: "up"}}}
}

// Healthy is a pair with a witness and two mirrored groups, as serv-b sees it.
func Healthy() cluster.View {
	now := time.Date(2026, 11, 21, 3, 4, 5, 0, time.UTC)
	v := cluster.View{Node: "serv-b", Now: now, Started: now.Add(-50 * time.Hour), Status: "active", Stable: true, DeadtimeMS: 10000, KeepaliveMS: 1000,
		Nodes:  []cluster.NodeView{node("serv-a"), node("serv-b")},
		Quorum: &cluster.QuorumView{Have: true, Witness: &cluster.WitnessView{Host: "192.0.2.101", Status: "up", Baton: "free"}}}
	add := func(name, mirror, ip, owner string) {
		key := "drbddisk::" + mirror
		v.Groups = append(v.Groups, cluster.GroupView{Key: key, Name: name, Home: owner, Owner: owner, State: "running", Check: model.CheckPassed,
			Resources: []string{key, "IPaddr2::" + ip + "/24", name}})
		v.Mirrors = append(v.Mirrors, model.MirrorView{Group: key, Name: mirror, Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate"})
	}
	add("postgresql", "r0", "192.0.2.10", "serv-a")
	add("mariadb", "r1", "192.0.2.20", "serv-b")
	return v
}

// DeadNode is the pair after a failover to serv-b.
func DeadNode() cluster.View {
	v := Healthy()
	a := &v.Nodes[0]
	a.Status, a.LastMS, a.Reset, a.Links[0].Status, a.Links[1].Status = "dead", 45000, true, "dead", "dead"
	v.Groups[0].Owner, v.Quorum.Witness.Baton = "serv-b", "serv-b"
	for i := range v.Mirrors {
		m := &v.Mirrors[i]
		m.Connection, m.PeerDisk = "WFConnection", "DUnknown"
		v.Troubles = append(v.Troubles, problem.Trouble{Node: v.Node, Kind: model.KindMirrorDisconnected, Subject: m.Name, Text: m.String()})
	}
	return v
}

// Blocked is the pair when serv-a has lost its power together with its BMC.
func Blocked() cluster.View {
	v := DeadNode()
	v.Nodes[0].Reset, v.Mirrors[1].Suspended = false, model.SuspendedFencing
	g := &v.Groups[0]
	g.Owner, g.State = "", "stopped"
	g.NotStarted = &cluster.NotStartedView{Reason: "fence_failed", Peer: "serv-a", Text: "serv-a may still run it and could not be fenced; fencing is being retried"}
	g.DataLoss = model.DataLoss{Answer: "unknown", Text: "serv-a may have written to r0 alone, so acknowledged writes since about 2026-01-02 03:03:20 UTC may be lost"}
	v.Nodes[0].Override = &cluster.Override{Commands: []string{"hb_takeover --off serv-a"}, DataLoss: g.DataLoss}
	v.Warn(health.KindFencePending, "serv-a", "node serv-a cannot be fenced (STONITH), so the failover waits")
	v.Troubles = append(v.Troubles,
		problem.Trouble{Node: v.Node, Kind: model.KindMirrorSuspended, Subject: "r1", Critical: true,
			Text: "I/O on r1 is suspended on serv-b until the peer is fenced"},
		problem.Trouble{Node: v.Node, Kind: "fence_device_failed", Subject: "fence_ipmilan for serv-a",
			Fact: "STONITH device fence_ipmilan for serv-a FAILED: ", Output: "Connection timed out",
			Text: "STONITH device fence_ipmilan for serv-a FAILED: Connection timed out; run hb check --fence on serv-b"})
	return v
}

// Resync is the pair after the return of serv-a.
func Resync() cluster.View {
	v := Healthy()
	m := &v.Mirrors[0]
	v.Groups[0].Owner, m.Connection, m.PeerDisk, m.Percent = "serv-b", "SyncSource", "Inconsistent", 62.5
	m.Pace = model.Pace{Rate: 84 << 20, Remaining: 720}
	v.Troubles = []problem.Trouble{{Node: v.Node, Kind: model.KindMirrorResync, Subject: m.Name, Text: m.String()}}
	return v
}

func splitBrain() cluster.View {
	v := Healthy()
	m := &v.Mirrors[1]
	m.Connection, m.PeerDisk, m.SplitBrain = "StandAlone", "DUnknown", true
	v.Troubles = []problem.Trouble{{Node: v.Node, Kind: model.KindMirrorDisconnected, Subject: m.Name, Text: m.String()},
		{Node: v.Node, Kind: model.KindMirrorSplitBrain, Subject: m.Name, Critical: true,
			Fact: "mirror r1 has a split brain: both copies have changed",
			Text: `mirror r1 has a split brain: both copies have changed (run "drbdadm split-brain r1")`}}
	return v
}

func failedDisk() cluster.View {
	v := Healthy()
	m := &v.Mirrors[0]
	m.PeerDisk = "Diskless"
	v.Troubles = []problem.Trouble{{Node: "serv-a", Kind: model.KindMirrorDiskFailed, Subject: m.Name, Text: m.String()},
		{Node: "serv-a", Kind: model.KindSlowCopy, Subject: m.Name, Text: "mirror r0 on serv-a: the disk sdb has I/O errors"}}
	return v
}

func failedStart() cluster.View {
	v := Healthy()
	v.Groups[1].State, v.Groups[1].Reason = "failed", "systemctl start mariadb ended with exit code 1"
	return v
}

func stopped() cluster.View {
	v := Healthy()
	v.Groups[1].State, v.Groups[1].Owner, v.Groups[1].Disabled = "stopped", "", true
	return v
}

func bootsAlone() cluster.View {
	v := DeadNode()
	v.Status, v.Stable, v.Nodes[1].Status, v.Nodes[0].Status, v.Nodes[0].LastMS = "up", false, "up", "init", -1
	for i := range v.Groups {
		v.Groups[i].State, v.Groups[i].Owner = "stopped", ""
	}
	return v
}

func oneNode() cluster.View {
	v := DeadNode()
	v.Nodes, v.Quorum, v.Troubles = v.Nodes[1:], nil, nil
	return v
}

func threeNodes() cluster.View {
	v := Healthy()
	v.Nodes, v.Quorum = append(v.Nodes, node("serv-c"), cluster.NodeView{Name: "192.0.2.1", Type: "ping", Status: "ping"}), nil
	v.Nodes[2].Links[1].Status = "dead"
	return v
}

func longNames() cluster.View {
	return Renamed(DeadNode(), "serv-a", "database-frankfurt-rack17-a.prod.example.org", "serv-b", "database-frankfurt-rack17-b.prod.example.org",
		"postgresql", "customer_accounts_and_billing_postgresql_primary_database", "eth1", "enp129s0f1np1.4012", "r0", "customer_accounts_and_billing")
}

// Renamed replaces words throughout v. The arguments are pairs of an old and a new word, as JSON spells them.
func Renamed(v cluster.View, pairs ...string) (renamed cluster.View) {
	verdict := health.Of(v)
	v.Health = &verdict
	text, err := json.Marshal(v)
	if err == nil {
		err = json.Unmarshal([]byte(strings.NewReplacer(pairs...).Replace(string(text))), &renamed)
	}
	if err != nil {
		panic(err)
	}
	return renamed
}

// proved is the healthy pair with "proofs yes".
func proved() cluster.View {
	v := Healthy()
	for i, at := range []string{"192.0.2.10:5432", "192.0.2.20:3306"} {
		g := &v.Groups[i]
		g.Proofs = []cluster.ProofView{
			{Name: "service", State: "passed", AgeMS: new(int64(2000)), Text: "the service works"},
			{Name: "reachable", State: "passed", AgeMS: new(int64(7000)), Text: "clients can reach it at " + at},
			{Name: "storage", State: "passed", AgeMS: new(int64(4000)), Text: "it can store data", Mounts: []string{"/var/lib/" + g.Name}},
			{Name: "failover", State: "passed", AgeMS: new(int64(31000)), Text: "a failover would work"},
		}
	}
	return v
}

func fullMirror() cluster.View {
	v := proved()
	g := &v.Groups[0]
	g.Check = model.CheckRetrying
	g.Proofs[0] = cluster.ProofView{Name: "service", State: "failed", Text: "the service's check does not pass"}
	g.Proofs[1] = cluster.ProofView{Name: "reachable", State: "off", Text: "no TCP port on a virtual IP is known"}
	g.Proofs[2] = cluster.ProofView{Name: "storage", State: "failed", Text: "it cannot store data", Mounts: g.Proofs[2].Mounts}
	v.Troubles = []problem.Trouble{{Node: "serv-a", Kind: "storage_full", Subject: "/var/lib/postgresql", Critical: true,
		Text: "the file system /var/lib/postgresql on serv-a is full: it has no space left"}}
	return v
}

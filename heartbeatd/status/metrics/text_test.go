package metrics

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/internal/metrics/metricstest"
)

var now = time.Date(2026, 12, 18, 14, 55, 2, 0, time.UTC)

// view is a pair of which serv-a runs both groups. Its apache2 has failed, and serv-b is not heard on eth1.
func view() cluster.View {
	links := func(second string) []cluster.LinkView {
		late := model.Lateness{Counts: [9]uint64{100, 0, 2}, SumUS: 150000}
		return []cluster.LinkView{{Name: "eth0", Status: "up", Lost: 3, Late: late}, {Name: "eth1", Status: second}}
	}
	return cluster.View{
		Node: "serv-a", Program: "0.1.0", Generation: 7, Now: now, Changed: now.Add(-time.Hour), Fencing: true, AutoFailback: "off",
		Nodes: []cluster.NodeView{
			{Name: "serv-a", Type: "normal", Status: "active", Links: links("up")},
			{Name: "serv-b", Type: "normal", Status: "active", Links: links("dead")},
			{Name: "10.0.0.254", Type: "ping", Status: "ping", Links: []cluster.LinkView{{Name: "10.0.0.254", Status: "up"}}},
		},
		Groups: []cluster.GroupView{
			{Key: "10.0.0.3", Home: "serv-a", Owner: "serv-a", State: "running", Resources: []string{"10.0.0.3", "apache2"}, OutageMS: 1300,
				Proofs: []cluster.ProofView{{CertificateUntil: time.Unix(1800000000, 0)}, {Space: []cluster.SpaceView{{Mount: "/srv", Used: 30, Available: 70}}}}},
			{Key: "mysql", Home: "serv-b", Owner: "serv-a", State: "stuck", Resources: []string{"mysql"}},
			{Key: "named", Home: "serv-b", Owner: "serv-a", State: "failed"},
		},
		Checks: []model.CheckView{
			{Resource: "apache2", Group: "10.0.0.3", Node: "serv-a", State: "failed", FailCount: 3, Restarts: 2, LastMS: 31},
			{Resource: "apache2", Group: "10.0.0.3", Node: "serv-a", State: "good", FailCount: 1, Restarts: 2, LastMS: 5}, // a second line of haext.cf
			{Resource: "apache2", Group: "10.0.0.3", Node: "serv-b", State: "moved", FailCount: 3, Restarts: 2},
		},
		FenceDevices: []cluster.FenceDevice{{Type: "null", For: "serv-b"}, {Type: "null", For: "serv-b", Proven: now}, {Type: "meatware", For: "serv-b"}},
		Drift:        []cluster.DriftView{{File: "haresources", Node: "serv-b"}},
		Takeovers:    []cluster.TakeoverView{{Group: "mysql", Cause: "dead", Count: 2}},
		Quorum:       &cluster.QuorumView{Have: true, Votes: 2, Expected: 3, Witness: &cluster.WitnessView{Status: "dead"}},

		Backups: []cluster.BackupView{{Group: "mysql", LastGood: time.Unix(1700000000, 0), TookMS: 1500}, {Group: "new", Running: true}},
		Drills:  []cluster.DrillView{{Group: "mysql", Home: "serv-b", Result: "failed", Ended: time.Unix(1700000000, 0), TookMS: 2500}},

		Announcements: []cluster.AnnouncementView{
			{Subject: "10.0.0.3", Method: "route", Group: "10.0.0.3", State: "announced", LastRead: time.Unix(1700000000, 0)},
			{Subject: "db.example.org", Method: "dns", Group: "10.0.0.3", State: "failed"},
		},
	}
}

func agent(word string) string { return "lsb:" + word }

func TestText(t *testing.T) {
	m := metricstest.Parse(t, Text(view(), agent), Table)
	for _, c := range []struct {
		want   float64
		name   string
		labels string
	}{
		{1, "heartbeat_up", ""},
		{1, "heartbeat_info", "version 0.1.0 generation 7"},
		{1, "ha_cluster_pacemaker_nodes", "node serv-b type member status online"},
		{0, "ha_cluster_pacemaker_nodes", "node serv-b type member status unclean"},
		{1, "ha_cluster_pacemaker_nodes", "node serv-a type member status dc"},
		{0, "ha_cluster_pacemaker_nodes", "node serv-b type member status dc"},
		{1, "ha_cluster_pacemaker_nodes", "node 10.0.0.254 type ping status online"},
		{1, "ha_cluster_pacemaker_resources", "node serv-a resource apache2 role started managed true status active agent lsb:apache2 group 10.0.0.3"},
		{1, "ha_cluster_pacemaker_resources", "resource apache2 status failed"},
		{0, "ha_cluster_pacemaker_resources", "resource 10.0.0.3 status failed"},
		{1, "ha_cluster_pacemaker_resources", "resource mysql managed false status blocked"},
		{0, "ha_cluster_pacemaker_resources", "resource named role stopped status active"},
		{1, "ha_cluster_pacemaker_resources", "resource named role stopped status failed"},
		{3, "ha_cluster_pacemaker_fail_count", "node serv-a resource apache2"},
		{3, "ha_cluster_pacemaker_migration_threshold", "node serv-b resource apache2"},
		{1, "ha_cluster_pacemaker_stonith_enabled", ""},
		{0, "ha_cluster_pacemaker_maintenance_mode_enabled", ""},
		{float64(now.Unix() - 3600), "ha_cluster_pacemaker_config_last_change", ""},
		{1, "ha_cluster_corosync_rings", "ring_id 1 node_id 1 number 0 address eth0"},
		{0, "ha_cluster_corosync_rings", "number 1 address eth1"},
		{1, "ha_cluster_corosync_ring_errors", ""},
		{3, "heartbeat_link_lost_total", "node serv-b link eth0"},
		{102, "heartbeat_link_late_seconds", "node serv-b link eth0"},
		{0.031, "heartbeat_monitor_seconds", "resource apache2"},
		{1.3, "heartbeat_group_outage_seconds", "group 10.0.0.3"},
		{2, "heartbeat_takeovers_total", "group mysql cause dead"},
		{float64(now.Unix()), "heartbeat_stonith_proven_timestamp_seconds", "device null node serv-b"},
		{1, "ha_cluster_corosync_quorate", ""},
		{3, "ha_cluster_corosync_quorum_votes", "type expected_votes"},
		{3, "ha_cluster_corosync_quorum_votes", "type highest_expected"},
		{2, "ha_cluster_corosync_quorum_votes", "type total_votes"},
		{2, "ha_cluster_corosync_quorum_votes", "type quorum"},
		{0, "heartbeat_witness_up", ""},
		{1, "heartbeat_drill_result", "group mysql preferred_node serv-b result failed"},
		{0, "heartbeat_drill_result", "group mysql result passed"},
		{1700000000, "heartbeat_drill_timestamp_seconds", "group mysql"},
		{1700000000, "heartbeat_backup_last_success_timestamp_seconds", "group mysql"},
		{0, "heartbeat_backup_last_success_timestamp_seconds", "group new"},
		{1.5, "heartbeat_backup_duration_seconds", "group mysql"},
		{1, "heartbeat_backup_running", "group new"},
		{2.5, "heartbeat_drill_duration_seconds", "group mysql"},
		{1, "heartbeat_announced", "subject 10.0.0.3 method route group 10.0.0.3"},
		{0, "heartbeat_announced", "subject db.example.org method dns group 10.0.0.3"},
		{1700000000, "heartbeat_announce_read_timestamp_seconds", "subject 10.0.0.3 method route group 10.0.0.3"},
		{0, "heartbeat_announce_read_timestamp_seconds", "subject db.example.org method dns group 10.0.0.3"},
		{70, "heartbeat_filesystem_available_bytes", "name 10.0.0.3 mountpoint /srv"},
		{1800000000, "heartbeat_certificate_expiry_timestamp_seconds", "group 10.0.0.3"},
		{1, "heartbeat_config_drift", "file haresources node serv-b"},
	} {
		if got := m.Value(t, c.name, strings.Fields(c.labels)...); got != c.want {
			t.Errorf("%s{%s} is %v, want %v", c.name, c.labels, got, c.want)
		}
	}
	for _, f := range Table {
		if m[f.Name] == nil {
			t.Errorf("%s has no sample", f.Name)
		}
	}
	metricstest.Parse(t, Text(cluster.View{}, agent), Table)
	if v := metricstest.Parse(t, Down(), Table).Value(t, "heartbeat_up"); v != 0 {
		t.Errorf("heartbeat_up is %v where nothing runs", v)
	}
}

// TestFaultyLink: one that carries heartbeats and goes down again and again is not well.
func TestFaultyLink(t *testing.T) {
	v := view()
	v.Nodes[1].Links[0].Faulty = true
	m := metricstest.Parse(t, Text(v, agent), Table)
	if n := m.Value(t, "ha_cluster_corosync_ring_errors"); n != 2 {
		t.Errorf("%v links are not well, want both", n)
	}
}

// TestMaintenance: what a node in maintenance runs is not managed.
func TestMaintenance(t *testing.T) {
	v := view()
	v.Maintenance, v.Nodes[0].Maintenance = true, &model.Maintenance{Since: now}
	m := metricstest.Parse(t, Text(v, agent), Table)
	for name, labels := range map[string]string{
		"ha_cluster_pacemaker_maintenance_mode_enabled": "",
		"ha_cluster_pacemaker_nodes":                    "node serv-a status maintenance",
		"ha_cluster_pacemaker_resources":                "node serv-a resource apache2 managed false status active",
	} {
		if got := m.Value(t, name, strings.Fields(labels)...); got != 1 {
			t.Errorf("%s{%s} is %v", name, labels, got)
		}
	}
}

// TestDeadNode: one that is silent is unclean until it was reset, or if it said goodbye.
func TestDeadNode(t *testing.T) {
	for _, c := range []struct {
		left, reset, fencing bool
		want                 float64
	}{{fencing: true, want: 1}, {fencing: true, left: true}, {fencing: true, reset: true}, {}} {
		v := view()
		v.Fencing, v.Nodes[1].Status, v.Nodes[1].Left, v.Nodes[1].Reset = c.fencing, "dead", c.left, c.reset
		m := metricstest.Parse(t, Text(v, agent), Table)
		if got := m.Value(t, "ha_cluster_pacemaker_nodes", "node", "serv-b", "status", "unclean"); got != c.want {
			t.Errorf("%+v: unclean is %v", c, got)
		}
		if got := m.Value(t, "ha_cluster_pacemaker_nodes", "node", "serv-b", "status", "online"); got != 0 {
			t.Errorf("%+v: a dead node is online", c)
		}
	}
}

// TestQuorum: a node that may not go on says so. Without no_quorum there is nothing to tell, and with three nodes no witness.
func TestQuorum(t *testing.T) {
	v := view()
	v.Quorum = &cluster.QuorumView{Votes: 2, Expected: 4}
	m := metricstest.Parse(t, Text(v, agent), Table)
	if have, need := m.Value(t, "ha_cluster_corosync_quorate"), m.Value(t, "ha_cluster_corosync_quorum_votes", "type", "quorum"); have != 0 || need != 3 {
		t.Errorf("two of four nodes: quorate %v, quorum %v; want 0 and 3", have, need)
	}
	if m["heartbeat_witness_up"] != nil {
		t.Error("a witness that does not exist has a sample")
	}
	v.Quorum = nil
	if m = metricstest.Parse(t, Text(v, agent), Table); m["ha_cluster_corosync_quorate"] != nil {
		t.Error("quorate has a sample without no_quorum")
	}
}

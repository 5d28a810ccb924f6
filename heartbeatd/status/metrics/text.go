package metrics

import (
	"slices"
	"strconv"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/internal/metrics"
)

// Text is the metrics of a view. agent names the kind of a resource's script, as crm_mon does: lsb:apache2.
func Text(v cluster.View, agent func(word string) string) string {
	t := text{metrics.New(Table), v}
	t.Add("heartbeat_up", 1)
	t.Add("heartbeat_info", 1, v.Program, strconv.FormatUint(v.Generation, 10))
	t.Is("ha_cluster_pacemaker_stonith_enabled", v.Fencing)
	t.Is("ha_cluster_pacemaker_maintenance_mode_enabled", v.Maintenance)
	if !v.Changed.IsZero() {
		t.Add("ha_cluster_pacemaker_config_last_change", float64(v.Changed.Unix()))
	}
	t.health()
	t.nodes()
	t.rings()
	t.groups(agent)
	t.checks()
	t.fencing()
	t.quorum()
	t.Is("heartbeat_encrypted", v.Encrypted())
	t.announcements()
	t.drills()
	t.backups()
	for _, d := range v.Drift {
		t.Add("heartbeat_config_drift", 1, d.File, d.Node)
	}
	return t.String()
}

// Down is the text of a machine on which heartbeatd does not run.
func Down() string {
	t := metrics.New(Table)
	t.Add("heartbeat_up", 0)
	return t.String()
}

type text struct {
	*metrics.Text
	v cluster.View
}

// status is one of those that a node or a resource may have; each has a sample, whether it is so or not.
type status struct {
	name string
	is   bool
}

func (t text) nodes() {
	for _, n := range t.v.Nodes {
		kind, gone := "member", n.Status == "dead"
		if n.Type == "ping" {
			kind = "ping"
		}
		for _, s := range []status{
			{"online", n.Status == "active" || n.Status == "ping"},
			{"standby", n.Maintenance != nil && n.Holds == "none"},
			{"standby_onfail", false},
			{"maintenance", n.Maintenance != nil},
			{"pending", n.Status == "init" || n.Status == "up"},
			{"unclean", gone && kind == "member" && t.v.Fencing && !n.Left && !n.Reset},
			{"shutdown", n.Left || n.Name == t.v.Node && t.v.Shutdown},
			{"expected_up", !n.Left},
			{"dc", n.Name == t.v.Node}, // each node decides
		} {
			t.Is("ha_cluster_pacemaker_nodes", s.is, n.Name, kind, s.name)
		}
	}
}

// lateSteps are those of the core in seconds.
var lateSteps = func() (s []float64) {
	for _, d := range model.LateSteps {
		s = append(s, d.Seconds())
	}
	return s
}()

// rings are the links between the nodes.
func (t text) rings() {
	var links []string
	down := map[string]bool{}
	for _, n := range t.v.Nodes {
		if n.Name == t.v.Node || n.Type == "ping" {
			continue
		}
		for _, l := range n.Links {
			if !slices.Contains(links, l.Name) {
				links = append(links, l.Name)
			}
			down[l.Name] = down[l.Name] || l.Status != "up" || l.Faulty
			t.Add("heartbeat_link_lost_total", float64(l.Lost), n.Name, l.Name)
			t.Histogram("heartbeat_link_late_seconds", lateSteps, l.Late.Counts[:], float64(l.Late.SumUS)/1e6, n.Name, l.Name)
		}
	}
	errors := 0
	id := strconv.Itoa(1 + slices.IndexFunc(t.v.Nodes, func(n cluster.NodeView) bool { return n.Name == t.v.Node }))
	for i, name := range links {
		if down[name] {
			errors++
		}
		t.Is("ha_cluster_corosync_rings", !down[name], "1", id, strconv.Itoa(i), name)
	}
	t.Add("ha_cluster_corosync_ring_errors", float64(errors))
}

func (t text) groups(agent func(string) string) {
	for _, g := range t.v.Groups {
		words := g.Resources
		if len(words) == 0 {
			words = []string{g.Key}
		}
		for _, w := range words {
			t.resource(g, w, agent(w))
		}
		t.Add("heartbeat_group_info", 1, g.Key, g.Label(), g.Home)
		t.proofs(g)
		if g.OutageMS > 0 {
			t.Add("heartbeat_group_outage_seconds", float64(g.OutageMS)/1000, g.Key)
		}
	}
	for _, x := range t.v.Takeovers {
		t.Add("heartbeat_takeovers_total", float64(x.Count), x.Group, x.Cause)
	}
}

func (t text) resource(g cluster.GroupView, word, agent string) {
	node, role := g.Owner, "started"
	switch g.State {
	case "starting", "stopping":
		role = g.State
	case "stopped", "failed", "unknown":
		node, role = "", "stopped"
	}
	if t.v.Recovering(g) {
		role = "starting"
	}
	if node == "" {
		role = "stopped"
	}
	stuck := g.State == "stuck"
	managed := !stuck && !slices.ContainsFunc(t.v.Nodes, func(n cluster.NodeView) bool { return n.Name == node && n.Maintenance != nil })
	failed := stuck || g.State == "failed" || slices.ContainsFunc(t.v.Checks, func(c model.CheckView) bool {
		return c.Group == g.Key && c.Resource == word && c.Node == node && c.Failing()
	})
	for _, s := range []status{{"active", role != "stopped"}, {"orphaned", false}, {"blocked", stuck}, {"failed", failed}, {"failure_ignored", false}} {
		t.Is("ha_cluster_pacemaker_resources", s.is, node, word, role, strconv.FormatBool(managed), s.name, agent, g.Key, "")
	}
}

func (t text) checks() {
	for _, c := range t.v.Checks {
		t.Add("ha_cluster_pacemaker_fail_count", float64(c.FailCount), c.Node, c.Resource)
		t.Add("ha_cluster_pacemaker_migration_threshold", float64(c.Restarts+1), c.Node, c.Resource)
		if c.Node == t.v.Node && c.LastMS > 0 {
			t.Add("heartbeat_monitor_seconds", float64(c.LastMS)/1000, c.Resource)
		}
	}
}

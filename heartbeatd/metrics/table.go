package metrics

import "example.org/classicha.git/internal/metrics"

// Table is every metric that heartbeatd serves. Those of ha_cluster_exporter have its names, types and labels (1.4.1);
// where it counts by Pacemaker's numbers of nodes, ours is the place in ha.cf.
var Table = []metrics.Family{
	{Name: "ha_cluster_pacemaker_nodes", Type: "gauge", Help: "1: the node is in this status, as the node sees it that is asked", Labels: []string{"node", "type", "status"}},
	{Name: "ha_cluster_pacemaker_resources", Type: "gauge", Help: "1: the resource is in this status", Labels: []string{"node", "resource", "role", "managed", "status", "agent", "group", "clone"}},
	{Name: "ha_cluster_pacemaker_fail_count", Type: "gauge", Help: "failures of a monitored resource that are remembered", Labels: []string{"node", "resource"}},
	{Name: "ha_cluster_pacemaker_migration_threshold", Type: "gauge", Help: "the failure that makes its group move: restarts + 1", Labels: []string{"node", "resource"}},
	{Name: "ha_cluster_pacemaker_stonith_enabled", Type: "gauge", Help: "1: ha.cf has a STONITH device"},
	{Name: "ha_cluster_pacemaker_maintenance_mode_enabled", Type: "gauge", Help: "1: the node that is asked is in maintenance"},
	{Name: "ha_cluster_pacemaker_config_last_change", Type: "counter", Help: "when the newest file of the configuration was changed, in seconds since 1970"},
	{Name: "ha_cluster_corosync_rings", Type: "gauge", Help: "1: all nodes are heard on this link, and it is not FAULTY", Labels: []string{"ring_id", "node_id", "number", "address"}},
	{Name: "ha_cluster_corosync_ring_errors", Type: "gauge", Help: "number of links that are not well"},
	{Name: "ha_cluster_corosync_quorate", Type: "gauge", Help: "1: the node that is asked may go on; with no_quorum freeze or stop"},
	{Name: "ha_cluster_corosync_quorum_votes", Type: "gauge", Help: "votes by type: expected_votes, highest_expected, total_votes (there now), quorum (more than half); the witness has one", Labels: []string{"type"}},
	{Name: "heartbeat_up", Type: "gauge", Help: "1: heartbeatd runs"},
	{Name: "heartbeat_info", Type: "gauge", Help: "always 1", Labels: []string{"version", "generation"}},
	{Name: "heartbeat_health", Type: "gauge", Help: "1: the cluster has this severity, which is the first word of hb_mon", Labels: []string{"severity"}},
	{Name: "heartbeat_problem", Type: "gauge", Help: "1: the cluster has this problem; hb_mon(8) lists the kinds", Labels: []string{"severity", "kind", "subject", "node"}},
	{Name: "heartbeat_link_late_seconds", Type: "histogram", Help: "how much later than the keepalive a heartbeat came", Labels: []string{"node", "link"}},
	{Name: "heartbeat_link_lost_total", Type: "counter", Help: "packets of a node that did not come on this link", Labels: []string{"node", "link"}},
	{Name: "heartbeat_takeovers_total", Type: "counter", Help: "how often a group came to this node, since heartbeatd was started; the cause is dead, standby, monitor or failback", Labels: []string{"group", "cause"}},
	{Name: "heartbeat_group_outage_seconds", Type: "gauge", Help: "how long a group was away the last time", Labels: []string{"group"}},
	{Name: "heartbeat_group_info", Type: "gauge", Help: "always 1; group is the key that the other metrics use, and name is the name from haext.cf, or else the key", Labels: []string{"group", "name", "preferred_node"}},
	{Name: "heartbeat_monitor_seconds", Type: "gauge", Help: "how long the last answer of a monitored resource took", Labels: []string{"resource"}},
	{Name: "heartbeat_stonith_proven_timestamp_seconds", Type: "gauge", Help: "when a STONITH device last did what it was told, in seconds since 1970; 0: never", Labels: []string{"device", "node"}},
	{Name: "heartbeat_witness_up", Type: "gauge", Help: "1: the witness answers this node"},
	{Name: "heartbeat_config_drift", Type: "gauge", Help: "1: the file is not the same here and on the node", Labels: []string{"file", "node"}},
}

package metrics

import "example.org/classicha.git/internal/metrics"

// Table is every metric that heartbeatd serves. Those of ha_cluster_exporter have its names, types and labels (1.4.1);
// where it counts by Pacemaker's numbers of nodes, ours is the place in ha.cf.
var Table = []metrics.Family{
	{Name: "ha_cluster_pacemaker_nodes", Type: "gauge", Help: "1 if the node has this status, as seen by the reporting node", Labels: []string{"node", "type", "status"}},
	{Name: "ha_cluster_pacemaker_resources", Type: "gauge", Help: "1 if the resource has this status", Labels: []string{"node", "resource", "role", "managed", "status", "agent", "group", "clone"}},
	{Name: "ha_cluster_pacemaker_fail_count", Type: "gauge", Help: "number of recorded failures of a monitored resource", Labels: []string{"node", "resource"}},
	{Name: "ha_cluster_pacemaker_migration_threshold", Type: "gauge", Help: "number of failures after which the resource's group fails over: restarts + 1", Labels: []string{"node", "resource"}},
	{Name: "ha_cluster_pacemaker_stonith_enabled", Type: "gauge", Help: "1 if ha.cf configures a fence device (STONITH)"},
	{Name: "ha_cluster_pacemaker_maintenance_mode_enabled", Type: "gauge", Help: "1 if the reporting node is in maintenance mode"},
	{Name: "ha_cluster_pacemaker_config_last_change", Type: "counter", Help: "modification time of the newest configuration file, in seconds since 1970"},
	{Name: "ha_cluster_corosync_rings", Type: "gauge", Help: "1 if heartbeats of all nodes arrive on this link and the link is not FAULTY", Labels: []string{"ring_id", "node_id", "number", "address"}},
	{Name: "ha_cluster_corosync_ring_errors", Type: "gauge", Help: "number of links that are down or FAULTY"},
	{Name: "ha_cluster_corosync_quorate", Type: "gauge", Help: "1 if the reporting node has quorum; only with no_quorum freeze or stop"},
	{Name: "ha_cluster_corosync_quorum_votes", Type: "gauge", Help: "votes by type: expected_votes, highest_expected, total_votes (present now), quorum (more than half); the witness has one vote", Labels: []string{"type"}},
	{Name: "heartbeat_up", Type: "gauge", Help: "1 if heartbeatd is running"},
	{Name: "heartbeat_info", Type: "gauge", Help: "always 1; the labels give the version and the generation", Labels: []string{"version", "generation"}},
	{Name: "heartbeat_health", Type: "gauge", Help: "1 if the cluster has this severity, which is the first word of hb mon", Labels: []string{"severity"}},
	{Name: "heartbeat_problem", Type: "gauge", Help: "1 if the cluster has this problem; hb-status(8) lists the kinds", Labels: []string{"severity", "kind", "subject", "node"}},
	{Name: "heartbeat_link_late_seconds", Type: "histogram", Help: "delay of heartbeats beyond the keepalive interval", Labels: []string{"node", "link"}},
	{Name: "heartbeat_link_lost_total", Type: "counter", Help: "number of packets from a node that were lost on this link", Labels: []string{"node", "link"}},
	{Name: "heartbeat_takeovers_total", Type: "counter", Help: "number of times that this node has taken over a group since heartbeatd started; the cause is dead, standby, monitor or failback", Labels: []string{"group", "cause"}},
	{Name: "heartbeat_group_outage_seconds", Type: "gauge", Help: "duration of the group's last outage; it grows while a service is recovering", Labels: []string{"group"}},
	{Name: "heartbeat_group_info", Type: "gauge", Help: "always 1; group is the key that the other metrics use, and name is the name from haext.cf, or else the key", Labels: []string{"group", "name", "preferred_node"}},
	{Name: "heartbeat_filesystem_used_bytes", Type: "gauge", Help: "used space of a group's file system; only on the active node", Labels: []string{"group", "name", "mountpoint"}},
	{Name: "heartbeat_filesystem_available_bytes", Type: "gauge", Help: "free space there, as df shows it", Labels: []string{"group", "name", "mountpoint"}},
	{Name: "heartbeat_certificate_expiry_timestamp_seconds", Type: "gauge", Help: "when the first TLS certificate of a group's services expires; only on the active node", Labels: []string{"group", "name"}},
	{Name: "heartbeat_monitor_seconds", Type: "gauge", Help: "duration of the last check of a monitored resource", Labels: []string{"resource"}},
	{Name: "heartbeat_stonith_proven_timestamp_seconds", Type: "gauge", Help: "time of the last successful call of a fence device, in seconds since 1970; 0 means never", Labels: []string{"device", "node"}},
	{Name: "heartbeat_witness_up", Type: "gauge", Help: "1 if this node can reach the witness"},
	{Name: "heartbeat_encrypted", Type: "gauge", Help: "1 if the heartbeats between the nodes are encrypted"},
	{Name: "heartbeat_drill_result", Type: "gauge", Help: "1 for the result of the last standby drill on the reporting node: passed, incomplete, failed or none", Labels: []string{"group", "preferred_node", "result"}},
	{Name: "heartbeat_drill_timestamp_seconds", Type: "gauge", Help: "time at which the last standby drill ended, in seconds since 1970", Labels: []string{"group", "preferred_node"}},
	{Name: "heartbeat_drill_duration_seconds", Type: "gauge", Help: "how long the last standby drill took", Labels: []string{"group", "preferred_node"}},
	{Name: "heartbeat_backup_last_success_timestamp_seconds", Type: "gauge", Help: "time at which the last good backup began on any node, in seconds since 1970; 0 means never", Labels: []string{"group", "preferred_node"}},
	{Name: "heartbeat_backup_duration_seconds", Type: "gauge", Help: "how long the last good backup took", Labels: []string{"group", "preferred_node"}},
	{Name: "heartbeat_backup_running", Type: "gauge", Help: "1 while a node is running the backup", Labels: []string{"group", "preferred_node"}},
	{Name: "heartbeat_announced", Type: "gauge", Help: "1 if the reporting node runs the group and has confirmed that the traffic of this announce line goes to it", Labels: []string{"subject", "method", "group"}},
	{Name: "heartbeat_announce_read_timestamp_seconds", Type: "gauge", Help: "time of the reporting node's last successful read for this announce line, in seconds since 1970; 0 means never", Labels: []string{"subject", "method", "group"}},
	{Name: "heartbeat_config_drift", Type: "gauge", Help: "1 if the file differs between the reporting node and the named node", Labels: []string{"file", "node"}},
}

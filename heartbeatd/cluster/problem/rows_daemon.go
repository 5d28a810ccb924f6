package problem

var daemon = []Row{
	{
		Kind: "maintenance", Severity: Warning, Alert: Silent, Rank: 50, Traits: OwnWords | ShownByPart | LeftByVerb, Runbook: "the-cluster-is-busy",
		Causes: []Effect{{When: InMaintenance, Traits: Outage}},
		Next:   []Step{{Text: "When the work is done, run on {subject}", Command: "hb maint off", On: "{subject}"}},
		Manual: "A node is in maintenance mode; see hb-maint(8).",
	},
	{
		Kind: "config_drift", Severity: Warning, Alert: Silent, Traits: OwnWords | Obstacle | LeftByVerb, Runbook: "files-are-not-applied",
		Next:   []Step{remedy, applyCorrect},
		Manual: "A configuration file differs between the nodes: one of the cluster's files, or a file of the services (see haext.cf(5)).",
	},
	{
		Kind: "config_unchecked", Severity: Warning, Traits: OwnWords, Runbook: "files-are-not-applied",
		Next:   []Step{{Text: "Make the file readable on {node}, or list it under per_node in haext.cf and run", Command: "hb apply"}},
		Manual: "A file that must be equal on all nodes cannot be read, so it is unknown whether it differs.",
	},
	{
		Kind: "config_pending", Severity: Busy, Traits: OwnWords, Runbook: "the-cluster-is-busy",
		Next:   []Step{wait},
		Manual: "After a start or reload, the files of a node have not been compared yet. It becomes a warning after 5 minutes.",
	},
	{
		Kind: "reload_needed", Severity: Warning, Rank: 150, Traits: OwnWords | Relayed | LeftByVerb, Runbook: "files-are-not-applied",
		Causes: []Effect{effect(Always, "reload_needed"), effect(ClusterFile, "config_drift")},
		Next:   []Step{applyThere},
		Manual: "A configuration file has changed since the daemon of the named node loaded it.",
	},
	{
		Kind: "command_interrupted", Severity: Warning, Alert: Silent, Runbook: "a-command-was-interrupted",
		Next:   []Step{asRoot},
		Manual: "A verb of `hb` was interrupted, and no verb has run since.",
	},
	{
		Kind: "state_unwritable", Severity: Warning, Alert: ByEveryNode, Traits: OwnWords | Obstacle, Runbook: "other-problems",
		Next:   []Step{{Text: "Make {subject} writable on {node}, or free space there. To wait for the result", Command: "hb status --wait"}},
		Manual: "A node cannot write its state files.",
	},
	{
		Kind: "alert_undeliverable", Severity: Warning, Alert: ByEveryNode, Runbook: "other-problems",
		Next: []Step{{Text: "Repair the delivery on {node}. The warning ends with the next retry or alert. To cause an alert, run there", Command: "hb maint on && hb maint off", On: "{node}"}},
		Manual: `A node's alert program or mail program is missing, or its last delivery has failed.
Its peers send the alerts for its problems.`,
	},
	{
		Kind: "operation_hung", Severity: Critical, Traits: OwnWords | Obstacle, Runbook: "a-service-has-failed",
		Next:   []Step{{Text: "Repair what it waits for on {node}, or reboot that node"}, timeline},
		Manual: "A resource script or fence agent hangs.",
	},
	{
		Kind: "transition_stalled", Severity: Warning, Traits: OwnWords, Runbook: "a-group-does-not-run",
		Next:   []Step{timeline},
		Manual: "A transition of the cluster does not finish.",
	},
	{
		Kind: "daemon_hung", Severity: Critical, Traits: OwnWords | Obstacle, Runbook: "heartbeat-is-not-running",
		Next:   []Step{{Text: "To see its state and its last messages, run on {subject}", Command: "systemctl status heartbeat", On: "{subject}"}},
		Manual: "heartbeatd itself does not respond.",
	},
	{
		Kind: "no_cluster", Severity: Warning, Traits: OwnWords, Runbook: "other-problems",
		Next: []Step{
			{Text: "To set up a cluster", Command: "hb init"},
			{Text: "To join an existing cluster, run on one of its nodes", Command: "hb node add {subject}"},
		},
		Manual: "The machine has no `ha.cf`. This kind and the next four say why the local daemon gives no status.",
	},
	{
		Kind: "no_access", Severity: Warning, Traits: OwnWords, Runbook: "other-problems",
		Next:   []Step{{Text: "Run", Command: "sudo hb status"}},
		Manual: "The user may not read the status.",
	},
	{
		Kind: "daemon_not_running", Severity: Critical, Traits: OwnWords | LeftByVerb, Runbook: "heartbeat-is-not-running",
		Next: []Step{
			{Text: "Unless {subject} is still booting, run there", Command: "systemctl start heartbeat", On: "{subject}"},
			{Text: "If it does not start", Command: "hb check", On: "{subject}"},
		},
		Manual: "heartbeat is not running.",
	},
	{
		Kind: "host_name_unknown", Severity: Critical, Traits: OwnWords, Runbook: "heartbeat-is-not-running",
		Next:   []Step{{Text: `If cloud-init has changed the name, first write "preserve_hostname: true" into /etc/cloud/cloud.cfg`}},
		Manual: "heartbeat does not start, because the host's name is not a node of ha.cf.",
	},
	{
		Kind: "no_control_socket", Severity: Warning, Traits: OwnWords, Runbook: "heartbeat-is-not-running",
		Next:   []Step{{Text: "If this lasts, run", Command: "cl_status hbstatus -v", On: "{subject}"}},
		Manual: "heartbeat is still starting, or it is the original Heartbeat.",
	},
	{
		Kind: "boot_waits_for_peer", Severity: Critical, Traits: OwnWords, Runbook: "both-nodes-were-down",
		Next:   []Step{{Text: "Start the peer, or repair the replication link"}},
		Manual: "heartbeat has not started, because the boot script of DRBD waits for the peer.",
	},
	{
		Kind: "group_moving", Severity: Busy, Traits: OwnWords | Outage, Runbook: "the-cluster-is-busy",
		Causes: transition,
		Next:   []Step{wait},
		Manual: "A group is being started, stopped or switched over.",
	},
	{
		Kind: "node_starting", Severity: Busy, Rank: 160, Traits: OwnWords, Runbook: "both-nodes-were-down",
		Causes: startOfNode,
		Next:   []Step{wait},
		Manual: "heartbeat is starting on a node.",
	},
	{
		Kind: "node_stopping", Severity: Busy, Traits: OwnWords, Runbook: "the-cluster-is-busy",
		Causes: transition,
		Next:   []Step{wait},
		Manual: "heartbeat is stopping on the local node.",
	},
	{
		Kind: "transition", Severity: Busy, Traits: OwnWords, Runbook: "the-cluster-is-busy",
		Next:   []Step{wait},
		Manual: "The nodes are negotiating which of them runs each group.",
	},
	{
		Kind: "more_problems", Severity: Warning, Traits: OwnWords, Runbook: "other-problems",
		Next:   []Step{{Text: "To see them, run on {node}", Command: "hb status -v", On: "{node}"}},
		Manual: "A peer has more problems than the 8 that it sends to the other nodes. Run `hb mon` on that peer to see them all.",
	},
	{
		Kind: "other", Severity: Warning, Runbook: "other-problems",
		Next:   []Step{remedy, {Text: "To check the nodes and their configuration", Command: "hb check --peer=all"}},
		Manual: "The problem has no valid kind.",
	},
}

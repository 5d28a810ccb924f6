package problem

var nodes = []Row{
	{
		Kind: "node_dead", Severity: Warning, Alert: Silent, Rank: 30, Traits: OwnWords | ShownByPart, Runbook: "a-node-is-dead",
		Causes: lossOfNode,
		Next:   []Step{{Text: "Check the power and the network of {subject}. If you replace it, run", Command: "hb node add {subject}"}},
		Manual: "A node is dead.",
	},
	{
		Kind: "heartbeat_late", Severity: Warning, Alert: Silent, Rank: 40, Traits: OwnWords | ShownByPart, Runbook: "a-node-is-dead",
		Causes: lossOfNode,
		Next:   []Step{wait},
		Manual: "No heartbeat has arrived from a node for half of `deadtime`.",
	},
	{
		Kind: "node_never_heard", Severity: Warning, Traits: OwnWords, Runbook: "a-heartbeat-link-is-down",
		Next:   []Step{{Text: "Start heartbeat on {subject}. If it is running, compare the nodes", Command: "hb check --peer=all"}},
		Manual: "No valid heartbeat has arrived from a node since the local node started.",
	},
	{
		Kind: "node_unverified", Severity: Warning, Traits: OwnWords, Runbook: "a-heartbeat-link-is-down",
		Next:   []Step{{Text: "Let packets pass in both directions, and make authkeys equal. To compare the nodes", Command: "hb check --peer=all"}},
		Manual: "A node sends packets, but has not proved its identity.",
	},
	{
		Kind: "peer_restarted", Severity: Warning, Traits: OwnWords, Runbook: "a-service-runs-twice",
		Next:   []Step{wait},
		Manual: "A node was restarted without stopping its groups, so they may still run there.",
	},
	{
		Kind: "waiting_for_peer", Severity: Warning, Blocker: 70, Traits: OwnWords, Runbook: "both-nodes-were-down",
		Next:   []Step{{Text: "Start {subject}, or reconnect it. If only heartbeat is stopped, run there", Command: "systemctl start heartbeat", On: "{subject}"}},
		Manual: "The local node does not start groups, because `wait_for_peer` makes it wait for another node.",
	},
	{
		Kind: "duplicate_node", Severity: Warning, Traits: OwnWords | Obstacle, Runbook: "a-node-was-reverted",
		Next:   []Step{{Text: "Shut down the second machine, or rename it. If heartbeat has withdrawn on {subject}, then run there", Command: "systemctl restart heartbeat", On: "{subject}"}},
		Manual: "Two hosts use the same node name.",
	},
	{
		Kind: "generation_behind", Severity: Warning, Blocker: 10, Traits: OwnWords | Misjudged, Runbook: "a-node-was-reverted",
		Next: []Step{{Text: "Stop heartbeat on {subject}, raise its generation as the problem says, and run there", Command: "systemctl start heartbeat", On: "{subject}"}},
		Manual: `A node is ignored because its generation is lower than one that it has used before, as after a restore from a backup.
The problem's text explains the repair.`,
	},
	{
		Kind: "host_name_changed", Severity: Warning, Traits: OwnWords, Runbook: "files-are-not-applied",
		Next:   []Step{{Text: "Keep DHCP and other programs from changing the name, and run on {node}", Command: "hostnamectl set-hostname {subject}", On: "{node}"}},
		Manual: "A host name has changed. The running daemons keep the old name, but a reload, a restart and a change of the configuration need it back.",
	},
	{
		Kind: "link_dead", Severity: Warning, Traits: OwnWords | Relayed | ShownByPart, Runbook: "a-heartbeat-link-is-down",
		Next: []Step{checkLink},
		Manual: `A heartbeat link is down.
Both nodes show the problems of a link, even if only one direction fails.`,
	},
	{
		Kind: "link_faulty", Severity: Warning, Alert: Silent, Traits: OwnWords | Relayed | Anonymous, Runbook: "a-heartbeat-link-is-down",
		Next:   []Step{{Text: "Repair the link, then run", Command: "hb link reset", On: "{node}"}},
		Manual: "A heartbeat link has gone down repeatedly; see hb-link(8).",
	},
	{
		Kind: "link_not_open", Severity: Warning, Traits: OwnWords | Relayed | Anonymous, Runbook: "a-heartbeat-link-is-down",
		Next:   []Step{checkLink},
		Manual: "A heartbeat link cannot be opened.",
	},
	{
		Kind: "link_lossy", Severity: Warning, Traits: OwnWords | Relayed, Runbook: "a-heartbeat-link-is-down",
		Next:   []Step{checkLink},
		Manual: "A heartbeat link has lost packets at least 6 times while it delivered the last 64.",
	},
	{
		Kind: "node_lossy", Severity: Warning, Rank: 75, Traits: OwnWords | Relayed, Runbook: "a-node-loses-packets",
		Causes: []Effect{effect(Always, "node_lossy", "link_lossy", "slow_copy", "mirror_replication_lost")},
		Next:   []Step{{Text: "Repair the network connection of {subject}"}},
		Manual: "A heartbeat link loses packets, and so does this node's path to the witness host, a ping node or the load balancer.",
	},
	{
		Kind: "ping_node_dead", Severity: Warning, Traits: OwnWords | Relayed | Anonymous, Runbook: "the-client-link-is-down",
		Next:   []Step{checkLink},
		Manual: "A ping node does not answer one of the nodes.",
	},
	{
		Kind: "per_group_not_enforced", Severity: Warning, Traits: OwnWords | LeftByVerb, Runbook: "files-are-not-applied",
		Next:   []Step{sameSettings},
		Manual: "The nodes do not agree on `failover per-group`; see haext.cf(5).",
	},
	{
		Kind: "per_group_ending", Severity: Warning, Traits: OwnWords, Runbook: "files-are-not-applied",
		Next:   []Step{{Text: "Bring the groups of each preferred node together", Command: "hb move GROUP"}},
		Manual: "`failover per-group` was removed, but stays in effect while the groups of a preferred node run on different nodes.",
	},
}

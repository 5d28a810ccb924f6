package problem

var groups = []Row{
	{
		Kind: "group_runs_nowhere", Severity: Critical, Traits: OwnWords | Outage, Runbook: "a-group-does-not-run",
		Causes: transition,
		Next:   []Step{remedy, timeline},
		Manual: "A group runs on no node.",
	},
	{
		Kind: "group_runs_twice", Severity: Critical, Traits: OwnWords, Runbook: "a-service-runs-twice",
		Next:   []Step{{Text: "Repair the heartbeat links, so that one node stops the group. To wait for the result", Command: "hb status --wait"}},
		Manual: "A group runs on more than one node.",
	},
	{
		Kind: "start_failed", Severity: Critical, Alert: Silent, Rank: 120, Traits: OwnWords, Runbook: "a-group-does-not-run",
		Causes: failureOfGroup,
		Next:   []Step{{Text: "Fix the cause on {node}, then run", Command: "hb start {group}"}},
		Manual: "A group could not be started.",
	},
	{
		Kind: "stop_failed", Severity: Critical, Alert: Silent, Rank: 110, Traits: OwnWords, Runbook: "a-group-does-not-run",
		Causes: failureOfGroup,
		Next:   []Step{{Text: "Stop what is left of the group on {node}, then run there", Command: "hb cleanup", On: "{node}"}},
		Manual: "A group could not be stopped.",
	},
	{
		Kind: "group_unavailable", Severity: Warning, Alert: Silent, Traits: OwnWords | Outage | ShownByPart, Runbook: "a-group-does-not-run",
		Causes: transition,
		Next:   []Step{remedy, wait},
		Manual: "A group is unavailable after a failure or a start of heartbeat. This is CRITICAL while the local node waits for a silent peer until `initdead` expires.",
	},
	{
		Kind: "group_slow", Severity: Warning, Alert: AtOnce, Traits: OwnWords | Outage, Runbook: "a-group-does-not-run",
		Causes: transition,
		Next:   []Step{remedy, timeline},
		Manual: "A group has been unavailable for too long to count as BUSY.",
	},
	{
		Kind: "group_unknown", Severity: Warning, Traits: OwnWords | Outage | MayRun, Runbook: "a-node-has-no-quorum",
		Causes: transition,
		Next:   []Step{checkLink},
		Manual: `The group does not run on the local node.
The peer has the vote of the witness and may run the group, but cannot be reached.`,
	},
	{
		Kind: "group_may_still_run", Severity: Critical, Traits: OwnWords | Elsewhere, Runbook: "a-service-runs-twice",
		Next:   []Step{remedy, {Text: "When the group has stopped there, run on {node}", Command: "hb cleanup {group}", On: "{node}"}},
		Manual: "A node that could not stop a group is now dead and has not been fenced. hb-cleanup(8) explains when this problem and the next one end.",
	},
	{
		Kind: "last_stop_failed", Severity: Warning, Traits: OwnWords, Runbook: "a-group-does-not-run",
		Next:   []Step{cleanup},
		Manual: "A group runs again on a node where its last stop failed, so a switchover may fail.",
	},
	{
		Kind: "resource_not_started", Severity: Warning, Runbook: "a-group-does-not-run",
		Next:   []Step{{Text: "Fix the cause on {node}, then run", Command: "hb start {group}", On: "{node}"}},
		Manual: "A running group lacks a resource, because its start has failed (CRITICAL), takes long, or another node may still run it.",
	},
	{
		Kind: "group_completing", Severity: Busy, Traits: OwnWords, Runbook: "the-cluster-is-busy",
		Next:   []Step{wait},
		Manual: "A reload has added resources to a running group, and they are being started.",
	},
	{
		Kind: "reload_waiting", Severity: Warning, Traits: OwnWords, Runbook: "the-cluster-is-busy",
		Next:   []Step{wait},
		Manual: "An accepted reload takes effect when the running scripts have ended.",
	},
	{
		Kind: "stopped_by_operator", Severity: Warning, Rank: 130, Traits: OwnWords | LeftByVerb, Runbook: "a-group-does-not-run",
		Causes: failureOfGroup,
		Next:   []Step{{Text: "To start the group", Command: "hb start {group}"}},
		Manual: "The group was stopped with `ResourceManager givegroup`.",
	},
	{
		Kind: "removal_failed", Severity: Critical, Runbook: "a-group-does-not-run",
		Next:   []Step{{Text: "Stop those resources on {node}, then run there", Command: "hb cleanup", On: "{node}"}},
		Manual: "A resource that was removed from `haresources` could not be stopped.",
	},
	{
		Kind: "groups_dependent", Severity: Warning, Traits: OwnWords, Runbook: "files-are-not-applied",
		Next:   []Step{{Text: "Merge the lines of the two groups in haresources, then run", Command: "hb apply"}},
		Manual: "Two groups need each other, but fail over separately.",
	},
	{
		Kind: "service_left_stopped", Severity: Critical, Traits: OwnWords, Runbook: "a-command-was-interrupted",
		Next:   []Step{remedy, asRoot},
		Manual: "`hb add` or `hb remove` has stopped a service and was interrupted, and the service does not run. The subject is the service, which no group has at that time. It is a group if `hb apply` has replaced a virtual IP on which a service listens, and was interrupted before the restart. After `hb remove --all` has ended heartbeat, `hb` itself sends this alert, without a subject.",
	},
	{
		Kind: "group_incomplete", Severity: Critical, Traits: OwnWords, Runbook: "a-node-has-no-quorum",
		Next:   []Step{{Text: "Start or reconnect the other nodes. To wait for the result", Command: "hb status --wait"}},
		Manual: "Only some of a group's resources are running.",
	},
	{
		Kind: "service_failed", Severity: Critical, Alert: Silent, Rank: 140, Traits: Symptom, Runbook: "a-service-has-failed",
		Causes: failureOfGroup,
		Next:   []Step{{Text: "If the cluster does not recover it, fix the cause on {node} and run", Command: "hb start {group}"}},
		Manual: `A monitored service has failed.
While the service is being restarted, the text says for how long the restart has been in progress.`,
	},
	{
		Kind: "service_unknown", Severity: Warning, Traits: Symptom, Runbook: "a-service-has-failed",
		Next:   []Step{{Text: "Fix the check on {node}. To wait for its next result", Command: "hb status --wait"}},
		Manual: "The check of a monitored service cannot determine its health.",
	},
	{
		Kind: "service_degraded", Severity: Warning, Runbook: "a-service-has-failed",
		Next:   []Step{{Text: "Fix what the check reports on {node}. To wait for its next result", Command: "hb status --wait"}},
		Manual: "A monitored service works, but its check reports a warning.",
	},
	{
		Kind: "service_recovering", Severity: Busy, Rank: 150, Runbook: "a-service-has-failed",
		Causes: []Effect{{When: SameSubject, Traits: Outage, Kinds: []string{"group_moving"}}},
		Next:   []Step{{Text: "A restart or a switchover would begin the recovery again. To wait for its end", Command: "hb status --wait"}},
		Manual: "A service accepts no clients, as in a crash recovery, and is left alone while it makes progress. Its group is unavailable, so `group_slow` follows, and is then CRITICAL.",
	},
	{
		Kind: "check_retrying", Severity: Warning, Traits: OwnWords | Symptom, Runbook: "a-service-has-failed",
		Next:   []Step{wait},
		Manual: "The last check of a group failed and is being repeated.",
	},
	{
		Kind: "check_not_reported", Severity: Warning, Traits: OwnWords, Runbook: "files-are-not-applied",
		Next:   []Step{sameSettings},
		Manual: "The active node does not report the results of its checks.",
	},
	{
		Kind: "group_barred", Severity: Warning, Traits: Obstacle, Runbook: "the-standby-is-not-ready",
		Next:   []Step{cleanup},
		Manual: "A group has left a node after a failure there. hb-cleanup(8) clears the failure.",
	},
	{
		Kind: "carrier_lost", Severity: Critical, Rank: 90, Traits: OwnWords, Runbook: "the-client-link-is-down",
		Causes: failureOfGroup,
		Next:   []Step{repairInterface},
		Manual: "On the active node, the interface of a virtual IP or an announced address has no carrier.",
	},
	{
		Kind: "address_lost", Severity: Critical, Rank: 100, Runbook: "the-client-link-is-down",
		Causes: failureOfGroup,
		Next:   []Step{repairInterface},
		Manual: "A virtual IP is missing on the active node.",
	},
	{
		Kind: "address_contested", Severity: Critical, Traits: OwnWords, Runbook: "a-service-runs-twice",
		Next:   []Step{{Text: "Remove {subject} from the other host. To wait for the result", Command: "hb status --wait"}},
		Manual: "Another host answers for a virtual IP.",
	},
	{
		Kind: "stray_resource", Severity: Critical, Traits: OwnWords | Obstacle | Elsewhere, Runbook: "a-service-runs-twice",
		Next:   []Step{{Text: "Stop the resource on {node}, with any service that it triggers, and disable its start at boot. To wait for the result", Command: "hb status --wait"}},
		Manual: "A resource runs on a node that does not own its group.",
	},
	{
		Kind: "strays_unchecked", Severity: Warning, Alert: Silent, Traits: OwnWords | ShownByPart, Runbook: "the-cluster-is-busy",
		Next:   []Step{wait},
		Manual: "After a start or reload, the local node has not yet checked that it runs no resource of another node's group.",
	},
	{
		Kind: "ownership_contested", Severity: Critical, Traits: OwnWords, Runbook: "a-service-runs-twice",
		Next:   []Step{checkLink},
		Manual: "Both nodes may own the same group.",
	},
}

var standby = []Row{
	{
		Kind: "standby_no_carrier", Severity: Warning, Alert: ByEveryNode, Rank: 180, Traits: OwnWords | Obstacle, Runbook: "the-client-link-is-down",
		Causes: []Effect{effect(SameLink, "link_dead")},
		Next:   []Step{checkLink},
		Manual: "A virtual IP would have no carrier after a failover.",
	},
	{
		Kind: "last_start_failed", Severity: Warning, Runbook: "the-standby-is-not-ready",
		Next:   []Step{cleanup},
		Manual: "The last start of a group failed on the standby, so a failover would not work now. The problem is reported until the group has started on that node, hb-cleanup(8) is run, or heartbeat is stopped on that node.",
	},
	{
		Kind: "standby_cannot_start", Severity: Warning, Traits: Foresight, Runbook: "the-standby-is-not-ready",
		Next: []Step{{Text: "Provide on {node} what the service needs, or unmask it. To wait for the next check", Command: "hb status --wait"}},
		Manual: `The unit, script or OCF agent of a monitored resource is masked, missing or not executable on the standby.
The problem is reported until the cause is fixed.`,
	},
}

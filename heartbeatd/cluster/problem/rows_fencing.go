package problem

var fencing = []Row{
	{
		Kind: "fence_no_device", Severity: Warning, Traits: OwnWords, Runbook: "a-fence-device-fails",
		Next:   []Step{{Text: "Correct the stonith_host lines in ha.cf, then run", Command: "hb apply"}, testFence},
		Manual: "A node has no usable fence device for a peer.",
	},
	{
		Kind: "fence_device_failed", Severity: Warning, Runbook: "a-fence-device-fails",
		Next: []Step{testFence},
		Manual: `The last call of a fence device has failed.
This is CRITICAL if the device has reported a running node as off or fenced, and is therefore not used.`,
	},
	{
		Kind: "fence_device_unproven", Severity: Warning, Runbook: "a-fence-device-fails",
		Next:   []Step{testFence},
		Manual: "A fence device has not been shown to work.",
	},
	{
		Kind: "power_on_failed", Severity: Warning, Runbook: "a-node-is-dead",
		Next: []Step{{Text: "Power {subject} on by hand. To wait for its return", Command: "hb status --wait"}},
		Manual: `A fenced node has not been powered on again.
The warning ends when the node returns.`,
	},
	{
		Kind: "node_left_off", Severity: Warning, Traits: OwnWords, Runbook: "a-node-is-dead",
		Next: []Step{{Text: "Do not resume {subject}. Power it off in the hypervisor, discard any saved state, and start it. To wait for its return", Command: "hb status --wait"}},
		Manual: `A node is not powered on, because its fence agent cannot distinguish a suspended virtual machine from one that is off.
The warning ends when the node returns.`,
	},
	{
		Kind: "node_being_fenced", Severity: Warning, Traits: OwnWords, Runbook: "a-node-is-dead",
		Next:   []Step{wait},
		Manual: "Another node is fencing a node.",
	},
	{
		Kind: "fence_pending", Severity: Warning, Blocker: 60, Traits: OwnWords, Runbook: "a-node-cannot-be-fenced",
		Next: []Step{wait},
		Manual: `The fencing of a node is waiting, running or being retried.
While a group is stopped, the summary says that the failover waits for the result.`,
	},
	{
		Kind: "no_quorum", Severity: Critical, Traits: OwnWords | Obstacle | MayRun, Runbook: "a-node-has-no-quorum",
		Next:   []Step{{Text: "Start or reconnect the other nodes. To wait for the result", Command: "hb status --wait"}},
		Manual: "A node has no quorum.",
	},
	{
		Kind: "takeover_blocked", Severity: Critical, Blocker: 50, Traits: OwnWords, Runbook: "a-node-cannot-be-fenced",
		Next:   []Step{remedy, timeline},
		Manual: "A failover is blocked until the operator acts.",
	},
	{
		Kind: "no_witness", Severity: Warning, Alert: Silent, Traits: OwnWords | Advisory | Foresight | Shared | Standing, Runbook: "there-is-no-witness",
		Next:   []Step{{Text: "For an automatic failover, add a third host or a bucket as the witness", Command: "hb witness HOST"}},
		Manual: "Two nodes have `no_quorum freeze`, and neither a witness nor fence devices. If the active node fails, the standby waits for the operator.",
	},
	{
		Kind: "partition_unprotected", Severity: Warning, Alert: Silent, Traits: OwnWords | Advisory | Foresight | Shared | Standing, Runbook: "there-is-no-witness",
		Next:   []Step{{Text: "To prevent that, run", Command: "hb tune"}},
		Manual: "Nodes that lose contact could both run a group, and `no_quorum ignore` does not say that this is wanted.",
	},
	{
		Kind: "witness_on_node", Severity: Warning, Traits: OwnWords | Advisory | Foresight, Runbook: "there-is-no-witness",
		Next:   []Step{{Text: "Name a third host", Command: "hb witness HOST"}},
		Manual: "The witness has a loopback address, the address of a node, or a virtual IP.",
	},
	{
		Kind: "witness_unreachable", Severity: Warning, Alert: Silent, Traits: OwnWords, Runbook: "the-witness-is-down",
		Next: []Step{{Text: "Check the witness host and the network. For its port and the command that starts it, run", Command: "hb check"},
			{Text: "If you replace it, run this, with HOST:PORT for a host without root", Command: "hb witness HOST"}},
		Manual: `The witness does not answer.
For a bucket, the text names the cause.`,
	},
	{
		Kind: "witness_name_unresolved", Severity: Warning, Traits: OwnWords, Runbook: "the-witness-is-down",
		Next:   []Step{{Text: "Repair the name resolution on {node}, or name the witness by its address", Command: "hb witness HOST"}},
		Manual: "The host name of the witness cannot be resolved.",
	},
	{
		Kind: "not_encrypted", Severity: Warning, Traits: OwnWords, Runbook: "files-are-not-applied",
		Next:   []Step{{Text: "Upgrade all nodes, and give them the same encrypt setting and keys", Command: "hb apply"}},
		Manual: "`encrypt` is set, but a peer causes clear text. This is CRITICAL if a node with `encrypt require` has to send clear text.",
	},
	{
		Kind: "cannot_decrypt", Severity: Warning, Blocker: 20, Traits: OwnWords | Misjudged, Runbook: "files-are-not-applied",
		Next:   []Step{{Text: "On the node that has the correct authkeys, run", Command: "hb apply"}},
		Manual: "A peer is dead, and encrypted packets arrive that fit no key in `authkeys`.",
	},
	{
		Kind: "witness_cannot_vote", Severity: Warning, Traits: OwnWords, Runbook: "the-witness-is-down",
		Next:   []Step{{Text: "Let both nodes reach the witness. To wait for the result", Command: "hb status --wait"}},
		Manual: "The witness has restarted, or the object in its bucket is being rebuilt, so it cannot vote yet.",
	},
	{
		Kind: "witness_disk", Severity: Warning, Traits: OwnWords, Runbook: "the-witness-is-down",
		Next:   []Step{{Text: "Repair the disk of the witness, or choose another host", Command: "hb witness HOST"}},
		Manual: "The disk of the witness needs repair.",
	},
	{
		Kind: "witness_differs", Severity: Warning, Traits: OwnWords | LeftByVerb, Runbook: "files-are-not-applied",
		Next:   []Step{applyCorrect},
		Manual: "The nodes use different witnesses.",
	},
	{
		Kind: "witness_vote_elsewhere", Severity: Warning, Blocker: 30, Traits: OwnWords | StaysOff, Runbook: "a-node-has-no-quorum",
		Next:   []Step{startBeside},
		Manual: "A node is running alone, but its lost peer holds the vote of the witness, and must stay off.",
	},
	{
		Kind: "witness_not_informed", Severity: Warning, Blocker: 40, Traits: OwnWords | StaysOff, Runbook: "a-node-has-no-quorum",
		Next: []Step{startBeside},
		Manual: `A node is running alone, and the witness has not confirmed that it knows.
The lost peer must stay off, because it could get the vote and start the services with old data.`,
	},
	{
		Kind: "groups_paused", Severity: Critical, Traits: OwnWords | MayRun, Runbook: "a-node-has-no-quorum",
		Next:   []Step{{Text: "Reconnect {node} to its peer or to the witness. To wait for the result", Command: "hb status --wait"}},
		Manual: "The node has no quorum and has paused its groups.",
	},
	{
		Kind: "quorum_not_agreed", Severity: Warning, Traits: OwnWords, Runbook: "the-witness-is-down",
		Next:   []Step{{Text: "If this lasts, check that the mirrors are connected, and that both nodes can write /var/lib/heartbeat. To wait for the result", Command: "hb status --wait"}},
		Manual: "The nodes have not agreed to use the witness.",
	},
	{
		Kind: "quorum_not_enforced", Severity: Warning, Traits: OwnWords | LeftByVerb, Runbook: "files-are-not-applied",
		Next:   []Step{sameSettings},
		Manual: "Not all nodes support `no_quorum` or have that setting.",
	},
	{
		Kind: "quorum_change_pending", Severity: Warning, Traits: OwnWords | LeftByVerb, Runbook: "files-are-not-applied",
		Next:   []Step{{Text: "Start all nodes. On the node that has the correct files, then run", Command: "hb apply"}},
		Manual: "A changed quorum setting is not in effect yet.",
	},
	{
		Kind: "quorum_state_unwritable", Severity: Warning, Alert: ByEveryNode, Traits: OwnWords | Obstacle, Runbook: "other-problems",
		Next:   []Step{{Text: "Make /var/lib/heartbeat writable on {node}, or free space there. To wait for the result", Command: "hb status --wait"}},
		Manual: "A node cannot save its quorum state.",
	},
	{
		Kind: "watchdog_unguarded", Severity: Warning, Traits: OwnWords, Runbook: "other-problems",
		Next:   []Step{{Text: "To see how to set up the watchdog, run on {node}", Command: "hb check", On: "{node}"}},
		Manual: "The watchdog would not reset a hung node in time, or writes to it fail.",
	},
	{
		Kind: "watchdog_drill_failed", Severity: Warning, Traits: OwnWords | Advisory, Runbook: "other-problems",
		Next:   []Step{{Text: "Repair the watchdog of {node}, or name another one in ha.cf. Then run on its peer", Command: "hb drill --watchdog"}},
		Manual: "In its last drill, the watchdog reset the node too late or not at all, and softdog does not back it.",
	},
}

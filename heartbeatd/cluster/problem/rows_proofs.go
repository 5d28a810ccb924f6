package problem

var (
	showProofs = Step{Text: "To see the proofs and their age", Command: "hb status -v"}
	findLarge  = Step{Text: "Delete or move files that are not needed, but never a database's own files. To find large ones, run on {node}", Command: "du -xah {subject} | sort -h | tail", On: "{node}"}
	growMirror = Step{Text: "Or enlarge the disks of both nodes, and run", Command: "hb disk grow {group}"}
	mirrorData = []Step{
		{Text: "Move that data onto the mirror, as the runbook shows"},
		{Text: `If that data need not fail over, add "proofs_exclude DIRECTORY" to haext.cf instead, and run`, Command: "hb apply"}}
	renewCertificate = []Step{
		{Text: "Renew the certificate on {node}, reload the service, and copy the files to the standby with", Command: "hb apply", On: "{node}"},
		{Text: `If no client verifies it, add "proofs_exclude tls:PORT" to haext.cf instead`}}
	cannotStore = []Effect{{When: SameGroup, Traits: Outage | Symptom, Kinds: []string{
		"service_degraded", "service_not_listening", "port_unreachable", "start_failed", "last_start_failed", "group_barred", "group_incomplete", "resource_not_started"}}}
)

var proofs = []Row{
	{
		Kind: "proof_pending", Severity: Busy, Traits: OwnWords | ShownByPart, Runbook: "the-cluster-is-busy",
		Next:   []Step{wait},
		Manual: "A proof of a group is being made, as after a start or a reload.",
	},
	{
		Kind: "proof_missing", Severity: Warning, Traits: OwnWords | Advisory | Symptom, Runbook: "the-standby-is-not-ready",
		Next:   []Step{showProofs},
		Manual: "A proof is too old, or could not be made.",
	},
	{
		Kind: "failover_not_ready", Severity: Warning, Traits: OwnWords | Advisory, Runbook: "the-standby-is-not-ready",
		Next: []Step{{Text: "If the group has failed on the standby before, fix the cause and run", Command: "hb cleanup {group}"},
			{Text: "Otherwise check the fence devices and the witness, and run on each node", Command: "hb check --fence"}},
		Manual: "A group would not survive the fault that the text names, and no other problem explains that.",
	},
	{
		Kind: "resource_not_running", Severity: Warning, Traits: OwnWords | Advisory | Symptom, Runbook: "a-service-has-failed",
		Next:   []Step{{Text: "Nothing restarts a resource without a monitor. Fix the cause on {node}, and run", Command: "hb restart {group}"}, remedy},
		Manual: "The status of a resource without a monitor has said for 15 s that it is not running.",
	},
	{
		Kind: "service_not_listening", Severity: Warning, Traits: OwnWords | Advisory | Symptom | Unreached, Runbook: "clients-cannot-connect",
		Next: []Step{{Text: "Make the service listen on that address or on all addresses. Edit its files on {node}, and run there", Command: "hb apply", On: "{node}"},
			{Text: "Then run", Command: "hb restart {group}"},
			{Text: `If no client needs it, add "proofs_exclude ADDRESS[:PORT]" to haext.cf instead`}},
		Manual: "No service of a group listens on its virtual IP or, with reachable_at_node, on the active node's address. Or a port that has been open there is now open only elsewhere.",
	},
	{
		Kind: "port_not_accepting", Severity: Warning, Rank: 145, Traits: OwnWords | Symptom | Unreached, Runbook: "a-service-has-failed",
		Causes: []Effect{effect(SameSubject, "port_unreachable")},
		Next:   []Step{{Text: "Unless the service is only overloaded, run", Command: "hb restart {group}"}},
		Manual: "The queue of waiting connections at a port has not become shorter for 20 s, or a signal has stopped the service.",
	},
	{
		Kind: "port_unreachable", Severity: Warning, Traits: OwnWords | Advisory | Symptom | Unreached, Runbook: "clients-cannot-connect",
		Next: []Step{{Text: "Check the firewall of the active node, and the route from {node}. To wait for the next test", Command: "hb status --wait"},
			{Text: `If the port is closed to {node} on purpose, add "proofs_exclude PORT" to haext.cf instead`}},
		Manual: "The standby has not reached a port of a group for 15 s. With reachable_at_node, that includes the status port.",
	},
	{
		Kind: "port_blocked_on_standby", Severity: Warning, Traits: Foresight | OwnWords | Advisory, Runbook: "clients-cannot-connect",
		Next: []Step{{Text: "Open the port in the firewall of the standby. To wait for the next test", Command: "hb status --wait"},
			{Text: `If that firewall must not admit the port at the standby's own address, list that address under proofs_exclude in haext.cf`}},
		Manual: "The firewall of the standby blocks a port that the firewall of the active node admits.",
	},
	{
		Kind: "port_taken_on_standby", Severity: Warning, Traits: Foresight | OwnWords | Advisory, Runbook: "the-standby-is-not-ready",
		Next:   []Step{{Text: "Stop that program, or give it another port. To find it, run on {node}", Command: "ss -ltnp", On: "{node}"}},
		Manual: "A program that does not belong to the group listens on one of its ports, on all addresses of the standby.",
	},
	{
		Kind: "status_port_closed", Severity: Warning, Traits: Advisory, Runbook: "clients-cannot-connect",
		Next:   []Step{{Text: "Stop the program that has the port, or correct the metrics line in haext.cf. To find the program, run on {node}", Command: "ss -ltnp", On: "{node}"}},
		Manual: "A node with `reachable_at_node` cannot listen on the port of its `metrics` line, so a load balancer would not send it any clients.",
	},
	{
		Kind: "balancer_silent", Severity: Warning, Rank: 25, Traits: OwnWords | Advisory | Unreached, Runbook: "clients-cannot-connect",
		Next: []Step{{Text: "Check the load balancer, and the network and the firewall of {subject}"},
			{Text: "If that host is not meant to check the node any more, run on {subject}", Command: "hb reload", On: "{subject}"}},
		Manual: "The regular requests for `/active` at a node with `reachable_at_node` have ceased, so the load balancer probably sends it no clients.",
	},
	{
		Kind: "default_route_missing", Severity: Warning, Traits: OwnWords | Advisory | Unreached, Runbook: "clients-cannot-connect",
		Next: []Step{{Text: "Switch over, and then restore the default route of {node}", Command: "hb move {group}"},
			{Text: `If no client needs a router, add "proofs_exclude route" to haext.cf instead`}},
		Manual: "The active node has had no default route for 15 s, but a standby has one.",
	},
	{
		Kind: "standby_route_missing", Severity: Warning, Traits: Foresight | OwnWords | Advisory, Runbook: "clients-cannot-connect",
		Next: []Step{{Text: "Restore the default route of {node}. To wait for the next test", Command: "hb status --wait"},
			{Text: `If no client needs a router, or a script of the group adds the route, add "proofs_exclude route" to haext.cf instead`}},
		Manual: "A standby has had no default route for 15 s, but the active node has one, and no group has the OCF agent `Route`. A switchover needs `--force`, and `hb rolling` refuses; an automatic failover still happens.",
	},
	{
		Kind: "certificate_expiring", Severity: Warning, Traits: Foresight | Advisory | Shared, Runbook: "a-certificate-expires",
		Next:   renewCertificate,
		Manual: "A TLS certificate that a service presents is in the last tenth of its life, and expires within 14 days.\nThe same applies to an older or expired one that the service would load at its next start.",
	},
	{
		Kind: "certificate_invalid", Severity: Critical, Traits: Advisory | Shared | Elsewhere, Runbook: "a-certificate-expires",
		Next:   renewCertificate,
		Manual: "Such a certificate has expired, or is not valid yet, so clients that verify it are refused.",
	},
	{
		Kind: "database_version_differs", Severity: Warning, Rank: 190, Traits: Foresight | OwnWords | Advisory, Runbook: "database-versions-differ",
		Next: []Step{{Text: "Install the same versions on both nodes, or continue the upgrade as its guide shows"},
			{Text: "To rehearse a change of the data on a copy, run on {node}", Command: "hb drill --standby --before=COMMAND", On: "{node}"}},
		Manual: "A standby has another major version of a database than the active node, or of a library with which PostgreSQL sorts its text. A switchover needs `--force`, and `hb rolling` refuses; an automatic failover still happens. Or the active node runs PostgreSQL beside the unused data of a later major version.",
	},
	{
		Kind: "data_owner_unknown", Severity: Warning, Traits: OwnWords | Advisory, Runbook: "the-standby-is-not-ready",
		Next: []Step{{Text: "Create the account with that ID on the active node, or delete it on {node} too"},
			{Text: `If no service depends on the names, add "proofs_exclude owners" to haext.cf instead`}},
		Manual: "A user that owns data on a mirror exists only on the standby, so the service may refuse that user.",
	},
	{
		Kind: "data_owner_missing", Severity: Warning, Traits: Foresight | OwnWords | Advisory, Runbook: "the-standby-is-not-ready",
		Causes: []Effect{effect(SameSubject, "drill_failed")},
		Next: []Step{{Text: "Give each account the same ID on both nodes. To see the names and the commands, run", Command: "hb check --peer=all"},
			{Text: `If no service depends on the names, add "proofs_exclude owners" to haext.cf instead`}},
		Manual: "A user or group that owns data on a mirror does not exist on the standby, or has another ID there. A switchover needs `--force`; an automatic failover still happens.",
	},
	{
		Kind: "collation_outdated", Severity: Warning, Traits: Advisory | Shared, Runbook: "database-versions-differ",
		Next: []Step{{Text: "First run REINDEX DATABASE in each of them, on {node}", Command: "runuser -u postgres -- reindexdb --all", On: "{node}"},
			{Text: "Only then run ALTER DATABASE ... REFRESH COLLATION VERSION in each, as the runbook shows"}},
		Manual: "PostgreSQL has recorded another version of a collation than it now uses.",
	},
	{
		Kind: "bond_port_dead", Severity: Warning, Traits: Foresight | OwnWords | Advisory, Runbook: "the-client-link-is-down",
		Next: []Step{{Text: "Repair the cable or the switch port. To see the link, run on {node}", Command: "ip -d link show {subject}", On: "{node}"},
			{Text: `If the port is unused on purpose, add "proofs_exclude bond:{subject}" to haext.cf instead`}},
		Manual: "A bond still works, but one of its ports has no link.",
	},
	{
		Kind: "data_not_mirrored", Severity: Warning, Rank: 160, Traits: Advisory, Runbook: "data-is-not-mirrored",
		Causes: []Effect{effect(SameSubject, "drill_failed")},
		Next:   mirrorData,
		Manual: "A known database, or a service with `StateDirectory=`, keeps data on a local disk. A switchover needs `--force`, and `hb rolling` refuses; an automatic failover still happens.",
	},
	{
		Kind: "data_maybe_not_mirrored", Severity: Warning, Traits: Advisory, Runbook: "data-is-not-mirrored",
		Next:   mirrorData,
		Manual: "A service has written nothing to its mirror, but has had a file on a local disk open for writing for 15 s.\nOr a running unit has written and closed a file there that is no log, cache or temporary file.",
	},
	{
		Kind: "written_below_mount", Severity: Warning, Traits: Advisory | Foresight, Runbook: "a-job-missed-the-mirror",
		Next: []Step{{Text: "While {node} is the standby, copy the new files in that mount point to the active node, and stop what has written them"},
			{Text: "Then run on {node}", Command: "touch {subject}", On: "{node}"}},
		Manual: "A file in a mount point was written after the verbs had marked its contents as stale, and not during a run of the package manager.",
	},
	{
		Kind: "container_has_local_data", Severity: Warning, Traits: Advisory | Foresight, Runbook: "data-in-a-container",
		Next: []Step{{Text: `Copy the directory out of the container with "podman cp" or "docker cp", mount it from the mirror in the Compose file, and restart the group`},
			{Text: "If the file may be lost, list its directory in the service's label heartbeat.local-data instead"}},
		Manual: "A container of a Compose project has written a file outside its mounts that is no log, cache or temporary file.",
	},
	{
		Kind: "container_kept", Severity: Warning, Traits: Advisory | Foresight, Runbook: "data-in-a-container",
		Next:   []Step{{Text: `On {node}, copy what you need with "podman cp" or "docker cp", and then remove the container {subject}`}},
		Manual: "A stop has kept such a container.",
	},
	{
		Kind: "sync_writes_missing", Severity: Warning, Alert: Silent, Traits: OwnWords | Advisory | Foresight | Shared | Standing, Runbook: "writes-are-not-durable",
		Next: []Step{{Text: "To make the writes there synchronous, run", Command: "hb tune"},
			{Text: `If the service syncs by itself, add "sync_writes no {subject}" to haext.cf instead`}},
		Manual: "A service that is not known to sync keeps data on a mirror, and that directory has no line `sync_writes`.",
	},
	{
		Kind: "sync_writes_failed", Severity: Warning, Traits: Advisory | Foresight, Runbook: "writes-are-not-durable",
		Next:   []Step{{Text: "If XFS lacks a mount option, run", Command: "hb restart {group}"}},
		Manual: "The flags of `sync_writes` cannot be set, or XFS was mounted before that line was added.",
	},
	{
		Kind: "file_system_damaged", Severity: Warning, Rank: 111, Traits: OwnWords | Advisory | Shared, Runbook: "a-file-system-is-damaged",
		Causes: append([]Effect{effect(SameGroup, "storage_write_failed", "drill_failed")}, cannotStore...),
		Next:   []Step{{Text: "The damage is in the mirror, so a failover does not help. Take a snapshot, stop the group and run fsck, as the runbook shows"}, remedy},
		Manual: "ext4 has recorded errors, or XFS has shut down. Nothing repairs it by itself, and `hb cleanup` does not end this problem.",
	},
	{
		Kind: "storage_almost_full", Severity: Warning, Traits: Foresight | OwnWords | Advisory, Runbook: "the-mirror-is-full",
		Next:   []Step{findLarge, growMirror},
		Manual: "A file system of a group has used 90% of its blocks or inodes.",
	},
	{
		Kind: "storage_full", Severity: Critical, Rank: 112, Traits: OwnWords, Runbook: "the-mirror-is-full",
		Causes: cannotStore,
		Next: []Step{findLarge,
			{Text: "Or, on ext4, lend a service that does not run as root the blocks that are reserved for root. Then delete data in it, and repeat this with resuid=0",
				Command: `mount -o remount,resuid=$(find {subject} ! -uid 0 -printf %U -quit) {subject}`, On: "{node}"},
			growMirror},
		Manual: "A file system has no free blocks or inodes.\nThe group's services are neither restarted nor moved until it has some.",
	},
	{
		Kind: "storage_frozen", Severity: Critical, Rank: 105, Traits: OwnWords, Runbook: "writes-hang-or-fail",
		Causes: cannotStore,
		Next:   []Step{{Text: "Unless a snapshot or a backup still needs the freeze, run on {node}", Command: "fsfreeze --unfreeze {subject}", On: "{node}"}},
		Manual: "A file system has been frozen for 10 s.\nThe group's services are neither restarted nor moved until it is thawed.",
	},
	{
		Kind: "storage_slow", Severity: Warning, Rank: 114, Traits: OwnWords, Runbook: "writes-hang-or-fail",
		Causes: cannotStore,
		Next:   []Step{{Text: "Check the disks and the load of both nodes. To see the mirrors, run on {node}", Command: "drbdadm status", On: "{node}"}},
		Manual: "A small write has not completed within 25 s.",
	},
	{
		Kind: "storage_write_failed", Severity: Critical, Rank: 113, Traits: OwnWords, Runbook: "writes-hang-or-fail",
		Causes: cannotStore,
		Next:   []Step{{Text: "Read the kernel log of {node}. To mount the file system again, run", Command: "hb restart {group}"}},
		Manual: "A small write has failed for another reason than a lack of space.",
	},
}

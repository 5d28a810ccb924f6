package problem

var drills = []Row{
	{
		Kind: "drill_failed", Severity: Warning, Traits: Foresight, Runbook: "the-standby-is-not-ready",
		Next:   []Step{drillAgain},
		Manual: "The node's last standby drill has failed, so a failover to the node would probably fail too.",
	},
	{
		Kind: "drill_missed", Severity: Warning, Traits: Foresight | Advisory, Runbook: "the-standby-is-not-ready",
		Next:   []Step{drillAgain},
		Manual: "An automatic drill has been due for a day, or the stored result cannot be read. Without `auto=yes`, a scheduled drill could not run, or is late by more than an hour plus its timeout.",
	},
}

var backups = []Row{
	{
		Kind: "backup_failed", Severity: Warning, Runbook: "a-backup-has-failed",
		Next:   []Step{backupLog, backupAgain},
		Manual: "The node's last backup has failed, timed out or been canceled, and none has succeeded since.",
	},
	{
		Kind: "snapshot_store_missing", Severity: Warning, Traits: OwnWords | Advisory | Foresight, Runbook: "a-backup-has-failed",
		Next:   []Step{{Text: "Add a snapshot-store line to /etc/drbdd.cf on {node}, and restart drbdd. To see the line, run there", Command: "hb check", On: "{node}"}},
		Manual: "A mirror has a backup, but the named node has no snapshot store for it.",
	},
	{
		Kind: "backup_suspect", Severity: Warning, Traits: OwnWords | Shared, Runbook: "a-backup-has-failed",
		Next:   []Step{{Text: "The cluster repeats the backup soon. To do that now, run", Command: "hb backup {group}"}},
		Manual: "The last backup may have wrong data, because the disk that it read has since been corrected, or found to differ from the peer's.",
	},
	{
		Kind: "backup_overdue", Severity: Warning, Traits: OwnWords | Shared, Runbook: "a-backup-has-failed",
		Next:   []Step{backupLog, backupAgain},
		Manual: "The last good backup is older than two intervals plus one minute.",
	},
}

var announcements = []Row{
	{
		Kind: "announce_pending", Severity: Busy, Traits: OwnWords, Runbook: "the-cluster-is-busy",
		Next:   []Step{wait},
		Manual: "The traffic is being directed to the active node.",
	},
	{
		Kind: "announce_failed", Severity: Critical, Runbook: "clients-cannot-connect",
		Next:   []Step{repairAnnounce},
		Manual: "The traffic does not go to the active node, or that node cannot find out where it goes.",
	},
	{
		Kind: "announce_partial", Severity: Warning, Runbook: "clients-cannot-connect",
		Next:   []Step{{Text: "Remove the other record of {subject}, or add an announce line for it and run", Command: "hb apply"}},
		Manual: "A DNS name also has an A or AAAA record that no `announce` line manages, so some clients do not follow a failover.",
	},
	{
		Kind: "announce_stale", Severity: Critical, Runbook: "clients-cannot-connect",
		Next:   []Step{repairAnnounce},
		Manual: "A node that does not run the group cannot remove its route.",
	},
	{
		Kind: "announce_unreadable", Severity: Warning, Traits: Obstacle, Runbook: "clients-cannot-connect",
		Next:   []Step{repairAnnounce},
		Manual: "A node cannot read where the traffic goes, so the traffic would probably not follow a failover.",
	},
}

package problem

var mirrors = []Row{
	{
		Kind: "mirror_io_suspended", Severity: Critical, Alert: OwnEvent, Rank: 70, Traits: OwnWords | OfMirror, Runbook: "replication-is-down",
		Causes: outageOfMirror,
		Next:   []Step{remedy, inspectMirror},
		Manual: "I/O on a mirror is suspended.",
	},
	{
		Kind: "mirror_no_data", Severity: Critical, Rank: 60, Traits: OwnWords | OfMirror, Runbook: "a-disk-has-failed",
		Causes: outageOfMirror,
		Next:   []Step{inspectMirror, {Text: "If the disk of {node} works again, run there", Command: "drbdadm attach {subject}", On: "{node}"}},
		Manual: "I/O on a mirror fails, because no disk has current data.",
	},
	{
		Kind: "mirror_split_brain", Severity: Critical, Alert: OwnEvent, Rank: 10, Traits: OwnWords | OfMirror, Runbook: "split-brain",
		Causes: []Effect{effect(SameSubject, "mirror_split_brain", "mirror_replication_lost", "mirror_unknown")},
		Next: []Step{
			{Text: "See what each node has changed", Command: "drbdadm split-brain {resource}"},
			{Text: "Then choose the NODE whose acknowledged writes you give up. They are saved to a file, but the service loses them", Command: "hb disk discard {group} NODE --force"},
		},
		Manual: "The two copies of a mirror have diverged.",
	},
	{
		Kind: "disk_missing", Severity: Warning, Rank: 19, Traits: OwnWords, Runbook: "a-disk-has-failed",
		Causes: []Effect{effect(SameSubject, "mirror_disk_failed", "mirror_no_data"), {When: GroupOfMirror, Traits: Outage}},
		Next: []Step{{Text: "Start, unlock or mount what is missing, and drbdd attaches it. To list the devices, run on {node}", Command: "lsblk", On: "{node}"},
			{Text: "If it is lost, and the peer's disk is UpToDate", Command: "hb disk replace {group} {node}"}},
		Manual: "A disk of a mirror was missing at the boot, and drbdd is waiting for it.",
	},
	{
		Kind: "backing_file_gone", Severity: Warning, Rank: 19, Traits: OwnWords, Runbook: "a-disk-has-failed",
		Next: []Step{{Text: "Do not restart {node}. If the file was renamed, rename it back. Otherwise, while the peer's disk is UpToDate, run on {node}", Command: "drbdadm detach {resource}", On: "{node}"},
			{Text: "Then create the copy again", Command: "hb disk replace {group} {node}"}},
		Manual: "The file of a mirror was deleted, renamed or replaced while drbdd has it open. Behind a loop device, a rename is not noticed.",
	},
	{
		Kind: "mirror_disk_failed", Severity: Warning, Alert: OwnEvent, Rank: 20, Traits: OwnWords | OfMirror, Runbook: "a-disk-has-failed",
		Causes: []Effect{effect(SameSubject, "mirror_disk_failed", "mirror_no_data", "slow_copy")},
		Next:   []Step{{Text: "Do not replace a disk yet. First run on each node", Command: "drbdadm status {resource}"}},
		Manual: "A disk of a mirror has failed or is detached.",
	},
	{
		Kind: "mirror_replication_lost", Severity: Warning, Alert: OwnEvent, Traits: OwnWords | OfMirror | ShownByPart, Runbook: "replication-is-down",
		Next:   []Step{{Text: "Check the replication link, and run on both nodes", Command: "drbdadm status {resource}"}},
		Manual: "A mirror is not connected to its peer.",
	},
	{
		Kind: "cannot_listen", Severity: Warning, Alert: Silent, Traits: OwnWords | Advisory | Foresight, Runbook: "replication-is-down",
		Next:   []Step{{Text: "Check the replication cable; drbdd keeps trying. To list the addresses, run on {node}", Command: "ip -brief address", On: "{node}"}},
		Manual: "The replication address of a node is missing, as on a link without carrier, or its port is in use.",
	},
	{
		Kind: "mirror_resync", Severity: Warning, Traits: OwnWords | OfMirror | ShownByPart | LeftByVerb, Runbook: "a-resync-is-running",
		Next:   []Step{wait},
		Manual: "A mirror has only one current copy until its resync ends.",
	},
	{
		Kind: "mirror_verify_differences", Severity: Warning, Alert: OwnEvent, Rank: 170, Traits: OwnWords | OfMirror, Runbook: "the-disks-differ",
		Causes: []Effect{effect(GroupOfUndecided, "backup_failed", "backup_overdue")},
		Next: []Step{
			inspectMirror,
			{Text: "To resync those blocks, run on {node}", Command: "drbdadm disconnect {resource} && drbdadm connect {resource}", On: "{node}"},
		},
		Manual: "A verify has found differences between the two copies.",
	},
	{
		Kind: "mirror_unknown", Severity: Warning, Traits: OwnWords | OfMirror, Runbook: "replication-is-down",
		Next:   []Step{inspectMirror, {Text: "If the mirror is down, run there", Command: "drbdadm up {resource}", On: "{node}"}},
		Manual: "The state of a mirror cannot be read.",
	},
	{
		Kind: "mirrors_not_reported", Severity: Warning, Traits: OwnWords, Runbook: "replication-is-down",
		Next:   []Step{{Text: "Watch the mirrors with the tools of DRBD on {node}", Command: "drbdadm status", On: "{node}"}},
		Manual: "No mirror's state can be read, for example because the kernel has DRBD 9.",
	},
	{
		Kind: "unreadable_blocks", Severity: Warning, Traits: OwnWords, Runbook: "unreadable-blocks",
		Causes: []Effect{effect(SameSubject, "unreadable_blocks")},
		Next:   []Step{{Text: `See "Unreadable blocks" in the runbook. To list the blocks, run on {node}`, Command: "drbdadm status {resource}", On: "{node}"}},
		Manual: "A disk has unreadable blocks for which no good copy is available.",
	},
	{
		Kind: "scrub_data_changed", Severity: Warning, Traits: OwnWords, Runbook: "the-disks-differ",
		Causes: []Effect{effect(SameSubject, "scrub_data_changed")},
		Next:   []Step{{Text: "Check the data at the places in the log of drbdd. To accept it, run", Command: "drbdadm scrub {resource}", On: "{node}"}},
		Manual: "Data has changed on both disks without a known write. A scrub has found that, or a resync after a crash has saved and replaced a copy that matched its checksum.",
	},
	{
		Kind: "scrub_overdue", Severity: Warning, Traits: OwnWords, Runbook: "the-disks-differ",
		Causes: []Effect{effect(SameSubject, "scrub_overdue")},
		Next:   []Step{{Text: "To scrub the mirror now, run on {node}", Command: "drbdadm scrub {resource}", On: "{node}"}},
		Manual: "The mirror is in sync, but no scrub has finished in time; see `scrub` in drbdd.cf(5).",
	},
	{
		Kind: "slow_copy", Severity: Warning, Rank: 80, Traits: OwnWords, Runbook: "a-disk-has-failed",
		Causes: []Effect{effect(SameSubject, "slow_copy", "mirror_replication_lost", "mirror_unknown")},
		Next:   []Step{{Text: "Repair the slow part. For details, run on {node}", Command: "drbdadm status {resource}", On: "{node}"}},
		Manual: "A disk, the replication link or drbdd hangs or is very slow, or drbdd has evicted a copy; see `evict-after` in drbdd.cf(5).",
	},
	{
		Kind: "snapshot_store", Severity: Warning, Traits: OwnWords, Runbook: "snapshots-were-lost",
		Next: []Step{
			{Text: "To see which snapshots are left, run on {node}", Command: "drbdadm snapshots {subject}", On: "{node}"},
			{Text: "Repair the store if it has failed or is full. To clear the warning, run there", Command: "drbdadm snapshot-ack {subject}", On: "{node}"},
		},
		Manual: "A node's snapshot store has failed or is full, or snapshots were lost or could not be taken; see SNAPSHOTS in drbdd(8).",
	},
	{
		Kind: "drbd_adjust_needed", Severity: Warning, Traits: OwnWords | LeftByVerb, Runbook: "files-are-not-applied",
		Next: []Step{applyThere},
		Manual: `A node's
.I drbd.conf
has errors, or differs from the resources and settings that drbdd runs, so the next boot would change them.
.B drbdadm adjust
applies the file.
The kernel's DRBD is not compared.`,
	},
	{
		Kind: "tls_certificate_expiring", Severity: Warning, Traits: OwnWords, Runbook: "replication-is-down",
		Next:   []Step{{Text: "Renew the certificate of drbdd on {node}. To wait for the result", Command: "hb status --wait"}},
		Manual: "A certificate of drbdd expires within 30 days.",
	},
	{
		Kind: "tls_keys_unusable", Severity: Warning, Traits: OwnWords, Runbook: "replication-is-down",
		Next: []Step{{Text: "Repair the certificate, key or trust store on {node}. To wait for the result", Command: "hb status --wait"}},
		Manual: `The certificate, key or trust store of drbdd cannot be used.
The present connection continues, but the next one would fail.`,
	},
}

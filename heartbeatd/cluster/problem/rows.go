package problem

// sections is the table, in the order of the manual.
var sections = []struct {
	title, intro string
	rows         []Row
}{
	{"Nodes and links", "", nodes},
	{"Groups and services", "", groups},
	{"Proofs", "The subject is a group, or the mount point of a file system.", proofs},
	{"Readiness of the standby", "", standby},
	{"Fencing and quorum", "", fencing},
	{"Standby drills", "The subject is a group that the node does not run; see hb-drill(8).", drills},
	{"Backups", "The subject is a group that has a `backup` line in haext.cf(5).", backups},
	{"Announcements", "The subject is the address or DNS name of an `announce` line in haext.cf(5).", announcements},
	{"DRBD mirrors", "", mirrors},
	{"The daemon and its configuration", "", daemon},
}

// Several rows have these steps.
var (
	remedy          = Step{Text: "{remedy}"}
	wait            = Step{Text: "The cluster is working on it. To wait for the result", Command: "hb status --wait"}
	timeline        = Step{Text: "To see what led to it", Command: "hb timeline --since=1h --peer=all"}
	checkLink       = Step{Text: "Check the cable, the switch and the firewall. To see the links", Command: "hb link", On: "{node}"}
	cleanup         = Step{Text: "Fix the cause on {node}, then run", Command: "hb cleanup {group}", On: "{node}"}
	repairInterface = Step{Text: "Repair the network interface of {node}, or switch over", Command: "hb move {group}"}
	testFence       = Step{Text: "To test the fence device, run on {node}", Command: "hb check --fence", On: "{node}"}
	startBeside     = Step{Text: "Start {subject} only while {node} is running and the links between them work"}
	drillAgain      = Step{Text: "Fix the cause, then run on {node}", Command: "hb drill --standby {group}", On: "{node}"}
	backupLog       = Step{Text: "See the output of the backup", Command: "hb backup --log {group}"}
	backupAgain     = Step{Text: "Fix the cause, then run", Command: "hb backup {group}"}
	repairAnnounce  = Step{Text: "Fix the cause on {node}, which keeps trying. To wait for the result", Command: "hb status --wait"}
	inspectMirror   = Step{Text: "For details, run on {node}", Command: "drbdadm status {resource}", On: "{node}"}
	applyThere      = Step{Text: "To review and apply the files, run on {node}", Command: "hb apply", On: "{node}"}
	applyCorrect    = Step{Text: "On the node that has the correct files, run", Command: "hb apply"}
	sameSettings    = Step{Text: "If the releases differ, upgrade the older node first. Run on the node that has the correct files", Command: "hb apply"}
	asRoot          = Step{Text: "To see the command that finishes it, run as root", Command: "hb status -v"}
)

func effect(when Relation, kinds ...string) Effect { return Effect{When: when, Kinds: kinds} }

// Several rows have these effects.
var (
	transition = []Effect{effect(Always, "transition")}

	lossOfNode = []Effect{
		effect(SameSubject, "fence_pending", "node_being_fenced", "takeover_blocked", "waiting_for_peer", "node_never_heard", "power_on_failed",
			"generation_behind", "witness_vote_elsewhere", "witness_not_informed", "quorum_not_agreed", "link_dead", "maintenance"),
		effect(Always, "no_quorum", "groups_paused", "cannot_decrypt", "group_unknown", "transition_stalled", "transition"),
		effect(Partner, "mirror_replication_lost", "cannot_listen"),
		effect(AwaitsFencing, "mirror_io_suspended"),
		{When: AwaitsNode, Traits: Outage},
	}
	startOfNode = []Effect{
		effect(Always, "transition", "config_pending"),
		{When: Joining, Traits: Outage, Kinds: []string{"node_starting", "strays_unchecked", "mirror_replication_lost", "transition_stalled"}},
	}
	failureOfGroup = []Effect{{When: SameSubject, Traits: Outage | Symptom, Kinds: []string{"last_start_failed", "group_barred"}}}
	outageOfMirror = []Effect{
		effect(SameSubject, "mirror_unknown", "mirror_replication_lost", "slow_copy"),
		{When: GroupOfMirror, Traits: Outage | Symptom, Kinds: []string{"storage_slow", "storage_write_failed"}},
	}
)

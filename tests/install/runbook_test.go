package install

import (
	"example.org/classicha.git/tests/lab/manual"
)

// causeFault causes the faults of the runbook that are more than an event of the hardware.
func causeFault(f *fresh, b manual.Block) manual.Block {
	switch b.After {
	case "the witness is down and serv-b loses all power":
		f.expect("serv-a", "hb status --wait", 0, "")
		noError(f.t, f.Event("witness loses power"))
		f.Machine("serv-a").Await(f.t, "the-witness-is-down", "sh", "-c", "hb status; :")
		f.expect("serv-a", "sleep 10", 0, "") // The nodes agree to do without it.
		b.After = "the BMC of serv-b fails and serv-b loses power"
	case "a dump has filled the mirror":
		f.expect("serv-a", "cat /dev/zero >/var/lib/postgresql/old-dump.sql", 1, "No space left")
		b.After = ""
	case "an inode has been damaged":
		f.expect("serv-b", `set -e; mkdir /var/lib/postgresql/old; echo text >/var/lib/postgresql/old/report
			hb stop postgresql -y; drbdadm primary r0; debugfs -w -R "clri old/report" /dev/drbd0; drbdadm secondary r0`, 0, "")
		// The comparison of the owners meets the damage, but only once. That start fails if PostgreSQL crashes early enough.
		f.expect("serv-b", "! hb start postgresql -y | tee /dev/stderr | grep 'Done. CRITICAL' && hb stop postgresql -y", 0, "read-only file system|needs fsck")
		f.expect("serv-b", `set -e; hb start postgresql -y; hb move postgresql serv-a -y; hb move postgresql serv-b -y
			sleep 5; touch /var/lib/postgresql/old`, 0, "")
		f.expect("serv-b", "du -s /var/lib/postgresql", 1, "needs cleaning")
		b.After = ""
	case "serv-b was promoted by force":
		f.expect("serv-b", "set -e; "+forceSplitBrain, 0, "")
		b.After = ""
	}
	return b
}

func dataHasSurvived(f *fresh) {
	f.expect("serv-b", `su - postgres -c "psql shop -c 'SELECT item FROM orders'"; curl -sS http://192.0.2.21:8080/`, 0, "before the cluster existed.*my first note")
}

package install

import (
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/internal/machines"
)

// These steps need PostgreSQL running on serv-a, and leave it there.

// growDisk is a whole step, because it stops PostgreSQL on a host that may not grow a mounted file system.
func (l *life) growDisk() {
	size := func() int {
		n, _ := strconv.Atoi(strings.TrimSpace(l.sh("serv-a", "findmnt -bno SIZE /var/lib/postgresql")))
		return n
	}
	before := size()
	online := growsOnline()
	name := "a larger disk"
	if online {
		name = "a larger disk and file system"
	}
	l.step(name, func() {
		noError(l.t, l.Event("the disk of serv-a grows"))
		l.want(l.hbExits(1, "serv-b", "disk grow postgresql"), "/dev/sdb on serv-b has only")
		noError(l.t, l.Event("the disk of serv-b grows"))
		if online {
			l.hb("serv-b", "disk grow postgresql")
			l.plans = "" // CI lacks this capability, so it could not keep these plans up to date.
		} else {
			l.want(l.hbExits(1, "serv-b", "disk grow postgresql"), "hb stop postgresql")
		}
	})
	if !online {
		l.step("a larger file system", func() {
			l.sh("serv-b", "hb stop postgresql -y")
			l.hb("serv-b", "disk grow postgresql")
			l.sh("serv-b", "hb start postgresql -y")
		}, "postgresql")
	}
	if after := size(); after < before+machines.Growth*3/4 {
		l.t.Errorf("the file system has grown from %d to %d bytes", before, after)
	}
}

// replaceDisk exchanges the disk of the active node for one that is not empty. The group switches over meanwhile.
func (l *life) replaceDisk() {
	noError(l.t, l.Event("the disk of serv-a fails"))
	l.Machine("serv-a").Await(l.t, "Diskless/", "drbdadm", "dstate", "r0")
	l.Machine("serv-b").Await(l.t, "accepting connections", "pg_isready")
	l.want(l.hbExits(1, "serv-a", "disk replace postgresql serv-b --overwrite=/dev/sdb"), "last good copy")
	noError(l.t, l.Event("the disk of serv-a is replaced"))
	l.sh("serv-a", "echo precious | dd of=/dev/sdb conv=fsync")
	l.want(l.hbExits(1, "serv-b", "disk replace postgresql"), "--overwrite=/dev/sdb")
	l.hb("serv-b", "disk replace postgresql --overwrite=/dev/sdb")
	l.want(l.sh("serv-a", "drbdadm dstate r0"), "UpToDate/UpToDate")
	l.Machine("serv-b").Await(l.t, "moved back", "sh", "-c", "hb move postgresql serv-a -y && echo moved back")
}

const forceSplitBrain = `drbdadm disconnect r0
drbdsetup disk-options 0 --fencing=dont-care
drbdadm primary --force r0
echo written-on-serv-b | dd of=/dev/drbd0 conv=fsync,notrunc
drbdadm secondary r0
drbdadm adjust r0`

// discardChanges resolves a split brain that an operator has forced on the standby.
func (l *life) discardChanges() {
	l.sh("serv-b", forceSplitBrain)
	l.Machine("serv-b").Await(l.t, "SPLIT BRAIN", "sh", "-c", "drbdadm split-brain r0; :")
	l.want(l.hbExits(1, "serv-b", "disk discard postgresql serv-a"), "serv-a runs postgresql")
	l.want(l.hbExits(1, "serv-a", "disk discard postgresql"), "add --force")
	l.hb("serv-a", "disk discard postgresql --force")
	l.sh("serv-b", "grep written-on-serv-b /var/lib/drbd/discarded-r0-*")
	l.exits(1, "serv-b", "dd if=/dev/sdb bs=4k count=1 iflag=direct | grep written-on-serv-b")
}

// growsOnline reports whether the host lets the machines grow a mounted file system.
func growsOnline() bool {
	has, _ := unix.PrctlRetInt(unix.PR_CAPBSET_READ, unix.CAP_SYS_RESOURCE, 0, 0, 0)
	return has == 1
}

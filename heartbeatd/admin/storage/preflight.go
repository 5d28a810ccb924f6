package storage

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/internal/wording"
)

// Refusal is a reason not to begin.
type Refusal struct{ Problem, Remedy string }

// Refuse returns the refusals as one error, or nil if there are none.
func Refuse(refusals []Refusal) error {
	if len(refusals) == 0 {
		return nil
	}
	text := "the setup cannot go on until this is fixed:"
	for _, r := range refusals {
		text += "\n  " + r.Problem + "\n    -> " + r.Remedy
	}
	return errors.New(text)
}

type preflight struct {
	*State
	list []Refusal
}

func (p *preflight) refuse(node int, problem, remedy string) {
	p.list = append(p.list, Refusal{p.Job.Nodes[node].Name + ": " + problem, remedy})
}

// Refusals returns everything that has to be fixed first, so that the operator does not learn of it one item at a time.
func (s *State) Refusals() []Refusal {
	p := &preflight{State: s}
	switch s.Progress.Stage {
	case Done:
		return nil
	case Released:
		p.released()
		for n := range s.Facts {
			p.writable(n)
		}
		return p.list
	}
	for n := range s.Facts {
		if p.host(n) {
			p.heartbeat(n)
		}
	}
	if len(p.list) > 0 { // The other facts mean little on such a node.
		return p.list
	}
	for n := range s.Facts {
		p.software(n)
		p.network(n)
		if s.Job.InPlace() && n == 0 {
			p.keptDisk()
		} else if s.Job.Disk != "" {
			p.storage(n)
		}
		p.writable(n)
		for _, r := range s.Facts[n].Foreseen {
			p.refuse(n, r.Problem, cmp.Or(r.Remedy, "correct the option or the file"))
		}
	}
	if s.Job.Disk != "" {
		p.data()
	}
	return p.list
}

// JoinRefusals returns why a node could not run the group that the first node has. It leaves out the node's disk.
func (s *State) JoinRefusals(n int) []Refusal {
	p := &preflight{State: s}
	if !p.host(n) {
		return p.list
	}
	p.software(n)
	p.network(n)
	p.mountPoints(n)
	p.writable(n)
	if s.HasUnit() {
		p.list = append(p.list, s.ownerConflicts(n)...)
	}
	return p.list
}

// DiskRefusals returns why the disk of a node cannot become part of a mirror, whatever it holds.
func (s *State) DiskRefusals(n int) []Refusal {
	p, f := &preflight{State: s}, &s.Facts[n]
	p.fileRefusals(n)
	switch {
	case len(p.list) > 0:
	case f.Disk.Size == 0 && f.Disk.File == nil:
		p.refuse(n, s.Job.Disk+" is not a block device", "attach the disk or correct its name, which must be the same on both nodes (see lsblk)")
	case len(f.Disk.Users) > 0 && !f.Mirror.Up:
		p.refuse(n, s.Job.Disk+" is in use: "+strings.Join(f.Disk.Users, ", "), "choose another disk, or release this one")
	}
	return p.list
}

// released refuses to start the cluster if the service has also run on the original data since the copy.
func (p *preflight) released() {
	if p.Job.Adds && p.Job.Disk != "" && p.usesOriginal() { // It may write at any moment, or when it stops.
		p.refuse(0, "the service runs on the original data in "+p.Job.DirList()+" again, which has already been copied", "stop it, and repeat the command")
		return
	}
	if p.Job.Disk == "" || !p.originalChanged() || !p.Job.Adds && slices.ContainsFunc(p.Facts, func(f Facts) bool { return f.HeartbeatRunning }) {
		return
	}
	useMirror := "run on both nodes: systemctl enable --now drbdd drbd heartbeat"
	if p.Job.Adds {
		useMirror = "move the original files away, except " + services.StaleNote + ", and repeat the command"
		if p.Facts[0].Data.Files == 0 {
			return
		}
	}
	p.refuse(0, fmt.Sprintf("the original data in %s has changed since it was copied, and the mirror may have been in service too", p.Job.DirList()),
		"decide which copy is current. To use the mirror, "+useMirror+". To use the original, see STARTING OVER in hb_init(8)")
}

// host reports whether the node is the right one, and can be examined.
func (p *preflight) host(n int) bool {
	f, name := &p.Facts[n], p.Job.Nodes[n].Name
	switch {
	case !strings.EqualFold(f.Hostname, name):
		p.refuse(n, "the host calls itself "+f.Hostname, "correct --node, or run there: hostnamectl set-hostname "+name)
	case !f.Systemd:
		p.refuse(n, "the host does not run systemd, which --apply needs", "run hb init with -y and without --apply: it writes the files and prints the remaining commands")
	default:
		return true
	}
	return false
}

func (p *preflight) heartbeat(n int) {
	switch running := p.Facts[n].HeartbeatRunning; {
	case !running && p.Job.Adds:
		p.refuse(n, "heartbeat is not running", "run there: systemctl start heartbeat")
	case running && !p.Job.Adds:
		p.refuse(n, "heartbeat is running, so this node already belongs to a cluster",
			"to add a service, use hb add; to add or replace a node, use hb node add; to dissolve the cluster, use hb remove --all")
	}
}

// remedies are for what can be missing. Anything else is a program.
var remedies = map[string]string{
	"heartbeat.service": "install the package heartbeatd",
	"drbdd.service":     "install the package drbdd",
	"mkfs.xfs":          "install the package xfsprogs",
	"mkfs.ext4":         "install the package e2fsprogs",
}

func (p *preflight) software(n int) {
	f := &p.Facts[n]
	for _, what := range f.Missing {
		remedy := remedies[what]
		switch {
		case slices.Contains(p.Job.Agents, what):
			remedy = "install the agent's package, such as fence-agents-ipmilan (on Debian 12, fence-agents has all agents), or correct --fence"
		case remedy == "":
			remedy = "install the package that provides it"
		}
		p.refuse(n, what+" is missing", remedy)
	}
	if problem, remedy := f.Watchdog.Obstacle(p.Job.Watchdog); problem != "" {
		p.refuse(n, problem, remedy)
	}
	if p.Job.TLS && !f.Drbdd.TLS && !slices.Contains(f.Missing, "drbdd.service") {
		p.refuse(n, "drbdd is too old to encrypt replication", "upgrade the package drbdd, or run hb init again with all its options and --encrypt=no")
	}
	installed := true
	for i, s := range f.Services {
		if s.Standalone != "" && n > 0 && p.Job.Adds {
			p.refuse(n, "hb remove has left "+p.Job.Services[i].Word+" on this node, so it has the current data", "use --from="+p.Job.Nodes[n].Name)
		} else if s.Standalone != "" && p.Job.Former == nil {
			p.refuse(n, p.Job.Services[i].Word+" still gets its mounts and addresses from "+s.Standalone+", which hb remove has written",
				fmt.Sprintf("stop the service, move its data from those mounts into plain directories, and run there: systemctl disable --now %s; grep -lF %[1]s /etc/systemd/system/*.d/standalone.conf | xargs rm", s.Standalone))
		}
		if s.Kind == "" {
			installed = false
			p.refuse(n, "there is no resource script and no usable unit for "+p.Job.Services[i].Word, "install the service on every node, unmask its unit, or correct its name")
		}
	}
	if first := p.Facts[0].Programs; installed && len(first) > 0 && !slices.Equal(f.Programs, first) {
		p.refuse(n, fmt.Sprintf("the installed versions differ: [%s] on %s, [%s] on %s", strings.Join(f.Programs, " "), p.Job.Nodes[n].Name, strings.Join(first, " "), p.Job.Nodes[0].Name),
			"install the same major versions on every node, and remove those that no database uses")
	}
	p.needs(n)
	if p.Job.Mail && !f.Mailer {
		p.refuse(n, "alerts cannot be mailed, because there is neither sendmail nor mail", "install a mail transfer agent, or omit --alert")
	}
}

func (p *preflight) network(n int) {
	p.firewall(n)
	f, node := &p.Facts[n], p.Job.Nodes[n]
	has := func(addr netip.Addr) bool {
		return !addr.IsValid() || slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(f.Addresses))...), func(p netip.Prefix) bool { return p.Addr() == addr })
	}
	if !has(node.Addr) {
		p.refuse(n, "no interface has the address "+node.Addr.String(), "correct --node, or configure the address permanently")
	}
	if node.Replication != node.Addr && !has(node.Replication) {
		p.refuse(n, "no interface has the replication address "+node.Replication.String(), "correct --replication, or configure the address permanently")
		return
	}
	for _, why := range f.Unreachable {
		problem, remedy, _ := strings.Cut(why, "; ")
		if n > 0 && f.Firewall.Name == "" { // The first node has only the gateway here.
			problem += f.Firewall.Suspect(Port{p.Job.Port(), "tcp"})
		}
		p.refuse(n, problem, remedy)
	}
}

func (p *preflight) writable(n int) {
	for _, u := range p.Facts[n].Unwritable {
		switch u.Cause {
		case "space":
			p.refuse(n, "the file system of "+u.Dir+" is full, and the setup must write there", "free some space; see df -h "+u.Dir)
		case "inodes":
			p.refuse(n, "the file system of "+u.Dir+" has run out of inodes, and the setup must write there", "delete files that you do not need; see df -i "+u.Dir)
		default:
			p.refuse(n, u.Dir+" is not writable, and the setup must write there", "mount its file system read-write, or remove the immutable attribute; see findmnt -T "+u.Dir+" and lsattr -d "+u.Dir)
		}
	}
}

// smallestDisk leaves room for the metadata and for the journal of ext4.
const smallestDisk = 32 << 20

func (p *preflight) storage(n int) {
	f, disk := &p.Facts[n], p.Job.Disk
	if len(f.Mirror.Others) > 0 && !p.Job.Adds {
		p.refuse(n, "DRBD is already configured for "+strings.Join(f.Mirror.Others, ", ")+", and hb init would replace drbd.conf",
			"write the files to another directory with -d DIR, and merge them by hand")
	}
	elsewhere := slices.DeleteFunc(slices.Clone(f.Mirror.MountedOn), func(dir string) bool { return dir == Scratch })
	switch unusable := p.DiskRefusals(n); {
	case len(elsewhere) > 0 || f.Disk.hasMetadata() && len(p.foreign(&f.Disk)) > 0 && !p.hasOwnXFS(&f.Disk):
		p.refuse(n, disk+" belongs to a DRBD mirror that has been in use, and hb init never erases such a disk",
			"to keep its data, start that mirror with its own configuration (on a replaced node: hb node add). To discard its data, see STARTING OVER in hb_init(8)")
	case n < len(p.Progress.Disks) && p.Progress.Disks[n] != f.Disk.ID && (f.Disk.Dirty || len(f.Disk.Signatures) > 0):
		p.refuse(n, disk+" is no longer the device with which this setup began, and it is not empty",
			"device names can change at a reboot; see STARTING OVER in hb_init(8), and use a stable name such as that of a logical volume")
	case f.Mirror.Up && p.Progress.Stage < Claimed:
		p.refuse(n, "the DRBD resource "+p.Job.Resource()+" is up, and this setup did not create it", "if it is no longer needed, run: drbdadm down "+p.Job.Resource())
	case len(unusable) > 0:
		p.list = append(p.list, unusable...)
	case f.Disk.Size < smallestXFS && p.Job.FS() == XFS:
		p.refuse(n, fmt.Sprintf("%s has only %s", disk, wording.Size(f.Disk.Size)), "XFS needs "+wording.Size(smallestXFS)+"; choose a larger disk, or ext4")
	case f.Disk.Size < smallestDisk:
		p.refuse(n, fmt.Sprintf("%s has only %s", disk, wording.Size(f.Disk.Size)), "choose a disk of at least "+wording.Size(smallestDisk))
	case p.neededBytes() > capacity(f.Disk.Size) && p.needsCopy():
		p.refuse(n, fmt.Sprintf("%s (%s) is too small for the %s in %s", disk, wording.Size(f.Disk.Size), wording.Size(p.neededBytes()), p.Job.DirList()), "choose a larger disk")
	}
	p.mountPoints(n)
}

func (p *preflight) mountPoints(n int) {
	if keys := p.Facts[n].LoginKeys; keys != "" && p.Job.Nodes[n].Name != p.Job.Nodes[0].Name && services.Within(keys, p.Job.Dirs()...) {
		p.refuse(n, "hb logs in with a key in "+keys+", which a standby cannot read once that directory is mirrored",
			"on all nodes, move the home of that account out of "+p.Job.DirList()+" with usermod -m -d, or let root log in with a key")
	}
	for _, obstacle := range p.Facts[n].Data.Obstacles {
		p.refuse(n, obstacle,
			"the mount point must be a plain directory; put the data into one and remove any entry for it from /etc/fstab, or name another directory, such as the target of a link")
	}
}

// foreign returns the signatures on a disk that this setup cannot account for.
func (s *State) foreign(d *Disk) []string {
	ours := d.UUID != "" && d.UUID == s.Progress.UUID
	untouched := ours && d.Mounts <= 1 && (d.LastMounted == "" || d.LastMounted == Scratch) // The copy mounts it once.
	if d.FS() == XFS {
		untouched = ours && slices.Equal(s.Facts[0].Mirror.MountedOn, []string{Scratch})
	}
	return slices.DeleteFunc(slices.Clone(d.Signatures), func(sig string) bool {
		return sig == "drbd" || sig == d.FS() && (untouched || s.isSyncTarget(d))
	})
}

// wrongWay is how much more data the peer may have before hb_init suspects that it runs on the wrong node.
const wrongWay = 16 << 20

func (p *preflight) data() {
	here, mount := &p.Facts[0].Data, p.Job.DirList()
	if here.Unmounted && !p.Job.InPlace() {
		p.refuse(0, "the volume with the data of "+mount+" is not mounted", "mount it again")
	}
	if !p.needsCopy() && !p.Job.InPlace() {
		return
	}
	if here.Retired && p.Progress.Stage < Copied {
		p.refuse(0, mount+" holds the stale copy that an earlier setup left behind", "if you want to go back to that data, see STARTING OVER in hb_init(8)")
	}
	if strangers := p.strangers(); len(strangers) > 0 {
		p.refuse(0, fmt.Sprintf("files in %s are open in processes that hb init would not stop: %s", mount, strings.Join(strangers, ", ")), "stop them, or name their service too")
	}
	for _, problem := range here.Demand.Uncopyable {
		p.refuse(0, problem, "list the attributes with getfattr -d -m-, and remove those that you do not need with setfattr -x")
	}
	if len(p.Facts) == 1 {
		return
	}
	if there := &p.Facts[1].Data; !there.Retired && !here.Unmounted && (there.Bytes > here.Bytes+wrongWay || here.Files == 0 && there.Files > 0) {
		p.refuse(1, fmt.Sprintf("%s holds more data (%s) than on %s (%s), but the mirror would hide it", mount, there.size(), p.Job.Nodes[0].Name, here.size()),
			"name the node that has the data (first for hb init, with --from for hb add), or move the unwanted data away")
	}
	if p.HasUnit() {
		p.list = append(p.list, p.ownerConflicts(1)...)
	}
}

// HasUnit reports that a service on the mirror runs as a user of the host. The IDs of a container's files only happen to have names.
func (s *State) HasUnit() bool {
	for i, service := range s.Job.Services {
		if f := s.Facts[0].Services[i]; service.OnMirror && (f.Kind == "unit" || len(f.Units) > 0) {
			return true
		}
	}
	return false
}

func (s *State) ownerConflicts(n int) (list []Refusal) {
	first, peer := s.Job.Nodes[0].Name, s.Job.Nodes[n].Name
	owners := slices.Clone(s.Facts[0].Data.Owners)
	slices.SortStableFunc(owners, func(a, b Owner) int { return strings.Compare(a.Kind, b.Kind) }) // useradd would create the group with another ID.
	for _, o := range owners {
		flag, group := "-"+o.Kind[:1], ""
		if o.Kind == "user" && slices.ContainsFunc(owners, func(g Owner) bool { return g.Kind == "group" && g.Name == o.Name }) {
			group = "-g " + o.Name + " "
		}
		switch id := s.Facts[n].IDs[o]; id {
		case o.ID:
		case "":
			list = append(list, Refusal{fmt.Sprintf("%s: the %s %s, which owns files in %s, does not exist", peer, o.Kind, o.Name, s.Job.DirList()),
				fmt.Sprintf("run there: %sadd %s %s %s%s", o.Kind, flag, o.ID, group, o.Name)})
		default:
			list = append(list, Refusal{fmt.Sprintf("%s: the %s %s has the ID %s, but %s on %s, so it would not own its files after a failover", peer, o.Kind, o.Name, id, o.ID, first),
				fmt.Sprintf("stop the service on %s and run there: %smod %s %s %s; find / -xdev -%sid %s -exec ch%s -h %s {} +  (if %[4]s is taken there, choose an ID that is free on both nodes)",
					peer, o.Kind, flag, o.ID, o.Name, o.Kind[:1], id, map[string]string{"user": "own", "group": "grp"}[o.Kind], o.Name)})
		}
	}
	return list
}

// strangers returns the processes that use the data and belong to none of the services.
func (s *State) strangers() (list []string) {
	var units []string
	for _, service := range s.Facts[0].Services {
		if service.Kind == "script" && len(service.Running) > 0 {
			return nil // Its processes cannot be recognized. The copy looks again after the stop.
		}
		units = append(units, service.Units...)
	}
	for _, w := range s.Facts[0].Data.Writers {
		if !slices.ContainsFunc(strings.Split(w.Cgroup, "/"), func(part string) bool { return slices.Contains(units, part) }) {
			list = append(list, fmt.Sprintf("%s (PID %s)", w.Name, w.PID))
		}
	}
	return list
}

// Losses names the data that the steps would destroy. The operator must agree to that separately.
func (s *State) Losses() (list []string) {
	if s.Job.Disk == "" || s.Progress.Stage >= Released {
		return nil
	}
	for n := range s.Facts {
		if held := s.DiskContents(n); held != "" && (s.needsCopy() || !s.hasOwnXFS(&s.Facts[n].Disk)) {
			list = append(list, held)
		}
	}
	return list
}

// DiskContents says what the disk of a node holds, apart from what this setup has put there. It returns "" for nothing.
func (s *State) DiskContents(n int) string {
	d := &s.Facts[n].Disk
	if s.Job.InPlace() && n == 0 {
		return ""
	}
	held := s.foreign(d)
	if s.Progress.Stage < Claimed {
		held = d.Signatures
	}
	where := fmt.Sprintf("%s on %s (%s)", s.Job.Disk, s.Job.Nodes[n].Name, wording.Size(d.Size))
	switch {
	case len(held) > 0 && s.isCopy(d):
		return where + " holds another copy of the file system, with any changes that were made there since hb remove"
	case len(held) > 0 && s.hasOwnXFS(d):
		return where + " holds the XFS of the interrupted run, with any changes that were made there since"
	case len(held) > 0:
		return where + " holds " + describe(held)
	case d.Dirty && s.Progress.Stage < Claimed:
		return where + " holds data of an unknown kind"
	}
	return ""
}

func describe(signatures []string) string {
	known := map[string]string{"dos": "a partition table", "gpt": "a partition table", "PMBR": "a partition table", "drbd": "DRBD metadata",
		"LVM2_member": "an LVM physical volume", "crypto_LUKS": "an encrypted volume", "linux_raid_member": "a RAID member", "swap": "swap space"}
	var list []string
	for _, s := range signatures {
		text, ok := known[s]
		if !ok {
			text = "a file system or volume of the type " + s
		}
		if !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return strings.Join(list, " and ")
}

// Notes are what the operator should know before agreeing, but no reason to refuse.
func (s *State) Notes() (list []string) {
	if len(s.Job.Same) > 0 && len(s.Facts) > 1 && s.Progress.Stage < Released {
		list = []string{fmt.Sprintf("These paths are copied to the peer, and compared from then on: %s.", strings.Join(s.Job.Same, ", "))}
	}
	if !s.needsCopy() {
		return list
	}
	list = append(list, s.durabilityNotes()...)
	for _, link := range s.Facts[0].Data.Outside {
		list = append(list, fmt.Sprintf("%s is a symbolic link to a directory outside %s. The data there is NOT mirrored.", link, s.Job.DirList()))
	}
	if len(s.Facts) == 1 {
		return list
	}
	if a, b := s.Facts[0].Disk.Size, s.Facts[1].Disk.Size; min(a, b) < max(a, b)/100*99 {
		list = append(list, fmt.Sprintf("The disks differ in size (%s and %s). The mirror has the size of the smaller disk.", wording.Size(a), wording.Size(b)))
	}
	if there := &s.Facts[1].Data; there.Files > 0 {
		list = append(list, fmt.Sprintf("%s has its own %s in %s. That data is not copied, and the mirror will hide it.", s.Job.Nodes[1].Name, there.size(), s.Job.DirList()))
	}
	if !s.HasUnit() {
		for _, c := range s.ownerConflicts(1) {
			list = append(list, c.Problem+". This is harmless if the files belong to a container.")
		}
	}
	return list
}

package audit

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/wording"
)

// Node is a node on which CompareOwners can run shell scripts. It needs no program of ours.
type Node struct {
	Name string
	Run  func(script string) (output string, err error)
}

// walkScript prints the owners of the files in a mounted file system. The top levels get a walk of their own, because
// the limit could otherwise be used up inside one large directory. It stays out of an ext4 with recorded errors, which would
// turn read-only when it meets them again.
const walkScript = `walk() {
	number=$(awk -v d="$1" '$5 == d { n = $3 } END { print n }' /proc/self/mountinfo)
	[ -n "$number" ] || return 0
	echo "mounted $1"
	device=$(readlink "/sys/dev/block/$number")
	case $(cat "/sys/fs/ext4/${device##*/}/errors_count" 2>/dev/null) in [1-9]*) echo "damaged $1"; return 0 ;; esac
	for depth in 2 99; do
		LC_ALL=C timeout 15 find "$1" -xdev -maxdepth $depth -printf '%U %G\n' 2>&1 | head -n 100000
	done | awk '/^[0-9]+ [0-9]+$/ { if (!u[$1]++) print "passwd", $1; if (!g[$2]++) print "group", $2 }
		/(Structure needs cleaning|Bad message|Input.output error)$/ { if (!errors++) print "error", substr($0, 7, 300) }' | head -n 1000
}
`

// CompareOwners compares the numeric IDs of the users and groups that own files on the cluster's file systems. The
// file system stores only numbers, so a service whose ID differs cannot open its files after a failover.
func (h *Host) CompareOwners(c *config.Config, nodes [2]Node) config.Findings {
	if c.Resources == nil {
		return nil
	}
	a := &audit{Host: h, conf: c, groups: c.Resources.Groups}
	a.findFilesystems()
	for g := range a.groups {
		if err := a.compareGroupOwners(g, nodes); err != nil {
			a.add(config.Warn, ownersPos, "", "the owners of the files on the mirror were not compared: %v", err)
		}
	}
	return a.found
}

var ownersPos = config.Pos{File: "owners"}

// accounts maps the names of one node's users, or of its groups, to their IDs.
type accounts map[string]string

func (a *audit) compareGroupOwners(group int, nodes [2]Node) error {
	var dirs, essential []string
	script := walkScript
	for _, f := range a.filesystems {
		if f.group == group && f.moves() && !f.bind && !f.Spec().FS.IsShared() {
			dirs, script = append(dirs, f.dir), script+"walk "+shellescape.Quote(f.dir)+"\n"
		}
	}
	if len(dirs) == 0 {
		return nil
	}
	level := config.Warn
	for _, s := range a.services() {
		switch {
		case s.group != group:
		case s.Spec().Has(catalog.Guest): // libvirt gives the files to its own accounts at each start.
			level = config.Info
		case s.Script == catalog.Compose: // Containers have their own accounts, and the host's names for their IDs mean nothing.
			level = config.Info
		case s.stock != nil && s.stock.Account != "":
			essential = append(essential, s.stock.Account)
		}
	}
	found := map[string][]string{}
	for _, n := range nodes {
		out, err := n.Run(script)
		if err != nil {
			return err
		}
		for line := range strings.Lines(out) {
			kind, value, _ := strings.Cut(strings.TrimSpace(line), " ")
			found[kind] = append(found[kind], value)
		}
	}
	for _, dir := range dirs {
		if !slices.Contains(found["mounted"], dir) {
			a.add(config.Info, ownersPos, "run hb check --peer again while the group runs",
				"%s is mounted on neither %s nor %s, so the owners of its files were not compared", dir, nodes[0].Name, nodes[1].Name)
		}
	}
	for _, dir := range found["damaged"] {
		a.add(config.Warn, ownersPos, repairAdvice, "the owners of the files in %s were not compared, because ext4 has recorded errors in it", dir)
	}
	for _, text := range found["error"] {
		a.add(config.Warn, ownersPos, repairAdvice, "the file system may be damaged, because a file cannot be read: %s", wording.OneLine(text))
	}
	var groups [2]accounts
	for _, database := range []string{"group", "passwd"} { // useradd would create the group with another ID.
		known, names, err := lookUp(nodes, database, slices.Concat(found[database], essential))
		if err != nil {
			return err
		}
		if database == "group" {
			groups = known
		}
		for _, name := range names {
			if slices.Contains(essential, name) {
				a.compareAccount(config.Fail, nodes, database, name, known, groups, dirs)
			} else {
				a.compareAccount(level, nodes, database, name, known, groups, dirs)
			}
		}
	}
	return nil
}

// lookUp resolves IDs and names on both nodes. A second round looks up each name that either node has returned: after
// a failover, only the former active node may have the right name for an ID.
func lookUp(nodes [2]Node, database string, keys []string) (known [2]accounts, names []string, err error) {
	known = [2]accounts{{}, {}}
	for range 2 {
		if len(keys) == 0 {
			break
		}
		script := "getent " + database + " --"
		for _, key := range keys {
			script += " " + shellescape.Quote(key)
		}
		found := map[string]bool{}
		for i, n := range nodes {
			out, err := n.Run(script + " | cut -d: -f1,3")
			if err != nil {
				return known, nil, err
			}
			for line := range strings.Lines(out) {
				if name, id, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
					known[i][name], found[name] = id, true
				}
			}
		}
		keys = slices.Sorted(maps.Keys(found))
	}
	return known, keys, nil
}

func (a *audit) compareAccount(level config.Level, nodes [2]Node, database, name string, known, groups [2]accounts, dirs []string) {
	kind, label, create, change := "user", "UID", "useradd -u", "usermod -u"
	if database == "group" {
		kind, label, create, change = "group", "GID", "groupadd -g", "groupmod -g"
	}
	here, there, where := known[0][name], known[1][name], strings.Join(dirs, " and ")
	switch {
	case here == there:
	case here == "" || there == "":
		has, lacks := 0, 1
		if here == "" {
			has, lacks = 1, 0
		}
		id, group := known[has][name], ""
		if database == "passwd" && groups[has][name] != "" { // useradd fails if that group exists and is not named.
			group = "-g " + name + " "
		}
		a.add(level, ownersPos, fmt.Sprintf("on %s, run %s %s %s%s", nodes[lacks].Name, create, id, group, name),
			"the %s %s (%s %s) owns files in %s, but exists only on %s", kind, name, label, id, where, nodes[has].Name)
	default:
		a.add(level, ownersPos, fmt.Sprintf("give %s the same %s on both nodes (%s), and chown its files on the local disks and on the mirror to match", name, label, change),
			"the %s %s has %s %s on %s and %s on %s, so the files in %s change their owner at a failover", kind, name, label, here, nodes[0].Name, there, nodes[1].Name, where)
	}
}

// Package report collects the state, the configuration and the logs of the nodes into one archive without secrets.
//
// A node needs only a shell, so it may run another release. Its texts arrive unchanged and stay in memory. They are
// redacted together, because the log of one node may have a secret that only the files of another reveal as one.
package report

import (
	"crypto/rand"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/remote"
	"example.org/classicha.git/heartbeatd/timeline"
)

// Node is what has been collected from one node.
type Node struct {
	Name string
	// Parts are named "CLASS PATH". The class "config" is a configuration file, "text" is a log or the output of a
	// command, and "private" is a file that is only read to learn its secrets.
	Parts remote.Parts
	Err   error // This is why parts are missing.
}

// Source says what to collect.
type Source struct {
	Conf, State string // These are the directories of heartbeatd.
	Days        int    // of the journal
}

// prelude bounds the time and the size of each part. A line that the limit has cut is dropped, because the rest of a
// secret would not be recognised.
const prelude = `part() { printf '\n%s %s\n' "$boundary" "$1"; }
run() {
	part "$1"; shift
	{ echo; timeout -k 1 12 "$@" 2>&1 || echo "[exit code $?]"; } | tail -c 8000000 | sed 1d
}
files() {
	class=$1; shift
	for f; do
		if [ -f "$f" ]; then run "$class $f" tail -n 50000 -- "$f"; fi
	done
}
`

// The logs of the services are left out, because they may contain their users' data.
const commands = `run 'text status.txt' hb status -v
run 'text hb_mon.txt' hb_mon -1 -c
run 'text hb_mon.json' hb_mon -j
run 'text drbd-status.txt' drbdsetup status --verbose --statistics
run 'text system.txt' sh -xc 'heartbeatd --version; drbdd --version; date; uptime; uname -a; cat /etc/os-release; free -m; df -h / /var /run'
run 'text network.txt' sh -xc 'ip -s address; ip route; ip -6 route'
run 'text disks.txt' sh -xc 'cat /proc/mounts; lsblk'
run 'text units.txt' systemctl list-units --all --no-pager --type=service,mount
run 'text check.txt' hb_check
`

// Collect gathers the parts of a node with the function that runs scripts there. The files come first, so that no log
// is collected without the secrets that it may contain.
func (s Source) Collect(name string, run func(script string) (output string, err error)) Node {
	n, mark := Node{Name: name}, rand.Text()
	for _, script := range []func() string{s.files, func() string { return s.logs(n.Parts) }, func() string { return commands }} {
		output, err := run("boundary=" + mark + "\n" + prelude + script())
		if n.Err = err; err != nil {
			if output != "" { // The error may quote it.
				n.Err = errors.New("the collection was interrupted")
			}
			break
		}
		for _, piece := range strings.Split(output, "\n"+mark+" ")[1:] {
			name, text, _ := strings.Cut(piece, "\n")
			n.Parts = append(n.Parts, remote.Part{Name: name, Text: []byte(text)})
		}
	}
	return n
}

func (s Source) files() string {
	return fmt.Sprintf(`conf=%s etc=%s state=%s
files private "$conf"/authkeys* "$conf"/*.token "$conf"/*.cf?* "$conf"/haresources?*
find "$state/changes" -type f 2>/dev/null | grep -E '/(authkeys|ha|drbd)[^/]*$|/drbd\.d/' |
	while IFS= read -r saved; do part "private $saved"; cat "$saved"; done
files config "$conf/ha.cf" "$conf/haresources" "$conf/haext.cf" "$etc"/drbd*.conf "$etc/drbdd.cf" "$etc"/drbd.d/*.conf "$etc"/drbd.d/*.res
run 'config drbd-configured.conf' drbdadm dump
run 'config drbd-running.conf' drbdsetup show all
`, remote.Quote(s.Conf), remote.Quote(path.Dir(s.Conf)), remote.Quote(s.State))
}

// These expressions also work on a file that has errors, which is when a report is needed.
var (
	logFile    = regexp.MustCompile(`(?im)^\s*(?:log|debug)file\s+(/\S+)`)
	secretFile = regexp.MustCompile(`(?im)(?:^\s*stonith\s+\S+\s+|(?:key|token|passw(?:or)?d|secret|credentials)(?:[-_]?file)?[= ]["']?)(/[^\s"':,;]+)`)
)

func (s Source) logs(files remote.Parts) string {
	named := func(re *regexp.Regexp) string {
		var paths []string
		for _, f := range files {
			if class, name := split(f); class == "config" && (re != logFile || path.Base(name) == config.HACfName) {
				for _, m := range re.FindAllSubmatch(f.Text, -1) {
					paths = append(paths, remote.Quote(string(m[1])))
				}
			}
		}
		slices.Sort(paths)
		return strings.Join(slices.Compact(paths), " ")
	}
	return fmt.Sprintf(`files private %s
for log in %s %s; do files text "$log.1" "$log"; done
journal='journalctl --no-pager -n 50000 -o short-iso-precise --since=-%[4]dd'
run 'text journal.txt' $journal -u 'heartbeat*' -u 'drbd*'
run 'text kernel.txt' $journal _TRANSPORT=kernel
run 'text timeline.txt' hb_timeline --since=%[4]dd
`, named(secretFile), named(logFile), remote.Quote(path.Join(s.State, timeline.RecordName)), s.Days)
}

func split(p remote.Part) (class, name string) {
	class, name, _ = strings.Cut(p.Name, " ")
	return class, name
}

package availability

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/judge"
)

const (
	hesitation = 3 * time.Second  // The operator follows a step that the status has printed for this long.
	retryAfter = 20 * time.Second // The operator then waits this long before following it again.
)

// repair undoes all damage. The status must then return to OK, by itself or by the steps that it prints.
func (p *play) repair() error {
	if !p.damaged {
		return nil
	}
	p.note("repair")
	repaired, due := time.Now(), map[advice]time.Time{}
	var obstacle string
	if !p.until(generous(2*time.Minute, 3*time.Minute), func() bool {
		obstacle = "a client is not served"
		for i, undo := range slices.Backward(p.repairs) {
			if err := undo(); err != nil {
				obstacle = "a repair fails: " + err.Error()
			} else {
				p.repairs, repaired = slices.Delete(p.repairs, i, i+1), time.Now()
			}
		}
		healthy := len(p.repairs) == 0 && p.servedSince(repaired)
		var printed []advice
		for _, m := range p.Nodes() {
			r := p.ask(m)
			healthy, printed = healthy && r.Severity == "OK", append(printed, r.remedies()...)
			if len(r.Problems) > 0 && len(p.repairs) == 0 {
				obstacle = r.Problems[0].Kind + ": " + r.Problems[0].Text
			}
		}
		due = p.follow(printed, due)
		return healthy
	}) {
		return judge.NoRecovery.Broken("%s", obstacle)
	}
	p.damaged = false
	return nil
}

// follow runs the first printed step that is due, and returns when each step is due next.
func (p *play) follow(printed []advice, before map[advice]time.Time) map[advice]time.Time {
	due := map[advice]time.Time{}
	for _, step := range printed {
		due[step] = cmp.Or(before[step], time.Now().Add(hesitation))
	}
	for _, step := range printed {
		if m := p.Machine(step.Node); m != nil && time.Now().After(due[step]) {
			_ = p.execute(m, p.audiences[0], step.Command) // Only the resulting status counts.
			due[step] = time.Now().Add(retryAfter)
			break
		}
	}
	return due
}

var (
	onlyShows = regexp.MustCompile(`^(hb (status|mon|timeline|link$|check$|check --peer)|drbdadm status|journalctl|systemctl status)`)
	// After a repair, no data may be given up and no node or disk needs to be bought. A word in capitals is a placeholder.
	lastResort = regexp.MustCompile(`--force|--off|discard|invalidate|^hb node add|^hb disk grow| [A-Z]{3,}\b`)
	neverAsks  = regexp.MustCompile(`^hb (check|cleanup|link|maint|standby|takeover)\b`)
	inWarning  = regexp.MustCompile(`run "(systemctl restart [^"]+)"`) // A check can print a step of its own.
	needsFsck  = regexp.MustCompile(`the file system (\S+) is damaged`)
	nodeName   = regexp.MustCompile(`serv-[ab]`)
)

// fsck is the runbook's procedure for a damaged file system, without the snapshot.
const fsck = `words=$(sed -e :a -e '/\\$/{N;s/\\\n//;ba}' /etc/ha.d/haresources | grep -F '::%s::')
res=$(echo "$words" | grep -oP 'drbddisk::\K\S+'); dev=$(drbdadm sh-dev $res)
hb stop -y drbddisk::$res; drbdadm primary $res; e2fsck -fy $dev || e2fsck -fn $dev; drbdadm secondary $res; hb start -y drbddisk::$res`

// remedies returns the printed commands that an operator would run, each with its node.
func (r report) remedies() (list []advice) {
	for _, problem := range r.Problems {
		if m := inWarning.FindStringSubmatch(problem.Text); m != nil && problem.Kind == "service_degraded" {
			list = append(list, advice{Command: m[1], Node: nodeName.FindString(problem.Text)})
		}
		if m := needsFsck.FindStringSubmatch(problem.Text); m != nil {
			list = append(list, advice{Command: fmt.Sprintf(fsck, m[1]), Node: r.Node})
		}
		for _, step := range problem.Next {
			if step.Command == "" || onlyShows.MatchString(step.Command) || lastResort.MatchString(step.Command) {
				continue
			}
			if strings.HasPrefix(step.Command, "hb ") && !neverAsks.MatchString(step.Command) {
				step.Command += " -y"
			}
			// The node may be named only in the text.
			list = append(list, advice{Command: step.Command, Node: cmp.Or(step.Node, nodeName.FindString(step.Text), r.Node)})
		}
	}
	return list
}

func TestRemediesGiveUpNoData(t *testing.T) {
	got := report{Node: "serv-a", Problems: []problem{{Next: []advice{
		{Text: "Check the cable"}, {Command: "hb status --wait"}, {Command: "hb takeover --off=serv-b"}, {Command: "hb witness HOST"},
		{Command: "hb disk discard notes serv-b"}, {Command: "hb start notes"}, {Command: "hb link reset", Node: "serv-b"},
	}}}}.remedies()
	if want := []advice{{Command: "hb start notes -y", Node: "serv-a"}, {Command: "hb link reset", Node: "serv-b"}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

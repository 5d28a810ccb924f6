package editsim

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/tests/kit/seeds"
	"example.org/classicha.git/tests/kit/tracehash"
)

// operator edits the files in rounds, each of which begins and ends with a healthy cluster. These invariants are checked:
//
//	E1 no resource is active on two nodes
//	E2 without a fault, a resource that an edit has not changed is never stopped
//	E3 a node says OK only if all its resources run, apart from the time that it needs to find out
//	E4 when all nodes have the same files, exactly their resources run, and all nodes say OK
//	E5 a mistyped file is refused, and no accepted change of keys makes a node lose a peer
//	E6 a group with a stopped line is stopped, and nothing starts it
type operator struct {
	*world
	lines   [][]string // Each has a node and its resources.
	made    int
	faulty  bool
	wrongOK map[*node]int // For so many seconds, the node has said OK while a resource was not running.
}

func (o *operator) text() string {
	var lines []string
	for _, l := range o.lines {
		lines = append(lines, strings.Join(l, " "))
	}
	return strings.Join(lines, "|")
}

func (o *operator) anyNode() *node { return o.nodes[o.Intn(len(o.nodes))] }

func (o *operator) newResource() string {
	o.made++
	word := fmt.Sprintf([]string{"10.0.0.%d", "S::s%d", "S::s%d", "Filesystem::/dev/d%d::/m%[1]d"}[o.Intn(4)], o.made)
	if o.Chance(0.2) {
		o.slow["start "+word], o.slow["stop "+word] = o.Between(0, 2*time.Second), o.Between(0, 4*time.Second)
	}
	return word
}

func (o *operator) edit() {
	i, j := o.Intn(len(o.lines)), o.Intn(len(o.lines))
	l := slices.Clone(o.lines[i])
	at := 1 + o.Intn(len(l)-1)
	switch kind := o.Intn(10); {
	case kind < 2 && i != j: // Merge.
		o.lines[j], l = slices.Concat(o.lines[j], l[1:]), nil
	case kind == 2 && i != j: // Move one resource.
		o.lines[j] = slices.Insert(slices.Clone(o.lines[j]), 1+o.Intn(len(o.lines[j])), l[at])
		l = slices.Delete(l, at, at+1)
	case kind <= 3: // Split.
		o.lines, l = append(o.lines, append([]string{o.anyNode().name}, l[at:]...)), l[:at]
	case kind == 4:
		l[1] = o.newResource()
	case kind == 5:
		l[1], l[at] = l[at], l[1]
	case kind == 6:
		o.lines[j], l = l, o.lines[j]
	case kind == 7:
		l[0] = o.anyNode().name
	case kind == 8 && len(o.lines) > 1:
		l = slices.Delete(l, at, at+1)
	default:
		l = slices.Insert(l, at, o.newResource())
	}
	o.lines[i] = l
	o.lines = slices.DeleteFunc(o.lines, func(l []string) bool { return len(l) < 2 })
}

// surroundings returns the preferred node of each resource, and the storage before it.
func (o *operator) surroundings() map[string]string {
	all := map[string]string{}
	for _, l := range o.lines {
		before := []string{l[0]}
		for _, word := range l[1:] {
			if all[word] = strings.Join(before, " "); strings.HasPrefix(word, "Filesystem") {
				before = append(before, word)
			}
		}
	}
	return all
}

// release takes the resources out of E2 that an edit has changed, or has put into one line with those of another node.
// places has the node of each resource before the round, or "?" if it may have moved since.
func (o *operator) release(was, places map[string]string) {
	is := o.surroundings()
	for _, l := range o.lines {
		place := ""
		for _, word := range l[1:] {
			if p := places[word]; p != "" && (place != "" && p != place || was[word][:1] != l[0]) {
				place = "?"
			} else {
				place = cmp.Or(place, p)
			}
		}
		for _, word := range l[1:] {
			places[word] = cmp.Or(place, "?")
		}
	}
	maps.DeleteFunc(o.steady, func(word string, _ bool) bool { return is[word] != was[word] || places[word] == "?" })
}

func (o *operator) fault() {
	n := o.anyNode()
	kind := o.Intn(7)
	o.notef("fault %d on %s", kind, n.name)
	switch {
	case kind == 0:
		n.powerOff()
	case kind == 1 && n.powered:
		n.kill()
		n.after(o.Between(0, time.Second), n.boot)
	case kind == 2 && o.fenced:
		o.setPaths(0, n)
	case kind == 3 && o.fenced:
		o.setPaths(0.2, nil)
	case kind == 4:
		n.step(cluster.Stop{})
	case kind == 5 && len(n.monitors) > 0:
		delete(n.active, o.lines[0][len(o.lines[0])-1])
	default:
		n.step(cluster.Standby{Class: model.Class(1 + o.Intn(3))})
	}
}

// watch lets time pass, and checks E3 once a second.
func (o *operator) watch(d time.Duration) {
	limit := 1
	if o.faulty {
		limit = 20 // A node that has just reloaded is declared dead after 18 s.
	}
	for o.wait(d % time.Second); d >= time.Second; d -= time.Second {
		o.wait(time.Second)
		for _, n := range o.nodes {
			if word := n.unserved(); word == "" || n.verdict().Severity != health.OK {
				o.wrongOK[n] = 0
			} else if o.wrongOK[n]++; o.wrongOK[n] == limit+1 {
				o.failf("E3: %s says OK, but %s does not run", n.name, word)
			}
		}
	}
}

// unsettled returns why E4 does not hold, or "".
func (o *operator) unsettled() string {
	known := o.surroundings()
	for _, n := range o.nodes {
		if v := n.verdict(); v.Severity != health.OK || n.unserved() != "" {
			return fmt.Sprintf("%s: %s (not running: %q)", n.name, v.Summary, n.unserved())
		}
		for word := range n.active {
			if known[word] == "" {
				return word + " was removed, but runs on " + n.name
			}
		}
	}
	return ""
}

func (o *operator) settle() {
	o.setPaths(0, nil)
	for second, good := 0, 0; good < 8; second++ {
		for _, n := range o.nodes {
			if n.disk.resources = o.text(); n.core == nil && (o.faulty || !n.powered) {
				n.boot()
			} else if n.loaded != n.disk {
				_ = n.reload() // It is tried again.
			}
			if o.faulty && second%20 == 19 {
				n.step(cluster.Cleanup{})
				n.step(cluster.ResetLinks{})
			}
		}
		o.watch(time.Second)
		if good++; o.unsettled() != "" {
			good = 0
		}
		if second > 150 {
			o.failf("E4: %s", o.unsettled())
			return
		}
	}
}

func (o *operator) editRound() {
	o.faulty, o.steady = o.Chance(0.5), map[string]bool{}
	places := map[string]string{}
	for word := range o.surroundings() {
		places[word], o.steady[word] = o.owners(word), !o.faulty
	}
	for range 1 + o.Intn(2) {
		was := o.surroundings()
		o.edit()
		o.release(was, places)
		for range 1 + o.Intn(4) {
			n := o.anyNode()
			if n.disk.resources = o.text(); o.faulty && o.Chance(0.5) {
				o.fault()
			} else {
				_ = n.reload() // The daemon may be down.
			}
			o.watch(o.Between(0, []time.Duration{time.Second / 4, 12 * time.Second}[o.Intn(2)]))
		}
	}
	o.settle()
}

// mistakeRound tries a typing error and random keys, and restores each file that is refused.
func (o *operator) mistakeRound() {
	o.faulty, o.steady = false, map[string]bool{}
	for word := range o.surroundings() {
		o.steady[word] = true
	}
	n := o.anyNode()
	if n.disk.resources = []string{"", o.text() + " Typo"}[o.Intn(2)]; n.reload() == nil {
		o.failf("E5: %s accepts %q", n.name, n.disk.resources)
	}
	n.disk = n.loaded
	keys := []string{"auth 1|1 sha1 first", "auth 1|1 sha1 first|2 sha1 second", "auth 2|1 sha1 first|2 sha1 second", "auth 2|2 sha1 second",
		"auth 1|1 sha1 other", "auth 1|1 sha1 first|2 sha1 other", "auth 2|1 sha1 first|2 sha1 other"}
	for range 12 {
		n := o.anyNode()
		if n.disk.keys = keys[o.Intn(len(keys))]; n.reload() != nil {
			n.disk = n.loaded
		}
		o.watch(o.Between(50*time.Millisecond, time.Second))
	}
	o.settle()
}

// stopRound keeps one group stopped for a while. Without faults, the operator starts a part of it by hand meanwhile.
func (o *operator) stopRound() {
	line, ext := o.lines[o.Intn(len(o.lines))][1:], o.nodes[0].disk.ext
	o.faulty, o.steady, o.barred = o.Chance(0.5), map[string]bool{}, map[string]bool{}
	for word := range o.surroundings() {
		o.steady[word] = !o.faulty && !slices.Contains(line, word)
	}
	spread := func(text string, beforeLast func()) {
		first := o.Intn(len(o.nodes))
		for i := range o.nodes {
			if i == len(o.nodes)-1 {
				beforeLast()
			}
			n := o.nodes[(first+i)%len(o.nodes)]
			n.disk.ext = text
			_ = n.reload() // settle tries it again.
			o.watch(o.Between(0, []time.Duration{time.Second / 4, 12 * time.Second}[o.Intn(2)]))
		}
	}
	for _, word := range line {
		o.barred[word] = true
	}
	last := o.owners(line[0])
	spread(ext+"|stopped "+line[0], func() {})
	for i := 0; o.faulty && i < 3; i++ {
		o.fault()
		o.watch(o.Between(0, 15*time.Second))
	}
	if o.settle(); slices.ContainsFunc(line, func(word string) bool { return o.owners(word) != "" }) {
		o.failf("E6: %s still runs", line[0])
	}
	repaired := o.anyNode()
	spread(ext, func() {
		if o.barred = nil; o.faulty {
			o.fault()
		} else {
			repaired.active[line[0]] = true
		}
	})
	if !o.faulty && repaired.name != last {
		delete(repaired.active, line[0])
	}
	if o.settle(); !o.faulty && o.owners(line[0]) != last {
		o.failf("E6: %s has moved from %s to %s", line[0], last, o.owners(line[0]))
	}
}

func simulate(seed uint64, hashes *tracehash.Trace, tamper func(*model.Config)) *world {
	ext := []string{"", "failover per-group|"}[seed%2] + []string{"", "monitor all interval=3s"}[seed/2%2]
	o := &operator{world: newWorld(seed, []int{2, 2, 3}[seed%3], []string{"on", "off"}[seed/4%2], ext, ""), wrongOK: map[*node]int{}}
	o.fenced, o.tamper, o.hashes = o.Chance(0.6), tamper, hashes
	for range 2 + o.Intn(2) {
		o.lines = append(o.lines, []string{o.anyNode().name, o.newResource(), o.newResource(), o.newResource()})
	}
	o.settle()
	for round := 0; round < 3 && len(o.errs) == 0; round++ {
		if o.Chance(0.15) {
			o.mistakeRound()
		} else {
			o.editRound()
		}
	}
	if len(o.errs) == 0 && o.Chance(0.5) {
		o.stopRound()
	}
	return o.world
}

var traceFlags = tracehash.NewFlags()

func TestSimulationEdits(t *testing.T) {
	runs := traceFlags.Collect(t)
	first, count, show := seeds.Chosen("HB", seeds.Quick)
	if show {
		count = 1
	}
	for _, f := range seeds.Run(first, count, 20, func(seed uint64) error {
		w := simulate(seed, runs.Seed(seed), nil)
		if show {
			fmt.Println(strings.Join(w.trace, "\n"))
		}
		return errors.Join(w.errs[:min(len(w.errs), 1)]...)
	}) {
		t.Errorf("HB_SEED=%d: %v", f.Seed, f.Err)
	}
}

func TestOwnershipByLinesAloneIsCaught(t *testing.T) {
	for seed := range uint64(200) {
		w := simulate(seed, nil, func(c *model.Config) {
			for g := range c.Groups {
				c.Groups[g].IDs = nil
			}
		})
		if len(w.errs) > 0 && strings.Contains(w.errs[0].Error(), "E1") {
			return
		}
	}
	t.Error("no seed has two owners although the resources have no identities")
}

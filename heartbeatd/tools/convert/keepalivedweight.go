package convert

import (
	"fmt"
	"slices"
	"strconv"
)

// weighting is the "weight N [reverse]" of a check. Without a weight, a failed check causes a failover. With one, it
// only changes the priority of the node.
type weighting struct {
	weight         int
	reverse, given bool
}

// readWeighting reads "weight N [reverse|noreverse]" from word i of a line on.
func readWeighting(b *block, i int) (w weighting) {
	words := b.words()[i:]
	n, err := strconv.Atoi(words[min(1, len(words)-1)])
	if words[0] != "weight" || err != nil {
		return w
	}
	w = weighting{weight: n, reverse: words[2] == "reverse", given: true}
	if b.use(i + 2); w.reverse || words[2] == "noreverse" {
		b.use(i + 3)
	}
	return w
}

// tracks reads the block of a track_script or track_process.
func tracks(b *block) (list []tracked) {
	b.use(1)
	for _, t := range b.below {
		list = append(list, tracked{t.use(1)[0], t.num, readWeighting(t, 1)})
	}
	return list
}

// weigh returns the monitor for a check that an instance tracks. ok is false if no monitor can stand for it.
func (k *keepalived) weigh(m *vrrpMachine, i *vrrpInstance, t tracked, op Operation) (_ Operation, ok bool) {
	w := t.weighting
	if !w.given {
		w = m.weights[t.name]
	}
	what, size := fmt.Sprintf("%s weight %d", op.What, w.weight), max(w.weight, -w.weight)
	switch gap, known := k.priorityGap(i); {
	case w.reverse:
		m.leave(t.line, what+" reverse", "this check is not run; write a monitor line with a program that fails when the node must not be active")
		return op, false
	case w.weight == 0:
	case !known:
		m.leave(t.line, what, "a failed check now always causes a failover; if the priorities differ by more than the weight, or the peer has nopreempt, add action=alert to its monitor line")
	case size <= gap || !slices.ContainsFunc(k.counterparts(i), func(peer counterpart) bool { return peer.machine != m && peer.preempts() }):
		m.leave(t.line, what, "this weight alone causes no failover in keepalived, so a failed check only alerts; weights of several checks do not add up")
		op.Options = append(slices.Clone(op.Options), Setting{Name: "on-fail", Value: "ignore"})
	}
	return op, true
}

// priorityGap is the smallest difference between the priority of an instance and that on another machine.
func (k *keepalived) priorityGap(of *vrrpInstance) (gap int, known bool) {
	for _, m := range k.machines {
		for _, i := range m.instances {
			if i == of || len(i.addresses) == 0 || i.addresses[0].Get("ip") != of.addresses[0].Get("ip") {
				continue
			}
			if d := max(i.priority-of.priority, of.priority-i.priority); !known || d < gap {
				gap, known = d, true
			}
		}
	}
	return gap, known
}

package timeline

import (
	"cmp"
	"regexp"
	"slices"
	"time"
)

// Both nodes log these events at the same moment: the node that causes one, and its peer.
var (
	ownStatus  = regexp.MustCompile(`^Local status now set to: '(active|up)'$`)
	peerStatus = regexp.MustCompile(`^Status update for node (\S+): status (active|up)$`)
	switchover = regexp.MustCompile(`^\S+ wants to go standby \[\S+\]$`)
	peerStops  = regexp.MustCompile(`^Received shutdown notice from '(\S+)'\.$`)
)

const ownStop = "All HA resources relinquished."

// sameClock is how far apart lines of one moment may stand: most logs have whole seconds.
const sameClock = 2 * time.Second

// enough is how many lines of a kind are compared with each: the last ones.
const enough = 100

// sightings holds the times at which one node has logged each shared event.
type sightings map[string][]time.Time

func sightingsByNode(records []Record) map[string]sightings {
	all, states := map[string]sightings{}, map[string]map[string]string{}
	for _, r := range records {
		if all[r.Node] == nil {
			all[r.Node], states[r.Node] = sightings{}, map[string]string{}
		}
		if event := sharedEvent(r, states[r.Node]); event != "" {
			times := append(all[r.Node][event], r.At)
			all[r.Node][event] = times[max(0, len(times)-enough):]
		}
	}
	return all
}

// sharedEvent has the same result for the lines of both nodes, or "". peers holds the last status that r.Node has seen of each.
func sharedEvent(r Record, peers map[string]string) string {
	if m := ownStatus.FindStringSubmatch(r.Text); m != nil {
		if m[1] == "up" {
			clear(peers)
		}
		return r.Node + " " + m[1]
	}
	if m := peerStatus.FindStringSubmatch(r.Text); m != nil {
		before := peers[m[1]]
		// Without the earlier status, the peer may have been active for long.
		if peers[m[1]] = m[2]; before == "up" && m[2] == "active" {
			return m[1] + " active"
		}
	}
	switch m := peerStops.FindStringSubmatch(r.Text); {
	case m != nil:
		return m[1] + " stops"
	case r.Text == ownStop:
		return r.Node + " stops"
	case switchover.MatchString(r.Text):
		return r.Text
	}
	return ""
}

// ahead needs two separate moments that agree on an offset, and none that shows equal clocks. A single pair of lines may belong
// to two events.
func (s sightings) ahead(ref sightings) (best time.Duration, ok bool) {
	type pair struct {
		at     time.Time
		offset time.Duration
	}
	var pairs []pair
	for event, times := range s {
		for _, there := range times {
			for _, here := range ref[event] {
				if there.Sub(here).Abs() < sameClock {
					return there.Sub(here), true
				}
				pairs = append(pairs, pair{here, there.Sub(here)})
			}
		}
	}
	slices.SortFunc(pairs, func(a, b pair) int { return cmp.Or(cmp.Compare(a.offset, b.offset), a.at.Compare(b.at)) })
	votes, end := 0, 0
	for i, first := range pairs {
		for end < len(pairs) && pairs[end].offset-first.offset <= sameClock {
			end++
		}
		switch middle := pairs[(i+end-1)/2].offset; {
		case end-i > votes:
			best, votes = middle, end-i
			ok = slices.ContainsFunc(pairs[i:end], func(p pair) bool { return p.at.Sub(first.at).Abs() > 2*sameClock })
		case end-i == votes && middle-best > sameClock:
			ok = false
		}
	}
	return best, ok
}

// Align sets the records of all nodes to the clock of ref, and sorts them. It returns by how much others were ahead, where that
// can be seen.
func Align(records []Record, ref string) map[string]time.Duration {
	ahead, all := map[string]time.Duration{}, sightingsByNode(records)
	for node, seen := range all {
		if d, ok := seen.ahead(all[ref]); ok && d.Abs() >= sameClock {
			ahead[node] = d
		}
	}
	for i := range records {
		records[i].At = records[i].At.Add(-ahead[records[i].Node])
	}
	slices.SortStableFunc(records, func(a, b Record) int { return a.At.Compare(b.At) })
	return ahead
}

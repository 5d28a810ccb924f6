package cluster

import (
	"slices"
	"strings"
)

// HostTroubles reports the problems that one part of the daemon has found on this host, such as a state directory that
// cannot be written. List replaces the previous list of the same Source, so an empty List clears it. The node shows the
// problems in its View and sends them to its peers.
type HostTroubles struct {
	Source string
	List   []Trouble
}

func (HostTroubles) event() {}

// hostTroubles holds the latest report of each source, sorted by source.
type hostTroubles []HostTroubles

func (h *hostTroubles) set(report HostTroubles) {
	i, found := slices.BinarySearchFunc(*h, report.Source, func(r HostTroubles, source string) int {
		return strings.Compare(r.Source, source)
	})
	if found {
		(*h)[i] = report
	} else {
		*h = slices.Insert(*h, i, report)
	}
}

func (h *hostTroubles) all() (list []Trouble) {
	for _, report := range *h {
		list = append(list, report.List...)
	}
	return list
}

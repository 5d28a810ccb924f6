package storage

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// Needs returns what the units of the first node need from every node. It leaves out what the cluster provides.
func (j *Job) Needs(first []ServiceFacts) (list []services.Need) {
	provided := slices.Concat(j.Provided, j.MountPoints(), []string{config.HADir}, services.Volatile)
	for _, service := range first {
		for _, need := range service.Needs {
			if !services.Within(need.Name, provided...) && !slices.Contains(list, need) {
				list = append(list, need)
			}
		}
	}
	return list
}

// needs refuses a node on which a unit could not start. What the first node lacks too is reported only for that node.
func (p *preflight) needs(n int) {
	for _, need := range p.Facts[n].Lacks {
		if n == 0 && need.MayBeAbsent() || n > 0 && slices.Contains(p.Facts[0].Lacks, need) {
			continue
		}
		what, remedy := string(need.Kind)+" "+need.Name, `install it there, or list it under "same" in haext.cf so that it is copied`
		switch need.Kind {
		case services.NeedsProgram:
			what += " or its interpreter"
		case services.NeedsArgument:
			what = "file " + need.Name
		case services.NeedsUser, services.NeedsGroup:
			if slices.ContainsFunc(p.Facts[0].Data.Owners, func(o Owner) bool { return o.Kind == string(need.Kind) && o.Name == need.Name }) && n > 0 {
				continue // ownerConflicts names it with its ID.
			}
			remedy = "create it there with " + string(need.Kind) + "add"
		case services.NeedsDirectory:
			remedy = "create it there"
		case services.NeedsFile:
		}
		p.refuse(n, fmt.Sprintf("%s cannot start, because the %s is missing", strings.TrimSuffix(need.Unit, ".service"), what), remedy)
	}
}

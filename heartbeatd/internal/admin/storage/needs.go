package storage

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
)

// Need is something without which a unit does not start.
type Need struct {
	Unit string
	Kind NeedKind
	Name string
}

// NeedKind says how a node is asked for a Need. Messages use the word too.
type NeedKind string

// These are the kinds of needs.
const (
	NeedsProgram   NeedKind = "program" // This includes the interpreter of a script.
	NeedsFile      NeedKind = "file"
	NeedsDirectory NeedKind = "directory"
	NeedsUser      NeedKind = "user"
	NeedsGroup     NeedKind = "group"
	// NeedsArgument is a path on the command line, such as a script. It counts only if it is a file on the first node.
	NeedsArgument NeedKind = "argument"
)

// Within reports whether a path is, or lies below, one of the directories. They may be patterns.
func Within(name string, dirs ...string) bool {
	for ; name != "/" && name != "."; name = path.Dir(name) {
		if slices.ContainsFunc(dirs, func(dir string) bool {
			match, _ := path.Match(dir, name)
			return match || path.Clean(dir) == name
		}) {
			return true
		}
	}
	return false
}

// Needs returns what the units of the first node need from every node. It leaves out what the cluster provides.
func (j *Job) Needs(first []ServiceFacts) (list []Need) {
	provided := slices.Concat(j.Provided, j.MountPoints(), []string{config.HADir, "/run", "/var/run", "/tmp", "/dev", "/proc", "/sys"})
	for _, service := range first {
		for _, need := range service.Needs {
			if !Within(need.Name, provided...) && !slices.Contains(list, need) {
				list = append(list, need)
			}
		}
	}
	return list
}

// needs refuses a node on which a unit could not start. What the first node lacks too is reported only for that node.
func (p *preflight) needs(n int) {
	for _, need := range p.Facts[n].Lacks {
		if n == 0 && need.Kind == NeedsArgument || n > 0 && slices.Contains(p.Facts[0].Lacks, need) {
			continue
		}
		what, remedy := string(need.Kind)+" "+need.Name, `install it there, or list it under "same" in haext.cf so that it is copied`
		switch need.Kind {
		case NeedsProgram:
			what += " or its interpreter"
		case NeedsArgument:
			what = "file " + need.Name
		case NeedsUser, NeedsGroup:
			if slices.ContainsFunc(p.Facts[0].Data.Owners, func(o Owner) bool { return o.Kind == string(need.Kind) && o.Name == need.Name }) && n > 0 {
				continue // ownerConflicts names it with its ID.
			}
			remedy = "create it there with " + string(need.Kind) + "add"
		case NeedsDirectory:
			remedy = "create it there"
		case NeedsFile:
		}
		p.refuse(n, fmt.Sprintf("%s cannot start, because the %s is missing", strings.TrimSuffix(need.Unit, ".service"), what), remedy)
	}
}

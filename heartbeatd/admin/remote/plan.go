package remote

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
	"example.org/classicha.git/internal/proc"
)

// Services is this node's side of the files that must be equal besides those of a Set: the paths that haext.cf lists
// under same, and what the start of a resource reads.
type Services struct {
	node    string
	scanner *samefiles.Scanner
	tree    *samefiles.Tree
}

// ScanServices examines this node. c was read from dir.
func ScanServices(c *config.Config, dir string) *Services {
	s := &Services{node: "this node", scanner: &samefiles.Scanner{Verbatim: true}}
	if c.HA != nil && c.HA.Node != "" {
		s.node = c.HA.Node
	}
	s.tree = s.scanner.Scan(samefiles.SpecOf(c, dir))
	return s
}

// Changed reports whether the files are no longer what ScanServices has found.
func (s *Services) Changed() bool { return !s.scanner.Scan(s.tree.Spec).Equal(s.tree) }

// Manifest describes the files.
func (s *Services) Manifest() *manifest.Manifest { return s.tree.Manifest() }

// Shared returns set without the DRBD files that haext.cf lists under per_node.
func (s *Services) Shared(set Set) Set {
	perNode := manifest.NewPatterns(s.tree.Spec.PerNode)
	return slices.DeleteFunc(slices.Clone(set), func(f File) bool { return !slices.Contains(names, f.Name) && perNode.Cover(f.Path) })
}

// inSet returns the patterns of the DRBD files that a Set has.
func (s *Services) inSet() []string {
	etc := path.Dir(s.tree.Spec.Dir)
	var patterns []string
	for _, name := range samefiles.DRBDMainFiles() {
		patterns = append(patterns, path.Join(etc, name))
	}
	for _, name := range drbdFiles {
		patterns = append(patterns, path.Join(etc, "drbd.d", name))
	}
	return patterns
}

// Plan is what must change on a peer so that it has the same Services as this node.
type Plan struct {
	Changes []Item // what CopyAll changes; a directory stands for everything that is created or removed below it
	Skipped []Item // what differs or cannot be compared, and stays as it is
	Notes   []Item // what is deliberately not compared
	Equal   int    // the number of files and links that are equal

	services *Services
	theirs   *listing
	all      []manifest.Difference       // of Changes, with everything below a directory
	contents map[string]manifest.Content // If it is set, these are written in place of this node's files.
}

// Item is a statement about one path.
type Item struct {
	Path    string // printable
	Text    string // the predicate of a sentence that begins with Path
	Remedy  string // of a skipped path
	Removal bool
}

// Plan compares the Services with those of host.
func (s *Shell) Plan(ctx context.Context, host string, services *Services) (*Plan, error) {
	tree := services.tree
	if tree.Failure != "" {
		return nil, errors.New("the files of the services cannot be compared: " + tree.Failure + " on " + services.node)
	}
	ours := tree.Manifest()
	ours.Excluded = append(ours.Excluded, services.inSet()...)
	theirs, err := s.list(ctx, host, tree, ours)
	if err != nil {
		return nil, err
	}
	p := &Plan{services: services, theirs: theirs}
	p.addUnknown(services.node, ours.Unknowns(theirs.manifest))
	p.addUnknown(host, theirs.manifest.Unknowns(ours))
	kept := p.compareTargets(host, ours)
	for _, d := range manifest.Compare(ours, theirs.manifest) {
		if !kept.Contain(d.Path) && p.mayChange(ctx, host, d) {
			p.all = append(p.all, d)
		} else {
			kept = append(kept, d.Path)
		}
	}
	for _, d := range manifest.Topmost(p.all) {
		p.Changes = append(p.Changes, Item{Path: manifest.Printable(d.Path), Text: p.describe(host, d), Removal: d.Ours == nil})
	}
	for _, e := range ours.Entries {
		if other := theirs.manifest.Find(e.Path); other != nil && (e.Kind == manifest.File || e.Kind == manifest.Link) && *other == asListed(e) &&
			!e.Target.Differs(theirs.targets[e.Path]) {
			p.Equal++
		}
	}
	p.noteUnused(ours)
	if ha := Here(tree.Spec.Dir).Find(config.HACfName); ha != nil {
		p.Notes = append(p.Notes, unevenUcast(ha.Data, theirs.ucast, services.node, host)...)
	}
	return p, nil
}

// asListed returns e without what the entries of a listing do not have.
func asListed(e manifest.Entry) manifest.Entry {
	e.Stock, e.Target = false, manifest.Target{}
	return e
}

// compareTargets reports the links that lead to something else on the peer. It returns those that would dangle there: a
// copy could replace a link that works.
func (p *Plan) compareTargets(host string, ours *manifest.Manifest) (dangling samefiles.Mounts) {
	inSet := manifest.NewPatterns(p.services.inSet())
	for _, e := range ours.Entries {
		if e.Target.Kind == 0 || inSet.Cover(e.Path) {
			continue
		}
		theirs := p.theirs.targets[e.Path]
		item := Item{Path: manifest.Printable(e.Path), Text: "is a link to " + manifest.Printable(path.Clean(p.services.tree.Files[e.Path].LeadsTo))}
		switch {
		case e.Target.Differs(theirs):
			item.Text += ", which " + e.Target.Aspect(theirs, p.services.node, host)
			item.Remedy = "list the target or its directory under same or per_node in haext.cf, or install its package"
			if link := p.theirs.manifest.Find(e.Path); theirs.Kind == manifest.Missing && (link == nil || link.Sum != e.Sum) {
				item.Text += ", so the link is not copied"
				dangling = append(dangling, e.Path)
			}
			p.Skipped = append(p.Skipped, item)
		case theirs.Kind == manifest.Dir:
			item.Text += ", a directory whose contents are not compared"
			p.Notes = append(p.Notes, item)
		}
	}
	return dangling
}

func (p *Plan) addUnknown(node string, list []manifest.Entry) {
	for _, e := range list {
		p.Skipped = append(p.Skipped, Item{Path: manifest.Printable(e.Path), Text: "cannot be compared on " + node + ": " + e.Sum,
			Remedy: "fix the cause, or list the path under per_node in haext.cf"})
	}
}

// noteUnused points out the paths under same that have no effect.
func (p *Plan) noteUnused(ours *manifest.Manifest) {
	for _, name := range p.services.tree.Spec.Same {
		a, b := ours.Find(name), p.theirs.manifest.Find(name)
		switch {
		case manifest.HasWildcard(name) || manifest.NewPatterns(ours.Excluded).Cover(name):
		case a == nil && b == nil:
			p.Notes = append(p.Notes, Item{Path: manifest.Printable(name), Text: "is listed under same, but exists on neither node"})
		case a != nil && a.Kind == manifest.Ignored || b != nil && b.Kind == manifest.Ignored:
			p.Notes = append(p.Notes, Item{Path: manifest.Printable(name), Text: "is not compared, because it is on a file system that moves with a group"})
		}
	}
}

// mayChange decides whether a difference is removed by changing the peer. If not, it adds the reason to the plan.
func (p *Plan) mayChange(ctx context.Context, host string, d manifest.Difference) bool {
	tree, us := p.services.tree, p.services.node
	skip := func(text, remedy string) bool {
		p.Skipped = append(p.Skipped, Item{Path: manifest.Printable(d.Path), Text: text, Remedy: remedy})
		return false
	}
	differs := "differs (" + d.Aspect(us, host) + ")"
	installed := rootsOf(tree, samefiles.Installed).Cover(d.Path)
	switch {
	case d.Ours == nil && (installed || rootsOf(tree, samefiles.DRBD).Cover(d.Path) || d.Theirs.Kind == manifest.Dir && slices.Contains(tree.Spec.Same, d.Path)):
		// A service that is not installed on this node must not lose its files on the peer.
		return skip("exists only on "+host+" and is not removed", "install or copy it on "+us+", remove it on "+host+", or list it under per_node in haext.cf")
	case d.Ours == nil:
	case d.Ours.Stock && p.theirs.program != ownProgram():
		p.Notes = append(p.Notes, Item{Path: manifest.Printable(d.Path), Text: "is not copied, because it is part of heartbeatd and " + host + " runs another version or Heartbeat"})
		return false
	case tree.Spec.Ships(d.Path) && d.Theirs != nil && p.theirs.program == "" && needsOurFunctions(d.Path):
		return skip(differs+" and is not copied, because it needs heartbeatd, which "+host+" does not have", "make the same change to the script on "+host)
	case installed && (d.Theirs == nil || !samefiles.Below(d.Path, tree.Spec.System(samefiles.InitDir))):
		if name := packageOf(ctx, d.Path); name != "" {
			return skip(differs+" and is not copied, because it belongs to the package "+name, "install the same version of that package on all nodes")
		}
	}
	return true
}

func ownProgram() string {
	data, _ := os.ReadFile("/proc/self/exe")
	return sha256Hex(data)
}

func needsOurFunctions(script string) bool {
	text, _ := samefiles.ReadFile(script)
	return bytes.Contains(text, []byte("/hafuncs"))
}

// packageOf returns the name of the package that owns a file, or "".
func packageOf(ctx context.Context, file string) string {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	// A package may still list a file of /usr/lib under /lib.
	for _, name := range slices.Compact([]string{file, strings.TrimPrefix(file, "/usr")}) {
		for _, command := range [][]string{{"dpkg-query", "-S", findLiteral.Replace(name)}, {"rpm", "-qf", "--qf", "%{NAME}:", name}} {
			if out, err := proc.Output(ctx, 0, command[0], command[1:]...); err == nil {
				owner, _, _ := strings.Cut(out, ":")
				return owner
			}
		}
	}
	return ""
}

var kindNames = map[manifest.Kind]string{manifest.File: "a file", manifest.Dir: "a directory", manifest.Link: "a symbolic link"}

// describe says what differs. It never shows contents, which may be secret.
func (p *Plan) describe(host string, d manifest.Difference) string {
	a, b, us := d.Ours, d.Theirs, p.services.node
	switch {
	case b == nil:
		return "is missing on " + host + p.below(d)
	case a == nil:
		return "exists only on " + host + p.below(d)
	case a.Kind != b.Kind:
		return fmt.Sprintf("is %s on %s and %s on %s%s", kindNames[a.Kind], us, kindNames[b.Kind], host, p.below(d))
	}
	var parts []string
	switch {
	case a.Sum == b.Sum:
	case a.Kind == manifest.Link:
		parts = append(parts, "has another link target")
	case p.theirs.details[d.Path].changed.After(p.services.tree.Files[d.Path].Changed):
		parts = append(parts, "has different contents (the file on "+host+" is newer)")
	default:
		parts = append(parts, "has different contents")
	}
	if a.Mode != b.Mode {
		parts = append(parts, fmt.Sprintf("has mode %04o on %s and %04o on %s", a.Mode, us, b.Mode, host))
	}
	if a.User != b.User || a.Group != b.Group {
		parts = append(parts, fmt.Sprintf("belongs to %s:%s on %s and to %s:%s on %s", a.User, a.Group, us, b.User, b.Group, host))
	}
	return strings.Join(parts, ", ")
}

// below counts what a directory contains that is created or removed as a whole.
func (p *Plan) below(d manifest.Difference) string {
	n := 0
	for _, other := range p.all {
		if other.Path != d.Path && samefiles.Below(other.Path, d.Path) {
			n++
		}
	}
	switch n {
	case 0:
		return ""
	case 1:
		return " (the directory has 1 entry)"
	}
	return fmt.Sprintf(" (the directory has %d entries)", n)
}

// includesMore reports whether drbd.conf includes files that a Set does not have.
func (p *Plan) includesMore() bool {
	if p == nil {
		return false
	}
	inSet := manifest.NewPatterns(p.services.inSet())
	return slices.ContainsFunc(p.services.tree.Roots, func(r samefiles.Root) bool { return r.Origin == samefiles.DRBD && !inSet.Cover(r.Pattern) })
}

func (p *Plan) changesDRBD() bool {
	included := rootsOf(p.services.tree, samefiles.DRBD)
	return slices.ContainsFunc(p.all, func(d manifest.Difference) bool { return included.Cover(d.Path) })
}

// Files returns the files and links that the plan changes, and those of them that were changed later on the peer.
func (p *Plan) Files() (all, newer []string) {
	for _, d := range p.all {
		if d.Ours != nil && d.Ours.Kind == manifest.Dir || d.Theirs != nil && d.Theirs.Kind == manifest.Dir {
			continue
		}
		all = append(all, d.Path)
		if p.theirs.lastChange(d.Path).After(samefiles.LastChange(d.Path)) {
			newer = append(newer, d.Path)
		}
	}
	return all, newer
}

// Differences returns what the plan changes, with everything below a directory.
func (p *Plan) Differences() []manifest.Difference { return p.all }

// lastChange is samefiles.LastChange for the peer. It returns the zero time if the listing does not tell.
func (l *listing) lastChange(name string) time.Time {
	for ; len(name) > 1; name = path.Dir(name) {
		if version := l.details[name].version; version != "" {
			seconds, _ := time.ParseDuration(version[strings.LastIndexByte(version, ' ')+1:] + "s")
			return time.Unix(0, 0).Add(seconds)
		}
	}
	return time.Time{}
}

// Omit removes the changes of some paths from the plan. omitted gets a path in its printable form.
func (p *Plan) Omit(omitted func(name string) bool) {
	p.all = slices.DeleteFunc(p.all, func(d manifest.Difference) bool { return omitted(manifest.Printable(d.Path)) })
	p.Changes = slices.DeleteFunc(p.Changes, func(i Item) bool { return omitted(i.Path) })
}

// Has reports whether the plan changes a path, which is given in its printable form.
func (p *Plan) Has(name string) bool {
	return slices.ContainsFunc(p.all, func(d manifest.Difference) bool { return manifest.Printable(d.Path) == name })
}

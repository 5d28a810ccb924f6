package files

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/internal/filetext"
)

// This file has the edits of DRBD's files. Each takes the file and the position from the parser, so it reaches a
// resource in any included file, and never a file that DRBD does not read.

// SetOption gives an option a value in one resource, or in "common". name is today's spelling, and value has no quotes.
// It replaces the option wherever the resource has it, in any older spelling and in its volumes. To read an option, use
// drbd.Last(conf.Merged(r, section), name).
func (e *Editor) SetOption(resource string, section drbd.Section, name, value string) {
	e.editResource(resource, func(d *mirrorDraft, r *drbd.Resource) {
		text, own := name+" "+drbd.Quote(value)+";", fact{r.Name, "", section.String() + " " + name}
		if def := drbd.Lookup(section, name); def != nil && def.Type == drbd.String {
			text = name + " " + quoted(value) + ";"
		}
		placed := false
		for key, o := range options(r) {
			if key.name != own.name {
				continue
			}
			st := d.at(o.Pos)
			switch {
			case st.Words[0] != name:
				d.replace(o.Pos.File, st, "")
				delete(d.want, key)
				continue
			case o.Value != value:
				d.replace(o.Pos.File, st, text)
			}
			d.want[key], placed = value, placed || key == own
		}
		if !placed {
			d.insert(r.Pos.File, d.section(r), text, section.String())
		}
		d.want[own] = value
	})
}

// RemoveOption removes an option from one resource, or from "common".
func (e *Editor) RemoveOption(resource string, section drbd.Section, name string) {
	e.editResource(resource, func(d *mirrorDraft, r *drbd.Resource) {
		for key, o := range options(r) {
			if key.name == section.String()+" "+name {
				d.replace(o.Pos.File, d.at(o.Pos), "")
				delete(d.want, key)
			}
		}
	})
}

// AddResource appends the text of a resource to DRBD's main file, which it creates if there is none.
func (e *Editor) AddResource(text string) {
	e.editDRBD(func(d *mirrorDraft) {
		main := e.set.DRBDMain()
		added, err := Set{main: text}.DRBD(d.env, d.env.DRBD.Hostname)
		if err != nil {
			e.fail(main, "%v", err)
			return
		}
		maps.Copy(d.want, facts(added))
		file := Path(e.env.Dir, main)
		if e.set[main] != "" {
			text = "\n" + text
		}
		if top := d.outlines[file]; len(top) > 0 && top[len(top)-1].End == endOfFile {
			text = "}\n" + text
		}
		d.source(file).replace(endOfFile, endOfFile, strings.TrimRight(text, "\n")+"\n")
	})
}

// RemoveResource removes a resource, and each resync-after that waits for it.
func (e *Editor) RemoveResource(resource string) {
	e.editResource(resource, func(d *mirrorDraft, r *drbd.Resource) {
		d.replace(r.Pos.File, d.section(r), "")
		maps.DeleteFunc(d.want, func(key fact, _ string) bool { return key.resource == resource })
		for _, other := range withCommon(d.conf) {
			for key, o := range options(other) {
				if other != r && key.name == "disk resync-after" && strings.HasPrefix(o.Value+"/", resource+"/") {
					d.replace(o.Pos.File, d.at(o.Pos), "")
					delete(d.want, key)
				}
			}
		}
	})
}

// AddHost gives a resource a section for a new node, with the devices and disks that the section of the node like has.
func (e *Editor) AddHost(resource, like, node string, address drbd.Address) {
	e.editHost(resource, like, func(d *mirrorDraft, r *drbd.Resource, h *drbd.Host, section *filetext.Statement) {
		name := node
		if strings.Trim(node, "0123456789") == "" || drbd.Quote(node) != node {
			name = quoted(node)
		}
		volumes := volumeStatements(d.source(r.Pos.File), section)
		d.insert(r.Pos.File, d.section(r), fmt.Sprintf("on %s { %saddress %s; }", name, volumes, written(address)))
		added := &drbd.Host{Names: []string{node}, Address: &address}
		for _, v := range h.Volumes {
			bare := *v
			bare.DiskOptions = nil
			added.Volumes = append(added.Volumes, &bare)
		}
		addHostFacts(d.want, r, added)
	})
}

func volumeStatements(s *source, section *filetext.Statement) (text string) {
	for _, st := range section.Body {
		if st.Section && st.Words[0] == "volume" {
			text += "volume " + st.Words[1] + " { " + volumeStatements(s, st) + "} "
		} else if !st.Section && slices.Contains([]string{"device", "disk", "meta-disk", "flexible-meta-disk", "meta-index"}, st.Words[0]) {
			text += s.written(st) + " "
		}
	}
	return text
}

// SetAddress changes the address of a node in a resource.
func (e *Editor) SetAddress(resource, node string, address drbd.Address) {
	e.editHost(resource, node, func(d *mirrorDraft, r *drbd.Resource, h *drbd.Host, section *filetext.Statement) {
		if h.Address.String() == address.String() {
			return
		}
		st, text := d.at(h.Address.Pos), "address "+written(address)+";"
		if st.Words[0] == "host" { // It is in a connection of DRBD 9.
			text = "host " + drbd.Quote(st.Words[1]) + " " + text
		}
		d.replace(r.Pos.File, st, text)
		for _, port := range section.Body {
			if port.Words[0] == "port" { // DRBD 0.7 had it.
				d.replace(r.Pos.File, port, "")
			}
		}
		d.want[fact{r.Name, hostPlace(h), "address"}] = address.String()
	})
}

// SetDisk changes the disk of a volume on one node.
func (e *Editor) SetDisk(resource, node string, volume int, disk string) {
	e.editHost(resource, node, func(d *mirrorDraft, r *drbd.Resource, h *drbd.Host, section *filetext.Statement) {
		v := h.Volume(volume)
		if v == nil {
			e.fail(Name(e.env.Dir, r.Pos.File), "the resource %s has no volume %d on %s", resource, volume, node)
			return
		}
		if v.Disk == disk {
			return
		}
		d.want[fact{r.Name, volumePlace(hostPlace(h), v), "disk"}] = disk
		var path []string
		if !v.Implicit {
			path = []string{"volume " + strconv.Itoa(volume)}
		}
		text, placed := "disk "+drbd.Quote(disk)+";", false
		if inner, missing := descend(section, path); len(missing) == 0 {
			for _, st := range inner.Body {
				if !st.Section && st.Words[0] == "disk" {
					d.replace(r.Pos.File, st, text)
					placed = true
				}
			}
		}
		if !placed {
			d.insert(r.Pos.File, section, text, path...)
		}
	})
}

func quoted(value string) string {
	return `"` + strings.NewReplacer(`"`, `\"`, `\`, `\\`).Replace(value) + `"`
}

func written(a drbd.Address) string { return strings.TrimPrefix(a.String(), "ipv4 ") }

// editHost finds the section of a node, whatever the case of its name.
func (e *Editor) editHost(resource, node string, change func(*mirrorDraft, *drbd.Resource, *drbd.Host, *filetext.Statement)) {
	e.editResource(resource, func(d *mirrorDraft, r *drbd.Resource) {
		sections := slices.DeleteFunc(slices.Clone(d.section(r).Body), func(st *filetext.Statement) bool {
			return !slices.Contains([]string{"on", "floating", "stacked-on-top-of", "_this_host", "_remote_host"}, st.Words[0])
		})
		for i, h := range r.Hosts {
			if h.Address != nil && slices.ContainsFunc(h.Names, func(name string) bool { return strings.EqualFold(name, node) }) {
				change(d, r, h, sections[i])
				return
			}
		}
		e.fail(Name(e.env.Dir, r.Pos.File), "the resource %s has no section for %s", resource, node)
	})
}

func (e *Editor) editResource(resource string, change func(*mirrorDraft, *drbd.Resource)) {
	e.editDRBD(func(d *mirrorDraft) {
		for _, r := range withCommon(d.conf) {
			if r.Name == resource {
				change(d, r)
				return
			}
		}
		e.fail(e.set.DRBDMain(), "neither this file nor one that it includes defines the resource %s", resource)
	})
}

// editDRBD lets change work on DRBD's files, and keeps the result if the parser reads the wanted facts from it.
func (e *Editor) editDRBD(change func(*mirrorDraft)) {
	if e.err != nil {
		return
	}
	d := &mirrorDraft{set: e.set, env: e.env, sources: map[string]*source{}}
	d.env.DRBD.Terminal = false // The result must not depend on how the verb was started.
	d.drbdFiles, e.err = e.set.readDRBD(d.env, d.env.DRBD.Hostname)
	if e.err != nil {
		return
	}
	d.want = facts(d.conf)
	change(d)
	next, edited := maps.Clone(e.set), ""
	for _, file := range slices.Sorted(maps.Keys(d.sources)) {
		s, name := d.sources[file], Name(e.env.Dir, file)
		if len(s.splices) == 0 {
			continue
		}
		if e.set[name] == "" && name != e.set.DRBDMain() {
			e.fail(name, "this file was not read from the nodes; make the change by hand, and run \"hb apply\"")
			return
		}
		next[name], edited = s.result(), name
		if name != "drbd.conf" && name == e.set.DRBDMain() || slices.Contains(e.set.Includes(e.env), file) {
			next[name] = cmp.Or(next[name], "\n") // An empty file is deleted, but DRBD needs this one.
		}
	}
	if e.err != nil || edited == "" {
		return
	}
	conf, err := next.DRBD(d.env, d.env.DRBD.Hostname)
	if err != nil {
		e.fail(edited, "DRBD would refuse the result: %v", err)
	} else if key := difference(facts(conf), d.want); key != "" {
		e.fail(edited, "%s would not be read as intended; %s", key, byHand)
	} else {
		e.set = next
	}
}

// mirrorDraft is an edit of DRBD's files. Its maps have the files by their paths, as the parser's positions do.
type mirrorDraft struct {
	set Set
	env Env
	drbdFiles
	sources map[string]*source
	want    map[fact]string
}

func (d *mirrorDraft) source(file string) *source {
	if d.sources[file] == nil {
		text, held := d.set[Name(d.env.Dir, file)]
		if !held && d.outlines[file] != nil { // Its positions must be valid until editDRBD refuses the edit.
			data, _ := d.env.DRBD.ReadFile("/", file)
			text = string(data)
		}
		d.sources[file] = &source{File: filetext.Read([]byte(text), filetext.Quoted)}
	}
	return d.sources[file]
}

func (d *mirrorDraft) replace(file string, st *filetext.Statement, text string) {
	d.source(file).replace(st.Begin, st.End, text)
}

// at returns the innermost statement that contains a position.
func (d *mirrorDraft) at(pos drbd.Pos) (found *filetext.Statement) {
	for list := d.outlines[pos.File]; ; list = found.Body {
		after, _ := slices.BinarySearchFunc(list, pos, func(st *filetext.Statement, pos drbd.Pos) int {
			return cmp.Or(cmp.Compare(st.Begin.Line, pos.Line), cmp.Compare(st.Col, pos.Col), -1)
		})
		if after == 0 {
			return found
		}
		found = list[after-1]
	}
}

// section returns the statement that defines a resource.
func (d *mirrorDraft) section(r *drbd.Resource) *filetext.Statement {
	head := []string{"resource", r.Name}
	if r == d.conf.Common {
		head = []string{"common"}
	}
	top := d.outlines[r.Pos.File]
	return top[slices.IndexFunc(top, func(st *filetext.Statement) bool { return slices.Equal(st.Words, head) })]
}

// descend follows a path of sections as far as they exist.
func descend(section *filetext.Statement, path []string) (inner *filetext.Statement, missing []string) {
	for _, st := range section.Body {
		if len(path) > 0 && st.Section && strings.Join(st.Words, " ") == path[0] {
			return descend(st, path[1:])
		}
	}
	return section, path
}

// insert adds a statement at the end of the section at a path. It creates missing sections.
func (d *mirrorDraft) insert(file string, section *filetext.Statement, text string, path ...string) {
	section, missing := descend(section, path)
	for _, head := range slices.Backward(missing) {
		text = head + " { " + text + " }"
	}
	s := d.source(file)
	if section.End == endOfFile {
		s.replace(endOfFile, endOfFile, "    "+text+"\n")
		return
	}
	brace := filetext.Place{Line: section.End.Line, Offset: section.End.Offset - 1}
	if indent := s.line(brace)[:brace.Offset]; strings.TrimSpace(indent) == "" {
		s.replace(brace, brace, "    "+text+"\n"+indent)
		return
	}
	s.replace(brace, brace, text+" ")
}

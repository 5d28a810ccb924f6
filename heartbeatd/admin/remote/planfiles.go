package remote

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file gives the peer our files and links. Starting a process takes longer than writing a small file, so each
// command handles many.

// maxArguments keeps a command line below the kernel's limit, even with the longest paths.
const maxArguments = 200

// batch has at most maxArguments entries of one directory.
type batch []manifest.Difference

func (p *Plan) batches(match func(manifest.Difference) bool) (list []batch) {
	byDir := map[string]batch{}
	for _, d := range p.all {
		if match(d) {
			byDir[path.Dir(d.Path)] = append(byDir[path.Dir(d.Path)], d)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		list = slices.AppendSeq(list, slices.Chunk(byDir[dir], maxArguments))
	}
	return list
}

func (b batch) dir() string { return path.Dir(b[0].Path) }

// name stands for the batch in a message.
func (b batch) name() string {
	if len(b) == 1 {
		return b[0].Path
	}
	return "a file in " + b.dir()
}

func ownPath(d manifest.Difference) string { return shellescape.Quote(d.Path) }

// words returns a space and a word for each entry.
func (b batch) words(word func(manifest.Difference) string) (text string) {
	for _, d := range b {
		text += " " + word(d)
	}
	return text
}

// steps puts the way back before the command, because that may fail halfway. undo must leave alone what it has not changed.
// The command takes away the file that source names for each entry.
func (b batch) steps(command string, source, undo func(manifest.Difference) string) (list []step) {
	for _, d := range b {
		list = append(list, step{undo: undo(d)})
	}
	return append(list, step{`"$(remaining ` + shellescape.Quote(b.dir()) + b.words(source) + `)"`, command + b.words(source), ":"})
}

// commands returns as many lines as are needed to pass all arguments to a command.
func commands(command string, arguments []string) (lines []string) {
	for chunk := range slices.Chunk(arguments, maxArguments) {
		lines = append(lines, command+" "+strings.Join(chunk, " "))
	}
	return lines
}

func (p *Plan) addFiles(s *planScript, changed map[string]manifest.Difference) error {
	var stages, write, place, placed []string
	attributes := map[string][]string{} // the staged files, by the command that they need
	names := map[string]string{}        // the first path for each of these commands
	var order []string
	for number, b := range p.batches(func(d manifest.Difference) bool { return d.Ours != nil && d.Ours.Kind != manifest.Dir }) {
		stage, ready := fmt.Sprintf(`"$stage"/.%d`, number), fmt.Sprintf(`"$ready%d"`, number)
		in := func(dir string) func(manifest.Difference) string {
			return func(d manifest.Difference) string { return dir + "/" + shellescape.Quote(path.Base(d.Path)) }
		}
		lines, err := p.writeLines(b, in(stage))
		if err != nil {
			return err
		}
		stages, write, placed = append(stages, stage), append(write, lines...), append(placed, ready)
		for _, d := range b {
			for _, command := range p.attributeCommands(s, d.Ours) {
				if attributes[command] == nil {
					order, names[command] = append(order, command), d.Path
				}
				attributes[command] = append(attributes[command], in(stage)(d))
			}
		}
		place = append(place, fmt.Sprintf("place %d %s %s; ready%[1]d=$ready", number, shellescape.Quote(nearestKept(b.dir(), changed)), shown(b.name())))
		s.steps = append(s.steps, b.steps("mv -f -t "+shellescape.Quote(b.dir()), in(ready), func(d manifest.Difference) string {
			if d.Theirs != nil && d.Theirs.Kind != manifest.Dir {
				return "exists " + in(ready)(d) + " || restore " + ownPath(d)
			}
			return "exists " + in(ready)(d) + " || rm -f " + ownPath(d)
		})...)
	}
	s.prepare = slices.Concat(s.prepare, commands(`attempt "$dir" written mkdir`, stages), write)
	for _, program := range []string{"chown", "no_acl", "setfacl", "chmod"} { // Each of them can change what the later ones set.
		for _, command := range order {
			if strings.HasPrefix(command, program) {
				s.prepare = append(s.prepare, commands("attempt "+shown(names[command])+" written "+command, attributes[command])...)
			}
		}
	}
	s.prepare = slices.Concat(s.prepare, place, commands("attempt 'the new files' written sync -f", placed))
	s.clean = append(s.clean, commands("rm -rf 2>/dev/null", placed)...)
	return nil
}

// nearestKept returns the directory itself or a parent, which stays what it is on the peer.
func nearestKept(dir string, changed map[string]manifest.Difference) string {
	for d, planned := changed[dir]; planned && (d.Theirs == nil || d.Theirs.Kind != manifest.Dir); d, planned = changed[dir] {
		dir = path.Dir(dir)
	}
	return dir
}

func (p *Plan) attributeCommands(s *planScript, e *manifest.Entry) []string {
	list := []string{"chown -h " + shellescape.Quote(e.User+":"+e.Group)}
	if e.Kind == manifest.Link {
		return list
	}
	if acl := p.aclArgument(s, e.Path); acl != "''" {
		list = append(list, "setfacl --set "+acl)
	}
	return append(list, "no_acl", fmt.Sprintf("chmod %04o", e.Mode))
}

// writeLines returns the commands that create the entries of a batch under other names, and check their contents.
func (p *Plan) writeLines(b batch, name func(manifest.Difference) string) (lines []string, _ error) {
	var files batch
	sum := sha256.New()
	for _, d := range b {
		data, err := p.contentOf(d.Ours)
		if err != nil {
			return nil, err
		}
		if d.Ours.Kind == manifest.Link {
			lines = append(lines, "attempt "+shown(d.Path)+" written ln -s -- "+shellescape.Quote(string(data))+" "+name(d))
			continue
		}
		sum.Write(data)
		files, lines = append(files, d), append(lines, "{\n"+Print(data)+"\n} >"+name(d))
	}
	if len(files) == 0 {
		return lines, nil
	}
	return append(lines, fmt.Sprintf(`[ "$(cat%s | sha256sum)" = '%x  -' ] || refuse %s" cannot be written to $dir on that node; is the file system full?"`,
		files.words(name), sum.Sum(nil), shown(files.name()))), nil
}

// contentOf returns the data of a file, or the target of a link.
func (p *Plan) contentOf(e *manifest.Entry) ([]byte, error) {
	var err error
	saved, isSaved := p.contents[e.Path]
	data := saved.Data
	if !isSaved && e.Kind == manifest.Link {
		var target string
		target, err = os.Readlink(e.Path)
		data = []byte(target)
	} else if !isSaved {
		data, err = samefiles.ReadFile(e.Path)
	}
	if err != nil || sha256Hex(data) != e.Sum {
		return nil, errors.New(manifest.Printable(e.Path) + " was changed on this node after the comparison")
	}
	return data, nil
}

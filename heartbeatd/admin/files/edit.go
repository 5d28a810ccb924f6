package files

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/filetext"
)

// Editor changes a copy of a set as a person would: what an edit does not concern stays as it is, including comments.
// Each edit parses its result, and fails unless that differs exactly as intended. After a failure, further edits do
// nothing, and Done returns the error.
//
// Whether the files are valid as a whole is for Config and DRBD to say, because that may take several edits.
type Editor struct {
	set, original Set
	env           Env
	err           error
}

// Edit returns an editor. The set itself is never changed.
func (s Set) Edit(env Env) *Editor {
	e := &Editor{set: Set{}, original: s, env: env}
	maps.Copy(e.set, s)
	return e
}

// Done returns the files with the edits so far, or the first failure. The editor can be used further.
func (e *Editor) Done() (Set, error) {
	if e.err != nil {
		return nil, e.err
	}
	return e.set.withoutOrphans(e.original), nil
}

func (e *Editor) fail(name, format string, args ...any) {
	if e.err == nil {
		e.err = fmt.Errorf("cannot edit %s: %s", Path(e.env.Dir, name), fmt.Sprintf(format, args...))
	}
}

// byHand ends the message of an edit that has not passed its own check.
const byHand = `correct what "hb check" reports about this file, or make the change by hand and run "hb apply"`

// Find returns the words of the statements of ha.cf, haext.cf or authkeys that begin with prefix. A keyword is spelled
// as in the parser's table, whichever synonym or forgiven mistake the text has. Quotes stay in their word.
func Find(name, text string, prefix ...string) [][]string {
	list, _ := config.Statements(name, []byte(text), nil, config.Env{})
	return withPrefix(list, prefix)
}

func withPrefix(list []*filetext.Statement, prefix []string) (found [][]string) {
	for _, st := range list {
		if begins(st.Words, prefix) {
			found = append(found, slices.Clone(st.Words))
		}
	}
	return found
}

// Find is the function Find for a file of the set.
func (s Set) Find(name string, prefix ...string) [][]string { return Find(name, s[name], prefix...) }

// Find is the function Find for a file with the edits so far.
func (e *Editor) Find(name string, prefix ...string) [][]string {
	list, _ := e.statements(name, e.set[name])
	return withPrefix(list, prefix)
}

func begins(words, prefix []string) bool {
	return len(words) >= len(prefix) && slices.Equal(words[:len(prefix)], prefix)
}

// draft is an edit of one of heartbeat's files.
type draft struct {
	source
	name string
	read []*filetext.Statement
	want [][]string // These are the words that each statement must have afterwards. nil means that it is gone.
}

func (e *Editor) statements(name, text string) ([]*filetext.Statement, config.Findings) {
	type result struct {
		list  []*filetext.Statement
		found config.Findings
	}
	r, _ := parsed(e.env, "Statements "+name, Set{"": text, config.HACfName: e.set[config.HACfName]}, func() (result, error) {
		var nodes []string
		if name == config.HaresourcesName {
			nodes = e.nodes()
		}
		list, found := config.Statements(name, []byte(text), nodes, e.env.Heartbeat)
		return result{list, found}, nil
	})
	return r.list, r.found
}

func (e *Editor) nodes() []string {
	ha, _ := config.ParseHA(config.HACfName, []byte(e.set[config.HACfName]), e.env.Heartbeat)
	return ha.Nodes
}

// edit lets change work on a file, and keeps the result if the parser reads the wanted statements from it.
func (e *Editor) edit(name string, change func(*draft)) {
	syntax := filetext.Words
	if name == config.AuthkeysName {
		syntax = filetext.Keys
	}
	d := &draft{name: name, source: source{File: filetext.Read([]byte(e.set[name]), syntax)}}
	if d.Unreadable {
		e.fail(name, "it %s; %s", d.Marks[0].Text, d.Marks[0].Remedy)
	}
	d.read, _ = e.statements(name, e.set[name])
	for _, st := range d.read {
		d.want = append(d.want, st.Words)
	}
	if e.err == nil {
		change(d)
	}
	if e.err != nil || len(d.splices) == 0 {
		return
	}
	text := d.result()
	got, _ := e.statements(name, text)
	want := slices.DeleteFunc(d.want, func(words []string) bool { return words == nil })
	if !slices.EqualFunc(got, want, func(st *filetext.Statement, words []string) bool { return slices.Equal(st.Words, words) }) {
		e.fail(name, "the result would not be read as intended; %s", byHand)
		return
	}
	e.set[name] = text
}

// parseLine returns the statement of a new line. It is nil for a comment or a blank line, and after a failure.
func (e *Editor) parseLine(name, line string) *filetext.Statement {
	list, found := e.statements(name, line)
	bare := strings.TrimSpace(line)
	refusal := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse })
	switch {
	case strings.ContainsAny(line, "\r\n\x00") || len(list) > 1:
		e.fail(name, "a value is too long, or contains a line break")
	case len(list) == 1:
		return list[0]
	case refusal >= 0:
		e.fail(name, "%s; %s", found[refusal].Text, found[refusal].Remedy)
	case bare != "" && bare[0] != '#':
		e.fail(name, "the value of %s is missing", strings.Fields(bare)[0])
	}
	return nil
}

func (d *draft) append(line string, st *filetext.Statement) {
	if n := len(d.Lines); d.name == config.HaresourcesName && n > 0 && strings.Contains(d.Lines[n-1].Text, `\`) {
		line = "\n" + line // The blank line ends a continuation.
	}
	d.replace(endOfFile, endOfFile, line+"\n")
	if st != nil {
		d.want = append(d.want, st.Words)
	}
}

func (d *draft) remove(i int) {
	d.replace(startOfLine(d.read[i].Begin), endOfLine(d.read[i].End), "")
	d.want[i] = nil
}

// rewrite gives a statement other words. Its comment stays in its column if there is room.
func (d *draft) rewrite(i int, text string, words []string) {
	st := d.read[i]
	if slices.Equal(st.Words, words) {
		return
	}
	line := d.line(st.End)
	if comment := strings.TrimLeft(line[st.End.Offset:], " \t"); comment != "" {
		text += strings.Repeat(" ", max(len(line)-len(comment)-st.Begin.Offset-len(text), 1)) + comment
	}
	d.replace(st.Begin, endOfLine(st.End), text)
	d.want[i] = words
}

// Add appends one line to ha.cf, haresources, haext.cf or authkeys, unless the file has the same statement. The line may
// be blank, or have a comment.
func (e *Editor) Add(name, line string) {
	st := e.parseLine(name, line)
	e.edit(name, func(d *draft) {
		if st == nil || !slices.ContainsFunc(d.want, func(words []string) bool { return slices.Equal(words, st.Words) }) {
			d.append(line, st)
		}
	})
}

// Default appends a line, unless a statement has its keyword.
func (e *Editor) Default(name, line string) {
	if st := e.parseLine(name, line); st != nil && len(e.Find(name, st.Words[0])) == 0 {
		e.Add(name, line)
	}
}

// Set gives the statements with the keyword of a line its value, or appends the line. Their own comments stay.
func (e *Editor) Set(name, line string) {
	st := e.parseLine(name, line)
	if st == nil {
		return
	}
	e.edit(name, func(d *draft) {
		text := (&source{File: filetext.Read([]byte(line), filetext.Words)}).written(st)
		for i, old := range d.read {
			if old.Words[0] == st.Words[0] {
				d.rewrite(i, text, st.Words)
			}
		}
	})
	e.Default(name, line)
}

// Rewrite calls change with the words of each statement, as Find returns them. If change returns other words, they
// replace the statement, whose comment stays. If it returns none, the statement's lines are removed.
func (e *Editor) Rewrite(name string, change func(words []string) []string) {
	e.edit(name, func(d *draft) {
		for i, st := range d.read {
			if words := change(slices.Clone(st.Words)); len(words) == 0 {
				d.remove(i)
			} else {
				d.rewrite(i, strings.Join(words, " "), words)
			}
		}
	})
}

// Remove removes the statements that begin with prefix.
func (e *Editor) Remove(name string, prefix ...string) {
	e.Rewrite(name, func(words []string) []string {
		if begins(words, prefix) {
			return nil
		}
		return words
	})
}

// RemoveGroup removes all lines of a group from haresources.
func (e *Editor) RemoveGroup(g config.Group) {
	const name = config.HaresourcesName
	h, _ := config.ParseHaresources(name, []byte(e.set[name]), e.nodes(), e.env.Heartbeat)
	at := slices.IndexFunc(h.Groups, func(other config.Group) bool { return other.Line() == g.Line() })
	if at < 0 {
		e.fail(name, "it does not have the group of line %d", g.Pos.Line)
	}
	e.edit(name, func(d *draft) {
		d.remove(slices.IndexFunc(d.read, func(st *filetext.Statement) bool { return st.Begin.Line == h.Groups[at].Pos.Line }))
	})
}

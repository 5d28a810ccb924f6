package files

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
)

// statementList has the words of each statement of a file.
type statementList [][]string

func (l statementList) has(words []string) bool {
	return slices.ContainsFunc(l, func(other []string) bool { return slices.Equal(other, words) })
}

func (l statementList) without(other statementList) statementList {
	return slices.DeleteFunc(slices.Clone(l), other.has)
}

func (e *Editor) listOf(name, text string) statementList {
	list, found := e.statements(name, text)
	if i := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse && f.Pos.Line > 0 }); i >= 0 {
		e.fail(name, "%s", found[i].Sentence())
	}
	return withPrefix(list, nil)
}

// Replay makes the edit that leads from base to next in ha.cf, haresources or haext.cf, and keeps the statements that
// neither has. It changes nothing when it is repeated.
func (e *Editor) Replay(name, base, next string) {
	was, is := e.listOf(name, base), e.listOf(name, next)
	gone, added := was.without(is), is.without(was)
	present := statementList(e.Find(name))
	for _, words := range gone.without(present) {
		for _, other := range present.without(is).without(gone) {
			switch {
			case words[0] == "stonith_host" && begins(other, words[:2]): // A verb has moved its password to a file.
				gone = append(gone, other)
				added = append(added, slices.DeleteFunc(slices.Clone(is), func(line []string) bool { return !begins(line, words[:2]) })...)
			case name == config.HaresourcesName && slices.ContainsFunc(words[1:], func(w string) bool { return slices.Contains(other[1:], w) }):
				e.fail(name, "the group of %s is no longer as in the base; edit it on a node, and run \"hb apply\"", words[1])
			}
		}
	}
	for _, words := range added {
		if d, _ := config.Lookup(words[0]); name != config.HaresourcesName && d != nil && !d.Several() {
			e.setFirst(name, strings.Join(words, " "))
		} else {
			e.Add(name, strings.Join(words, " "))
		}
	}
	e.Rewrite(name, func(words []string) []string {
		if gone.has(words) {
			return nil
		}
		return words
	})
}

// setFirst is Set, but a new statement precedes all others, because a link depends on the udpport or baud before it.
func (e *Editor) setFirst(name, line string) {
	if st := e.parseLine(name, line); st != nil && len(e.Find(name)) > 0 && len(e.Find(name, st.Words[0])) == 0 {
		e.edit(name, func(d *draft) {
			d.replace(startOfLine(d.read[0].Begin), startOfLine(d.read[0].Begin), line+"\n")
			d.want = slices.Insert(d.want, 0, st.Words)
		})
	}
	e.Set(name, line)
}

package config

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/ipaddr"
)

// join puts words of a group together that a blank has cut by mistake: each piece
// could never be a resource of its own.
func (p *haresParser) join(line []groupWord) []groupWord {
	var out []groupWord
	why := ""
	say := func() {
		if why != "" {
			last := out[len(out)-1]
			p.warn(last.pos, fmt.Sprintf("there is a space %s; the resource was read as %s", why, last.text), "remove the space: Heartbeat 3.0.6 reads the two parts as two resources")
		}
		why = ""
	}
	for _, w := range line {
		if len(out) > 0 {
			last := &out[len(out)-1]
			if cut := p.cutAt(last.text, w.text); cut != "" {
				last.text += w.text
				why = cut
				continue
			}
		}
		say()
		out = append(out, w)
	}
	say()
	return out
}

// cutAt says where the blank between two words stands if they are one; empty if
// they are two.
func (p *haresParser) cutAt(before, word string) string {
	switch {
	case strings.HasPrefix(word, "::"):
		return `before "::"`
	case strings.HasSuffix(before, "::") && !p.isResource(word):
		return `after "::"`
	case !isAddress(before):
	case len(word) > 1 && (word[0] == '/' || word[0] == ':'):
		return "before " + word
	case strings.HasSuffix(before, "/") && !strings.Contains(word, "::") && !ipaddr.LooksLikeIPv4(word):
		return `after "/"`
	}
	return ""
}

// isResource reports whether a word behind a "::" can stand alone: with arguments of
// its own, or as the name of a script.
func (p *haresParser) isResource(word string) bool {
	if ipaddr.LooksLikeIPv4(word) || catalog.IsIPv6Word(word) || strings.HasPrefix(word, "/") {
		return false
	}
	name, _ := p.scriptName(word)
	return strings.Contains(word, "::") || name != ""
}

// twoInOne warns about a word with two resources in it, which something else than a
// blank separates: the second would never be started.
func (p *haresParser) twoInOne(r Resource) {
	for _, arg := range r.Args {
		i := strings.LastIndexAny(arg, ",;") + 1
		if i > 0 && slices.Contains(p.env.scripts(), arg[i:]) {
			at := strings.Index(r.Raw, arg) + i
			p.warn(r.Pos, fmt.Sprintf("%s: %s was read as part of the argument %s", r.Raw, arg[i:], arg),
				fmt.Sprintf("write %s %s if these are two resources", strings.TrimRight(r.Raw[:at], ",;"), r.Raw[at:]))
			return
		}
	}
}

// isAddress reports whether a word is a resource whose only argument is an address.
func isAddress(word string) bool {
	script, args, _ := splitResource(word)
	return ipaddr.LooksLikeIPv4(word) || len(args) == 1 && takesAddress(script)
}

// meant says what to write for a word whose script does not exist because it was
// written another way; empty if nothing is known.
func (p *haresParser) meant(r *Resource) string {
	end := strings.IndexFunc(r.Raw, func(c rune) bool { return !isNameLetter(c) || c == '.' })
	if end > 0 {
		name, _ := p.scriptName(r.Raw[:end])
		switch rest := strings.TrimLeft(r.Raw[end:], ":;,.=|"); {
		case name == "":
		case rest == "":
			return "write " + name
		case rest[0] == '/' && !strings.Contains(rest, "::"):
			return fmt.Sprintf("write %s::%s", name, strings.ReplaceAll(rest, ":", "::"))
		default:
			return fmt.Sprintf("write %s::%s", name, rest)
		}
	}
	bare := strings.Trim(r.Raw, "\"',;{}()[]")
	name, _, _ := splitResource(bare)
	found, _ := p.scriptName(name)
	switch {
	case p.isNode(r.Raw):
		return "remove this node name: a line names only the preferred node, and failover to the peer is automatic"
	case bare != r.Raw && found == "":
		return "if this is a comment, start it with #"
	case bare != r.Raw && bare != "":
		return "write " + bare
	case len(bare) > 1 && bare[0] == '/' && bare[1] != '/' && p.before != r.Raw:
		return fmt.Sprintf("write %s::%s if it is an argument", p.before, r.Raw)
	case strings.HasPrefix(r.Script, "-") || strings.ContainsFunc(r.Script, func(c rune) bool { return !isNameLetter(c) && c != '@' }):
		return "if this is a comment, start it with #"
	}
	return ""
}

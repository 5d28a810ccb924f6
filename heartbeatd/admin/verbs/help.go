package verbs

import (
	"fmt"
	"io"
	"slices"
	"strings"
)

const introduction = `Run hb on any node, as root or from an account with sudo. It reaches the other nodes with ssh.
A verb that changes something shows its plan and asks; -n only shows the plan, and -y does not ask.
If a verb is interrupted, run it again. For scripts, each verb has --json and --detailed-exitcode.`

// wrap fills the paragraphs of a text to 79 columns, and leaves indented ones as they are.
func wrap(text string) string {
	paragraphs := strings.Split(strings.Trim(text, "\n"), "\n\n")
	for i, p := range paragraphs {
		if strings.HasPrefix(p, " ") || strings.HasPrefix(p, "\t") {
			continue
		}
		var lines []string
		for _, word := range strings.Fields(p) {
			if n := len(lines) - 1; n >= 0 && len(lines[n])+len(word) < 79 {
				lines[n] += " " + word
			} else {
				lines = append(lines, word)
			}
		}
		paragraphs[i] = strings.Join(lines, "\n")
	}
	return strings.Join(paragraphs, "\n\n") + "\n"
}

func (v verb) help() string {
	return "usage: " + v.usage() + " [OPTION...]\n\n" + wrap(v.Details) + "\n" + v.shownOptions().Help(26)
}

func shortIndex() string {
	var names []string
	for _, v := range verbs() {
		names = append(names, strings.Fields(v.Name)[0])
	}
	return wrap("Verbs: " + strings.Join(slices.Compact(names), ", ") + `. "hb help" explains them.`)
}

// index lists the verbs whose names begin with prefix.
func index(prefix string) string {
	var b strings.Builder
	for _, v := range verbs() {
		if strings.HasPrefix(v.Name, prefix) {
			fmt.Fprintf(&b, "  %-30s %s\n", v.usage(), v.Summary)
		}
	}
	return b.String()
}

// help answers a command line that names no verb.
func (p Program) help(args []string) (err error) {
	asked := slices.Contains([]string{"-h", "--help"}, args[len(args)-1])
	switch family := index(args[0] + " "); {
	case asked && len(args) == 1:
		_, err = io.WriteString(p.Out, "usage: hb [VERB [OPERAND...] [OPTION...]]\n\n"+index("")+"\n"+wrap(introduction+` "hb help VERB" has the details.`))
		return err
	case asked && family != "":
		_, err = io.WriteString(p.Out, family)
		return err
	case family != "":
		return usageError("use one of these:\n%s", strings.TrimRight(family, "\n"))
	}
	return usageError("unknown verb %q\n%s", args[0], strings.TrimSpace(shortIndex()))
}

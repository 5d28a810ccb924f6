package getopt

import (
	"fmt"
	"strings"
)

// Row is an option in the table of a command, which its parser, its help and the completion of
// the shells all read.
type Row struct {
	Letter byte   // 0 if it has none
	Name   string // empty if it is a letter only
	Value  string // what the help calls its argument: FILE; empty if it takes none
	Of     string // what it can be, for the shells (package complete): always|never; empty: as Value says
	Help   string // for the list in the help; empty if the usage tells of it elsewhere
	May    bool   // its argument may be left out
	Hidden bool   // understood and not told of: another spelling, or what old callers write
}

// Table has the options of a command.
type Table []Row

// Parse starts on args, which do not contain the program's name.
func (t Table) Parse(prog string, args []string) *Parser {
	short := ""
	var long []Long
	for _, r := range t {
		arg, colons := None, ""
		switch {
		case r.May:
			arg, colons = Optional, "::"
		case r.Value != "":
			arg, colons = Required, ":"
		}
		if r.Letter != 0 {
			short += string(r.Letter) + colons
		}
		if r.Name != "" {
			long = append(long, Long{Name: r.Name, Arg: arg, Short: r.Letter})
		}
	}
	return New(prog, args, short, long...)
}

// Help is the list of the options, with what each does from that column on.
func (t Table) Help(column int) string {
	var b strings.Builder
	for _, r := range t {
		if r.Help == "" || r.Hidden {
			continue
		}
		text := "      --" + r.Name
		if r.Letter != 0 {
			text = "  -" + string(r.Letter) + ", --" + r.Name
		}
		switch {
		case r.Name == "" && r.Value != "":
			text = "  -" + string(r.Letter) + " " + r.Value
		case r.Name == "":
			text = "  -" + string(r.Letter)
		case r.Value != "":
			text += "=" + r.Value
		}
		if len(text) >= column { // The description begins on the next line.
			b.WriteString(text + "\n")
			text = ""
		}
		_, _ = fmt.Fprintf(&b, "%-*s%s\n", column, text, strings.ReplaceAll(r.Help, "\n", "\n"+strings.Repeat(" ", column)))
	}
	return b.String()
}

package drbdsetup

import (
	"cmp"
	"fmt"
	"strings"

	"example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/internal/getopt"
)

// given is an option as it stands on the command line. has tells whether there was
// an argument, full whether its long name was written out.
type given struct {
	opt  *option
	text string
	has  bool
	word string // as it was written
	full bool
}

// argument says whether an option takes an argument.
func (o *option) argument() getopt.ArgKind {
	switch {
	case o.kind == flagOpt:
		return getopt.None
	case o.kind == boolOpt, o.kind == argOptional, o.kind == fromTable && o.def.Type == config.Bool:
		return getopt.Optional
	}
	return getopt.Required
}

// anyLong is the letter of all long options: the original tells them apart by their
// place in its table, and so the library takes the first of those that fit and have
// the same kind of argument.
const anyLong = '-'

// parse takes arguments apart: options may stand anywhere, "--" ends them, long names
// may be cut short. Other than in the original, a name cut short that could be two
// options is refused even if both are of the same kind: --assume of resize would be
// the first of two there. The error is what the library says.
func parse(name string, args []string, opts []option) (words []string, found []given, err error) {
	long, letters := make([]getopt.Long, len(opts)), ""
	for i := range opts {
		o := &opts[i]
		long[i] = getopt.Long{Name: o.name, Arg: o.argument(), Short: anyLong}
		if o.short != 0 {
			letters += string(o.short) + [...]string{getopt.None: "", getopt.Required: ":", getopt.Optional: "::"}[o.argument()]
		}
	}
	p := getopt.New(name, args, letters, long...)
	for g, ok := p.Next(); ok; g, ok = p.Next() {
		typed, _, _ := strings.Cut(g.Word, "=")
		full := typed == "--"+g.Long
		if g.Long != "" && !full {
			if err := unique(name, g.Word, typed[2:], opts); err != nil {
				return nil, nil, err
			}
		}
		if g.Err != nil {
			return nil, nil, g.Err
		}
		found = append(found, given{optionOf(g, opts), g.Arg, g.HasArg, g.Word, full})
	}
	return p.Operands(), found, nil
}

func optionOf(g getopt.Opt, opts []option) *option {
	for i := range opts {
		if o := &opts[i]; g.Long != "" && o.name == g.Long || g.Long == "" && o.short == g.Short {
			return o
		}
	}
	panic("getopt found an option that is not there")
}

// unique refuses the beginning of a name that several options have.
func unique(name, word, typed string, opts []option) error {
	list, meaning := "", map[string]bool{}
	for i := range opts {
		if strings.HasPrefix(opts[i].name, typed) {
			list += " '--" + opts[i].name + "'"
			meaning[opts[i].meaning()] = true
		}
	}
	if len(meaning) < 2 {
		return nil
	}
	return fmt.Errorf("%s: option '%s' is ambiguous; possibilities:%s", name, word, list)
}

// meaning is the name of the option that this one is.
func (o *option) meaning() string {
	return cmp.Or(o.as, o.name)
}

package status

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/drbdd/config"
)

// noResyncAfter is the value that stands for no dependency.
const noResyncAfter = "-1"

// shownOption is one option as `show` sees it.
type shownOption struct {
	def     *config.OptionDef
	value   string // canonical, without quotes
	number  uint64 // of a Number
	isDeflt bool
}

// lookOption takes the value that was set, or the default.
func lookOption(s config.Section, name string, set map[string]string) shownOption {
	o := shownOption{def: config.Lookup(s, name)}
	deflt := o.def.Default
	if name == "resync-after" {
		deflt = noResyncAfter
	}
	value, given := set[name]
	if !given {
		value = deflt
	}
	switch o.def.Type {
	case config.Number:
		n, err := config.ParseNumber(value, o.def.Unit)
		d, _ := config.ParseNumber(deflt, o.def.Unit)
		if err != nil {
			n = d
		}
		o.number, o.isDeflt = n, n == d
		o.value = strconv.FormatUint(n, 10) + o.def.Unit.Suffix()
	case config.Bool:
		o.value = yesNo(value == "yes" || given && value == "")
		o.isDeflt = o.value == deflt
	default:
		o.value = value
		o.isDeflt = value == deflt
	}
	return o
}

// quoted tells whether `show` puts the value into quotes.
func (o shownOption) quoted() bool {
	return o.def.Type == config.String && o.def.Name != "resync-after"
}

// quote is a string of drbd.conf.
func quote(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s) + `"`
}

// shownOptions are those of DRBD 8.4, and of drbdd's extensions those that are set.
func shownOptions(s config.Section, set map[string]string) []*config.OptionDef {
	return append(config.SetupOptions(s), slices.DeleteFunc(config.Extensions(s), func(d *config.OptionDef) bool { return set[d.Name] == "" })...)
}

// section prints one section of options with 8.4's `show`, even an empty one.
func section(w io.Writer, indent string, name string, s config.Section, set map[string]string, defaults bool) {
	fmt.Fprintf(w, "%s%s {\n", indent, name)
	for _, d := range shownOptions(s, set) {
		o := lookOption(s, d.Name, set)
		if d.Name == "on-io-error" && set[d.Name] != "" {
			o.isDeflt = false // An explicit detach disables the repair of bad sectors.
		}
		if o.isDeflt && !defaults {
			continue
		}
		value := o.value
		if o.quoted() {
			value = quote(value)
		}
		var notes []string
		if q := d.Quantity; q != "" && !d.HideQuantity {
			notes = append(notes, q)
		}
		if o.isDeflt {
			notes = append(notes, "default")
		}
		_, _ = fmt.Fprintf(w, "%s    %-16s\t%s;", indent, d.Name, value)
		if notes != nil {
			fmt.Fprintf(w, " # %s", strings.Join(notes, ", "))
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintf(w, "%s}\n", indent)
}

// address is ADDRESS of connect ("ipv4:10.0.0.1:7788", "[fe80::1]:7788") as
// drbd.conf has it: "ipv4 10.0.0.1:7788".
func address(a string) string {
	family, rest, ok := strings.Cut(a, ":")
	switch {
	case ok && (family == "ipv4" || family == "ipv6" || family == "ssocks" || family == "sdp"):
	case strings.HasPrefix(a, "["):
		family, rest = "ipv6", a
	default:
		family, rest = "ipv4", a
	}
	host, port, ok := cutPort(rest)
	if !ok {
		port = "7788"
	}
	return family + " " + host + ":" + cmp.Or(port, "7788")
}

// cutPort splits HOST:PORT and [HOST]:PORT.
func cutPort(s string) (host, port string, ok bool) {
	i := strings.LastIndexByte(s, ':')
	if i < 0 || i < strings.LastIndexByte(s, ']') {
		return s, "", false
	}
	return s[:i], s[i+1:], true
}

package config

import (
	"fmt"
	"io"
	"strings"
)

// PrintDefaults prints the directives of ha.cf that have a default, in the
// layout of heartbeat -D (table) or -D -W (wiki).
func PrintDefaults(w io.Writer, wiki bool) {
	if wiki {
		_, _ = fmt.Fprintf(w, "##Put this output in the ha.cf/DefaultValues page\n"+
			"Directives of [wiki:ha.cf ha.cf] that have a default value, each with what it is for.\n"+
			"Printed by {{{heartbeat -DW}}} ''# (version %s)''\n\n"+
			"||''Directive''||''Default''||''Description''||\n", Version)
		for _, d := range Defaults() {
			_, _ = fmt.Fprintf(w, "||[wiki:ha.cf/%sDirective %s]||%s||%s||\n", wikiName(d.Name), d.Name, d.Default, d.Doc)
		}
		return
	}
	_, _ = fmt.Fprintf(w, "%-24s %-9s %s\n%s\n", "Directive", "Default", "Description", strings.Repeat("-", 80))
	for _, d := range Defaults() {
		_, _ = fmt.Fprintf(w, "%-24s %-9s %s\n", d.Name, d.Default, d.Doc)
	}
}

// wikiName writes auto_failback as AutoFailback.
func wikiName(name string) string {
	var b strings.Builder
	for _, part := range strings.Split(name, "_") {
		b.WriteString(strings.ToUpper(part[:1]) + part[1:])
	}
	return b.String()
}

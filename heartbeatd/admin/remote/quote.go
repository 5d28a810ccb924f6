package remote

import (
	"fmt"
	"strings"
)

// printed is how much one printf gets: where it is no part of the shell, a command line has a limit.
const printed = 8 << 10

// Print is a command that prints data, every byte of it.
func Print(data []byte) string {
	if len(data) == 0 {
		return ":"
	}
	var b strings.Builder
	for i, c := range data {
		if i%printed == 0 {
			if i > 0 {
				b.WriteString("'\n")
			}
			b.WriteString("printf %b '")
		}
		// Not as a format: some shells look for % after they have read the escapes.
		if c == '\n' || c >= ' ' && c <= '~' && c != '\\' && c != '\'' {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, `\0%03o`, c)
		}
	}
	b.WriteString("'")
	return b.String()
}

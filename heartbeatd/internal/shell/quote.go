// Package shell quotes text for sh. It is pure, so that pure packages can write scripts.
package shell

import "strings"

// Quote returns s as one word, whatever it contains.
func Quote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

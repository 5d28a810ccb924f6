package wording

import "strings"

// Abridge shortens s to at most limit bytes by replacing its middle with " ... ". An error message usually has its
// subject at the start and its cause at the end.
func Abridge(s string, limit int) string {
	const gap = " ... "
	if len(s) <= limit {
		return s
	}
	keep := max(limit-len(gap), 0)
	return strings.ToValidUTF8(s[:keep/2], "") + gap + strings.ToValidUTF8(s[len(s)-(keep-keep/2):], "")
}

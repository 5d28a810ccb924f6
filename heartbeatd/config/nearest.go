package config

import (
	"strings"

	"example.org/classicha.git/internal/wording"
)

// Nearest finds the candidate that s was most likely meant to be; empty if none
// is near. Ties go to the first.
func Nearest(s string, candidates []string) string {
	best, bestDist := "", 1+max(1, len(s)/3)
	for _, c := range candidates {
		if d := EditDistance(strings.ToLower(s), strings.ToLower(c), bestDist); d < bestDist {
			best, bestDist = c, d
		}
	}
	return best
}

// EditDistance counts insertions, deletions, replacements and exchanges of
// neighbours; it gives up (returning limit) where the lengths already differ by
// that much.
func EditDistance(a, b string, limit int) int {
	return wording.Distance(a, b, 1, limit)
}

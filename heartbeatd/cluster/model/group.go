package model

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"example.org/classicha.git/internal/redact"
)

// ID returns the identity of resource r, or "".
func (g *Group) ID(r int) string {
	if r < len(g.IDs) {
		return g.IDs[r]
	}
	return ""
}

// Token identifies the group also for a peer whose haresources differs.
func (g *Group) Token() string {
	if id := cmp.Or(g.IDs...); id != "" {
		return id
	}
	return fmt.Sprintf("%.6x", sha256.Sum256([]byte(g.Home+"/"+redact.Word(g.Key))))
}

func (g *Group) ListedIn(tokens []string) bool {
	return slices.ContainsFunc(tokens, func(t string) bool { return slices.Contains(g.IDs, t) || t == g.Token() })
}

package files

import (
	"maps"
	"path"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
)

// MirrorSecret returns the name and the text of the file that has only the secret of a resource.
func MirrorSecret(resource, secret string) (name, text string) {
	return "drbd.d/" + resource + config.SecretSuffix, "shared-secret " + quoted(secret) + ";\n"
}

// SeparateSecret moves a resource's own shared-secret into a file of its own, which the resource then includes.
func (e *Editor) SeparateSecret(resource string) {
	e.editResource(resource, func(d *mirrorDraft, r *drbd.Resource) {
		o, has := drbd.Last(r.Section(drbd.SectionNet), "shared-secret")
		if !has || o.Pos.File != r.Pos.File {
			return
		}
		name, text := MirrorSecret(resource, o.Value)
		relative := strings.TrimPrefix(Path(e.env.Dir, name), path.Dir(r.Pos.File)+"/")
		e.set[name] = text
		d.replace(r.Pos.File, d.at(o.Pos), "include "+quoted(relative)+";")
	})
}

// SetSecrets gives a file with secrets its whole text.
func (e *Editor) SetSecrets(name, text string) { e.set[name] = text }

// withoutOrphans empties each file with secrets whose last mention an edit has removed.
func (s Set) withoutOrphans(before Set) Set {
	next := maps.Clone(s)
	for name := range s {
		if config.IsSecretFile(name) && before.mentions(name) && !s.mentions(name) {
			next[name] = ""
		}
	}
	return next
}

func (s Set) mentions(name string) bool {
	return slices.ContainsFunc(Names(s), func(other string) bool { return strings.Contains(s[other], path.Base(name)) })
}

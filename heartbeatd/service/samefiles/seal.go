package samefiles

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"

	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// ReasonNoSecret is why a private file is unknown in a cluster whose key has no secret.
const ReasonNoSecret = "it may contain secrets and authkeys uses crc, so its digest cannot be sent; use sha1 in authkeys"

// Sealed returns the manifest of t for the network. Each digest is keyed with a secret of authkeys, so that an eavesdropper
// cannot test guesses of a file's contents.
//
// The method crc has no secret. Then only files that every user may read are compared, and recognizable secrets in them
// are left out. That needs a Scanner with WithoutSecret.
func (t *Tree) Sealed(secret []byte) *manifest.Manifest {
	seal := func(name, sum string) string {
		h := hmac.New(sha256.New, secret)
		_, _ = fmt.Fprintf(h, "hbd_files\x00%s\x00%s", name, sum) // The prefix keeps it apart from a message's signature.
		return fmt.Sprintf("%.8x", h.Sum(nil))
	}
	m := t.Manifest()
	if m.Lines != "" {
		m.Lines = seal("", m.Lines)
	}
	for i := range m.Entries {
		e := &m.Entries[i]
		if e.Target.Sum != "" && len(secret) > 0 {
			e.Target.Sum = seal(e.Path, e.Target.Sum)
		} else {
			e.Target.Sum = ""
		}
		switch public := t.Files[e.Path].publicSum; {
		case e.Kind != manifest.File && e.Kind != manifest.Link:
		case len(secret) > 0:
			e.Sum = seal(e.Path, e.Sum)
		case public != "":
			e.Sum = seal(e.Path, public)
		default:
			*e = manifest.Entry{Path: e.Path, Kind: manifest.Unknown, Sum: ReasonNoSecret}
		}
	}
	return m
}

// ignoreShipped leaves the scripts that come with this program out of the comparison.
func (t *Tree) ignoreShipped() {
	for _, r := range t.Roots {
		if t.Spec.Ships(r.Pattern) {
			t.Files[r.Pattern] = File{Entry: manifest.Entry{Path: r.Pattern, Kind: manifest.Ignored}}
		}
	}
	for name := range t.Files {
		if t.Spec.Ships(name) {
			t.Files[name] = File{Entry: manifest.Entry{Path: name, Kind: manifest.Ignored}}
		}
	}
}

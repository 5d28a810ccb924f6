package manifest

import (
	"crypto/sha256"
	"fmt"
)

// Content is a file, link or directory as it was saved.
type Content struct {
	Path        string
	Kind        Kind
	Mode        uint32
	User, Group string
	ACL         string // as setfacl --set takes it; empty if there is none
	Data        []byte // of a link, its target
}

// Entry describes the content as a scan would.
func (c Content) Entry() *Entry {
	e := &Entry{Path: c.Path, Kind: c.Kind, Mode: c.Mode, User: c.User, Group: c.Group}
	if c.Kind != Dir {
		e.Sum = fmt.Sprintf("%x", sha256.Sum256(c.Data))
	}
	return e
}

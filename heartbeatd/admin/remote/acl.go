package remote

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"golang.org/x/sys/unix"
)

// This file reads POSIX ACLs. The group bits in the mode of a file with an ACL are the ACL's mask, so that mode without
// the ACL would give the file's group what was meant for a single user.

// The extended attributes that hold the ACLs.
const (
	accessACL  = "system.posix_acl_access"
	defaultACL = "system.posix_acl_default"
)

// The tags of the entries, from linux/posix_acl.h.
const (
	aclOwner = 1 << iota
	aclUser
	aclOwningGroup
	aclGroup
	aclMask
	aclOther
)

type aclEntry struct {
	tag         uint16
	permissions fs.FileMode
	id          uint32
}

// readACL returns nothing if the file has no such ACL.
func readACL(name, attribute string) (list []aclEntry) {
	const headerSize, entrySize, largestAttribute = 4, 8, 64 << 10
	b := make([]byte, largestAttribute)
	n, err := unix.Getxattr(name, attribute, b)
	if err != nil || n%entrySize != headerSize {
		return nil
	}
	for e := range slices.Chunk(b[headerSize:n], entrySize) {
		list = append(list, aclEntry{binary.LittleEndian.Uint16(e), fs.FileMode(e[2] & 7), binary.LittleEndian.Uint32(e[4:])})
	}
	return list
}

// modeWithoutACL returns a mode that gives no user more than the file's mode and ACL together.
func modeWithoutACL(name string, mode fs.FileMode) fs.FileMode {
	mask := mode >> 3 & 7
	for _, e := range readACL(name, accessACL) {
		switch allowed := e.permissions & mask; e.tag {
		case aclUser:
			mode &= 0o700 | allowed<<3 | allowed
		case aclOwningGroup:
			mode &= 0o707 | allowed<<3
		case aclGroup:
			mode &= 0o770 | allowed
		}
	}
	return mode
}

// aclArgument returns the ACLs of a path for setfacl --set, quoted and with names. It is an empty word if the path has none.
// It also adds the checks that the peer can set them.
func (p *Plan) aclArgument(s *planScript, name string) string {
	if saved, ok := p.contents[name]; ok {
		return shellescape.Quote(saved.ACL)
	}
	var words []string
	for _, kind := range [][2]string{{accessACL, ""}, {defaultACL, "d:"}} {
		for _, e := range readACL(name, kind[0]) {
			user, group := p.services.scanner.Owner(e.id, e.id)
			who := map[uint16]string{aclOwner: "u:", aclUser: "u:" + user, aclOwningGroup: "g:", aclGroup: "g:" + group, aclMask: "m:", aclOther: "o:"}
			words = append(words, fmt.Sprintf("%s%s:%o", kind[1], who[e.tag], uint32(e.permissions)))
		}
	}
	if len(words) > 0 && !strings.HasPrefix(words[0], "u:") { // A directory has only a default ACL. chmod sets these entries afterwards.
		words = append(words, "u::7,g::0,o::0")
	}
	argument := shellescape.Quote(strings.Join(words, ","))
	if len(words) > 0 {
		s.verify = append(s.verify, "acl_possible "+argument+" "+shown(name))
	}
	return argument
}

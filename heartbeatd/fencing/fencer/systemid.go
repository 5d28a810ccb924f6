package fencer

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// This file finds out whether a BMC belongs to a server. It reads the UUID that the BMC reports for its system,
// and compares it with the one in the server's DMI table.

// DMIFile has the UUID of the local server. Only root can read it.
const DMIFile = "/sys/class/dmi/id/product_uuid"

// SystemID is a UUID in an unknown byte order. The zero value identifies nothing.
type SystemID [16]byte

// placeholders are firmware defaults that many servers share.
var placeholders = []string{
	"03000200-0400-0500-0006-000700080009",
	"12345678-1234-5678-90ab-cddeefaabbcc",
	"4c4c4544-0000-2010-8020-80c04f202020", // a Dell without a service tag
}

// ParseSystemID reads 32 hexadecimal digits, and ignores dashes and spaces. ok is false for other text and for a placeholder.
func ParseSystemID(text string) (id SystemID, ok bool) {
	id = decodeSystemID(text)
	uniform := bytes.Count(id[:], id[:1]) == len(id) // SMBIOS defines all 00 and all FF as "not present".
	if uniform || slices.ContainsFunc(placeholders, func(p string) bool { return id.Matches(decodeSystemID(p)) }) {
		return SystemID{}, false
	}
	return id, true
}

func decodeSystemID(text string) SystemID {
	b, err := hex.DecodeString(strings.Join(strings.Fields(strings.ReplaceAll(text, "-", "")), ""))
	if err != nil || len(b) != len(SystemID{}) {
		return SystemID{}
	}
	return SystemID(b)
}

// Matches reports whether a BMC's ID is a server's UUID. IPMI specifies that all bytes are reversed, but BMCs also use the
// order of RFC 4122 and that of SMBIOS, which reverses each of the first three fields.
func (id SystemID) Matches(dmi SystemID) bool {
	reversed, smbios := id, dmi
	slices.Reverse(reversed[:])
	slices.Reverse(smbios[0:4])
	slices.Reverse(smbios[4:6])
	slices.Reverse(smbios[6:8])
	return id != SystemID{} && (id == dmi || id == smbios || reversed == dmi || reversed == smbios)
}

func (id SystemID) String() string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[0:4], id[4:6], id[6:8], id[8:10], id[10:])
}

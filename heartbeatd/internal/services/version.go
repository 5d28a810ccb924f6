package services

import (
	"regexp"
	"strings"
)

// Version is that of a program or a library on which the meaning of a database's files depends.
type Version struct{ Name, Number string }

// Glibc is the Name of the C library.
const Glibc = "glibc"

// Cluster is the Name for a cluster of PostgreSQL in Debian's layout. A node starts those that it has in /etc/postgresql,
// whichever programs are installed.
const Cluster = "cluster"

// ICUOf returns the Name of the ICU library of one major version of PostgreSQL, because each may have another.
func ICUOf(major string) string { return "ICU/" + major }

// Sorts reports whether it is that of a library that defines the order of text.
func (v Version) Sorts() bool { return v.Name == Glibc || strings.HasPrefix(v.Name, ICUOf("")) }

func (v Version) String() string {
	name, _, _ := strings.Cut(v.Name, "/")
	return name + " " + v.Number
}

var printedVersion = regexp.MustCompile(`(?:Ver |v=|\) )(\d{1,4})(\.\d{1,4})?`)

// MajorIn returns the major version in what the server prints for --version, or "".
func (s *Service) MajorIn(printed string) string {
	m := printedVersion.FindStringSubmatch(printed)
	if m == nil {
		return ""
	}
	return strings.Join(m[1:1+s.MajorParts], "")
}

// HasMajor reports whether a resource is a stock database, whose versions are compared.
func HasMajor(resource string) bool {
	s := Find(resource)
	return s != nil && s.MajorParts > 0
}

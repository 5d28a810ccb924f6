package services

import (
	"fmt"
	"regexp"
	"strings"
)

// Version is that of a program or a library on which the meaning of a database's files depends.
type Version struct{ Name, Number string }

// Glibc is the Name of the C library.
const Glibc = "glibc"

// CUTF8 is the Name of the C library's locale C.UTF-8. Its number is that of the library in which its order last changed.
const CUTF8 = "C.UTF-8"

// OfGlibc returns the versions that follow from that of the C library. C.UTF-8 has had a fixed order since 2.35.
func OfGlibc(number string) []Version {
	var major, minor int
	locale := Version{Name: CUTF8, Number: "2.35"}
	if _, err := fmt.Sscanf(number, "%d.%d", &major, &minor); err != nil || major <= 2 && minor < 35 {
		locale.Number = number
	}
	return []Version{{Name: Glibc, Number: number}, locale}
}

// Cluster is the Name for a cluster of PostgreSQL in Debian's layout. A node starts those that it has in /etc/postgresql,
// whichever programs are installed.
const Cluster = "cluster"

// ICUOf returns the Name of the ICU library of one major version of PostgreSQL, because each may have another.
func ICUOf(major string) string { return "ICU/" + major }

// Sorts reports whether it is that of a library that defines the order of text.
func (v Version) Sorts() bool {
	return v.Name == Glibc || v.Name == CUTF8 || strings.HasPrefix(v.Name, ICUOf(""))
}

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

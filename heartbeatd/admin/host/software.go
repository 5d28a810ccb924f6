package host

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/internal/release"
)

// ErrNoProgram means that a host lacks the program that a request needs. Waiting does not help.
var ErrNoProgram = errors.New("a program is not installed")

// These are the values of Software.Program.
const (
	Heartbeatd = "heartbeatd"
	Heartbeat  = "Heartbeat"
)

// Software is the cluster manager that is installed on a host. It is empty if there is none.
// The release of a daemon that was not restarted after an upgrade is in its View.
type Software struct{ Program, Version string }

// Own is this program.
func Own() Software { return Software{Heartbeatd, release.Version} }

func (s Software) String() string {
	return cmp.Or(strings.TrimSpace(s.Program+" "+s.Version), "no heartbeatd")
}

// AtLeast reports whether s is heartbeatd of this release or a later one.
func (s Software) AtLeast(version string) bool {
	return s.Program == Heartbeatd && slices.Compare(versionNumbers(s.Version), versionNumbers(version)) >= 0
}

var number = regexp.MustCompile(`\d+`)

func versionNumbers(version string) (list []int) {
	for _, digits := range number.FindAllString(version, 3) {
		n, _ := strconv.Atoi(digits)
		list = append(list, n)
	}
	return list
}

// Lacks returns the ErrNoProgram for a request that a host with this software cannot serve.
func (s Software) Lacks(host string) error {
	if s.Program == "" {
		return noProgram("heartbeatd is not installed on " + host)
	}
	return noProgram(host + " has " + s.String() + ", which hb cannot control")
}

type noProgram string

func (e noProgram) Error() string { return string(e) }

func (noProgram) Unwrap() error { return ErrNoProgram }

var versionLine = regexp.MustCompile(`(?m)^(` + Heartbeatd + `|` + Heartbeat + `) (\d[\w.+~-]*)`)

func parseSoftware(out string) Software {
	if m := versionLine.FindStringSubmatch(out); m != nil {
		return Software{m[1], m[2]}
	}
	return Software{}
}

func (m *machine) Software(ctx context.Context) (Software, error) {
	out, err := m.read(ctx, "machine.software")
	return parseSoftware(out), err
}

func (l *local) Software(context.Context) (Software, error) { return Own(), nil }

package copies

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
)

// Field is in every status of a node with track_copies. docs/specs/arbitration.md has its format.
const Field = "hbd_copies"

const (
	leadLetters = "ulau"
	maxMirrors  = 1024
)

// stamp identifies a status. Only its sender interprets it.
type stamp struct {
	generation uint64
	uptime     time.Duration
}

type entry struct {
	name string
	arbiter.Report
}

type field struct {
	sent, echo stamp
	lease      time.Duration
	canServe   bool // The sender reaches the clients of all groups, and its disks are UpToDate.
	hasDisks   bool // Its disks are UpToDate.
	entries    []entry
}

func (f field) String() string {
	b := fmt.Appendf(nil, "%x %x %x %x %x %d", f.sent.generation, int64(f.sent.uptime), f.echo.generation, int64(f.echo.uptime), int64(f.lease), bit(f.canServe)|bit(f.hasDisks)<<1)
	for _, e := range f.entries {
		b = fmt.Appendf(b, " %c%d%s", leadLetters[e.Lead], bit(e.Barred), e.name)
	}
	return string(b)
}

func bit(set bool) int {
	if set {
		return 1
	}
	return 0
}

func parseField(text string) (field, bool) {
	var n [6]uint64
	words := strings.Fields(text)
	if len(words) < len(n) || len(words) > len(n)+maxMirrors {
		return field{}, false
	}
	for i := range n {
		var err error
		if n[i], err = strconv.ParseUint(words[i], 16, 63); err != nil {
			return field{}, false
		}
	}
	f := field{sent: stamp{n[0], time.Duration(n[1])}, echo: stamp{n[2], time.Duration(n[3])}, lease: time.Duration(n[4]), canServe: n[5]&1 != 0, hasDisks: n[5]&2 != 0}
	for _, w := range words[len(n):] {
		lead := strings.IndexByte(leadLetters, w[0])
		if lead < 0 || len(w) < 3 {
			return field{}, false
		}
		f.entries = append(f.entries, entry{w[2:], arbiter.Report{Lead: arbiter.Lead(lead), Barred: w[1] == '1'}})
	}
	return f, true
}

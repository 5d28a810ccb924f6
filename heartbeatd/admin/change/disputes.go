package change

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file lets the operator choose between two versions of a file.

// dispute is a path of which a change would discard a version that may be wanted.
type dispute struct {
	path  string
	what  string    // This is a sentence without its full stop.
	sides [2]string // Each is a node or Checkout. The change has taken the first.
	lines string    // They lead from the first version to the second. They may be left out.
}

func (d dispute) String() string {
	if d.lines == "" {
		return d.what + ".\n"
	}
	return fmt.Sprintf("%s (- %s, + %s):\n%s", d.what, d.sides[0], d.sides[1], d.lines)
}

func (c conflict) dispute(dir string) dispute {
	a, b := c.nodes[0], c.nodes[1]
	return dispute{files.Path(dir, c.name), c.name + " was changed differently on " + a.name + " and on " + b.name, [2]string{a.name, b.name},
		describe(c.name, a.disk[c.name], withOwnLines(c.name, b.disk[c.name], a.disk[c.name]))}
}

// Choice is the side whose version of a path, and of all below it, counts. An empty Path stands for all.
type Choice struct{ Side, Path string }

// chosen returns the side that the options select, or "". The last choice that fits counts.
func (r Request) chosen(dir string, d dispute) string {
	for _, c := range slices.Backward(r.Choices) {
		if slices.Contains(d.sides[:], c.Side) && (c.Path == "" || samefiles.Below(d.path, c.Path) || files.Path(dir, c.Path) == d.path) {
			return c.Side
		}
	}
	if r.Overwrite {
		return d.sides[0]
	}
	return ""
}

// decide settles the disputes by the options, or else on the terminal. It reports whether the change must be planned again.
func (r Request) decide(ctx context.Context, s *run.Session, disputes []dispute) (again bool, _ error) {
	var open []dispute
	for _, d := range disputes {
		if r.decided[d.path] != "" {
			continue
		}
		side := r.chosen(s.Dir, d)
		if side == "" && len(open) == 0 && s.Interactive() && !s.Yes && !s.Preview {
			side, _ = s.Ask(ctx, fmt.Sprintf("%sWhich version counts? [%s, %s, or Enter to cancel] ", d, d.sides[0], d.sides[1]))
			side = strings.ToLower(strings.TrimSpace(side))
		}
		if !slices.Contains(d.sides[:], side) {
			open = append(open, d)
			continue
		}
		r.decided[d.path] = side
		again = again || side != d.sides[0]
	}
	if len(open) > 0 {
		return false, refuseDisputes(open)
	}
	return again, nil
}

func refuseDisputes(list []dispute) error {
	var b strings.Builder
	for _, d := range list[:min(len(list), shownFiles)] {
		b.WriteString(d.String())
	}
	if len(list) > shownFiles {
		fmt.Fprintf(&b, "The same holds for %d more paths.\n", len(list)-shownFiles)
	}
	d := list[0]
	return fmt.Errorf("%sNothing was changed. Run \"hb apply\" with --from=%s:%s or --from=%s:%[3]s, and so for each path.\nWithout a path, the option chooses for all. To keep both edits of a file, first put them into one version",
		&b, d.sides[0], shellescape.Quote(manifest.Printable(d.path)), d.sides[1])
}

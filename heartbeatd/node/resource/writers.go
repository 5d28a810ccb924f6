package resource

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/freezer"
	"example.org/classicha.git/heartbeatd/node/writes"
)

// This file tells package writes how to find the processes of a group.

// startMark is the variable by which the processes that a script has started are recognized later.
func startMark(t target) string {
	return fmt.Sprintf("HA_STARTED_BY=%.8x", sha256.Sum256(fmt.Appendf(nil, "%q %q", path.Base(t.path), t.pre)))
}

// Writers describes the services of a group. It leaves out timers and path units, whose jobs come and go.
func (r *Runner) Writers(ctx context.Context, g Group) (list []writes.Service, err error) {
	for _, res := range g.Resources {
		spec := res.Spec()
		if spec.Kind != catalog.Service || !spec.RunsProgram() || slices.Contains([]string{".timer", ".path"}, path.Ext(res.Script)) {
			continue
		}
		s := writes.Service{Name: cmp.Or(spec.StockUnit, spec.Name)}
		if services.Find(res.Word) != nil {
			s.Word = res.Word
		}
		switch t, missing := r.locate(ctx, res, r.o.HaDir); {
		case missing != nil: // That is reported elsewhere.
		case spec.GuestDir() != "":
			s.Guest = path.Base(spec.GuestDir())
		case isCompose(res):
			s.Project = freezer.ProjectFile(r.tmpDir(), res.Args[0])
		case t.unit == "":
			s.Mark = startMark(t)
		default:
			if err := r.describeUnit(ctx, t.unit, &s); err != nil {
				return nil, err
			}
		}
		list = append(list, s)
	}
	return list, nil
}

// describeUnit includes the parts of an umbrella unit, and the service of a socket.
func (r *Runner) describeUnit(ctx context.Context, unit string, s *writes.Service) error {
	own, parts, err := r.look(ctx, unit)
	if err != nil {
		return err
	}
	args := append([]string{"show", "--no-pager", "-p", "ControlGroup,StateDirectory", "--", own.ID}, own.Triggers...)
	for _, p := range parts {
		args = append(args, p.ID)
	}
	shown, err := r.systemctl(ctx, args...)
	for line := range strings.Lines(shown) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), "="); name {
		case "ControlGroup":
			s.Cgroups = append(s.Cgroups, value)
		case "StateDirectory":
			s.StateDirs = append(s.StateDirs, writes.StateDirs(value)...)
		}
	}
	return err
}

package audit

import (
	"context"
	"errors"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/vm"
)

// checkGuest examines a libvirt guest on this node. Only the active node can read the guest's definition.
func (a *audit) checkGuest(s service) {
	dir := s.Spec().GuestDir()
	if dir == "" || a.Libvirt == nil || !a.InUse {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*commandTimeout)
	defer cancel()
	a.addProblems(s.Pos, a.Libvirt.Defined(ctx, dir))
	switch guest, err := a.Libvirt.Open(ctx, dir); {
	case err != nil:
		a.add(config.Fail, s.Pos, "correct the file, or the guest will not start again", "on %s, %v", a.Name, err)
	case guest != nil:
		a.addProblems(s.Pos, append(guest.Problems(ctx), guest.Lacks(ctx, *a.Libvirt, 0)...))
	}
	a.add(config.Info, s.Pos, "", "the standby's bridges, memory and CPU are compared with the guest in %s by hb check --peer=all, if root runs it", dir)
}

// CompareGuests finds out whether this node and its peer could run each other's guests, all at once.
func (h *Host) CompareGuests(ctx context.Context, c *config.Config, peer Node) config.Findings {
	if c.Resources == nil || h.Libvirt == nil {
		return nil
	}
	a, nodes := &audit{Host: h, conf: c, groups: c.Resources.Groups}, [2]vm.Node{*h.Libvirt, peer.libvirt()}
	for i, holder := range nodes {
		var reserved int64
		for _, e := range a.entries() {
			if e.Spec().GuestDir() == "" {
				continue
			}
			if guest, _ := holder.Open(ctx, e.Spec().GuestDir()); guest != nil { // The holder's own check reports an error.
				a.addProblems(e.Pos, guest.Lacks(ctx, nodes[1-i], reserved))
				reserved += guest.Memory()
			}
		}
	}
	return a.found
}

func (a *audit) addProblems(pos config.Pos, problems []vm.Problem) {
	for _, p := range problems {
		level := config.Fail
		if p.Severity == vm.Risk {
			level = config.Warn
		}
		a.add(level, pos, p.Remedy, "%s", p.Text)
	}
}

// libvirt marks a success at the end of the output, because Run does not report the exit code.
func (n Node) libvirt() vm.Node {
	return vm.Node{Name: n.Name, Run: func(_ context.Context, words ...string) (string, error) {
		script := ""
		for _, w := range words {
			script += shellescape.Quote(w) + " "
		}
		out, err := n.Run(script + "</dev/null 2>&1 && echo :succeeded; :")
		out, ok := strings.CutSuffix(strings.TrimSpace(out), ":succeeded")
		if err == nil && !ok {
			err = errors.New(out)
		}
		return out, err
	}}
}

package terminal

import (
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/internal/screen"
)

// proofs shows all proofs in the full layout, and otherwise the first fault that would not be survived.
func (l *layout) proofs(s overview.Status) {
	if !l.Full {
		if risks := s.Risks(); len(risks) > 0 {
			l.label = "Risk"
			l.wrap(risks[0], styles[health.Warning])
			l.shortened = l.shortened || len(risks) > 1
		}
		return
	}
	l.label = "Proofs"
	for _, g := range s.Groups {
		if len(g.Proofs) > 0 {
			l.wrap(g.Name, screen.Plain)
		}
		for _, p := range g.Proofs {
			head := screen.Text("  "+p.Name, screen.Plain).Pad(len("  reachable ")).Add(p.Result()+":", styles[p.Severity()])
			l.flow(l.start(), margin+len("  reachable "), append([]screen.Line{head}, words(p.Text, screen.Plain)...))
		}
	}
}

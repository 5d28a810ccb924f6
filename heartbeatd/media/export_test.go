package media

import "example.org/classicha.git/heartbeatd/internal/resolve"

// WithNames gives a medium a name cache of its own.
func WithNames(s Spec, names *resolve.Cache) Spec {
	s.names = names
	return s
}

package media

import "example.org/classicha.git/heartbeatd/network/resolve"

// WithNames gives a medium a name cache of its own.
func WithNames(s Spec, names *resolve.Cache) Spec {
	s.names = names
	return s
}

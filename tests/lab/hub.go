package lab

// InHub runs f in the network namespace of the hub, so that a test can make the hub a router or start a server there.
// Sockets that f opens and processes that f starts belong to the hub; those of its goroutines do not.
func (l *Lab) InHub(f func() error) error { return l.hub.do(f) }

package lab

import "net"

// Listen opens a TCP listener on the hub's side of the wire, where the nodes can reach it.
func (l *Lab) Listen(addr string) (ln net.Listener, err error) {
	err = l.hub.do(func() (err error) {
		ln, err = net.Listen("tcp", addr)
		return err
	})
	return ln, err
}

// Listen opens a TCP listener in the node's network namespace. It outlives a power cut.
func (n *Node) Listen(addr string) (ln net.Listener, err error) {
	err = n.space.do(func() (err error) {
		ln, err = net.Listen("tcp", addr)
		return err
	})
	return ln, err
}

// Package apiclient is the part of the client API that concerns the cluster (heartbeat-behaviour 6): which named clients
// are signed on, and what they may send. The daemon decides who may connect.
package apiclient

import (
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Registry holds the named clients on this node.
type Registry struct {
	node   string
	out    model.Sender
	online map[string]bool
}

// New returns the empty Registry of a node.
func New(node string, out model.Sender) *Registry {
	return &Registry{node: node, out: out, online: map[string]bool{}}
}

// Join signs a client on, and announces that to the cluster.
func (r *Registry) Join(name string) {
	r.online[name] = true
	r.AnnounceJoin(name)
}

// AnnounceJoin announces a client without recording it, for one that is built into the daemon.
func (r *Registry) AnnounceJoin(name string) { r.announce(name, "join", "signon") }

// Leave signs a client off, and announces that if it was signed on.
func (r *Registry) Leave(name, reason string) {
	if r.online[name] {
		delete(r.online, name)
		r.announce(name, "leave", reason)
	}
}

// Online reports whether a client is signed on.
func (r *Registry) Online(name string) bool { return r.online[name] }

func (r *Registry) announce(name, status, info string) {
	r.out.Send(message.New("t", "hbapi-clstat", "st", status, "from_id", name, "to_id", name, "src", r.node, "info", info, "client_gen", "0"))
}

// reserved are the types of Heartbeat's messages in which the daemon speaks for itself.
var reserved = map[string]bool{
	"status": true, "starting": true, "shutdone": true, "resource": true, "stonith": true, "reqnodes": true, "repnodes": true,
	"ip-request": true, "ip-request-resp": true, "hbapi-clstat": true, "query-cstatus": true, "respond-cstatus": true, "hb_takeover": true,
	"addnode": true, "delnode": true, "setweight": true, "setsite": true,
}

// MaySend reports whether a client may send a message of type t.
func MaySend(t string) bool {
	ofDaemon := reserved[t] || transport.IsControl(t) || strings.HasPrefix(t, "hbd")
	return t != "" && !ofDaemon
}

// From makes m a message of a client to the clients with the same name, and returns it. It removes the header fields
// that only the daemon may set.
func From(name string, m *message.Message) *message.Message {
	for _, f := range []string{"seq", "hg", "ts", "ld", "ttl", "auth", "srcuuid", "destuuid"} {
		m.Del(f)
	}
	m.Set("from_id", name)
	m.Set("to_id", name)
	m.Set("client_gen", "0")
	return m
}

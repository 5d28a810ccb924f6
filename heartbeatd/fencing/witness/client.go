package witness

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Client asks a witness. Its methods never wait for the network.
type Client struct {
	host    string
	port    uint16
	cluster string
	nonce   string
	said    func(id uint64, a quorum.Answer)
	names   *resolve.Cache

	mu          sync.Mutex // guards the rest
	asker       quorum.Asker
	credentials [2]credentials // by keyKind
	kind        keyKind        // The last answer came with these keys.
	answered    bool           // The last request that was sent has an answer.
	encrypts    bool

	send chan quorum.Request
	conn net.PacketConn
}

// firstLookup is how often a question that could not be sent looks whether the witness's name has been resolved.
const firstLookup = 20 * time.Millisecond

// otherKeysAfter is how long a silent witness gets before it is asked with the other kind of keys. A single lost packet
// does not cause that, because the witness logs a request that it cannot verify.
const otherKeysAfter = 200 * time.Millisecond

// Dial makes a client for a node, whose run is a number that grows. addr is HOST:PORT. said is called with each answer.
func Dial(addr, cluster, node string, run uint64, keys *message.Keys, said func(id uint64, a quorum.Answer)) (*Client, error) {
	host, service, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	port, err := net.LookupPort("udp", service)
	if err != nil {
		return nil, err
	}
	conn, err := net.ListenPacket("udp", ":0")
	if err != nil {
		return nil, err
	}
	return &Client{host: host, port: uint16(port), cluster: cluster, nonce: hex(rand.Uint64()), said: said, names: resolve.Default,
		credentials: credentialsOf(keys), conn: conn, asker: quorum.Asker{Node: node, Run: run}, send: make(chan quorum.Request, 1)}, nil
}

// SetKeys replaces authkeys.
func (c *Client) SetKeys(k *message.Keys) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.credentials = credentialsOf(k)
}

// Ask puts a question; the one before it is over.
func (c *Client) Ask(id uint64, do quorum.Op) { c.AskAs(id, do, "") }

// AskAs is Ask with the node's state, for quorum.Request.Word.
func (c *Client) AskAs(id uint64, do quorum.Op, word string) {
	c.mu.Lock()
	c.asker.Word = word
	r := c.asker.Ask(id, do)
	c.mu.Unlock()
	c.put(r)
}

// Identify sets the fields of the following requests by which the witness tells this machine from a clone.
func (c *Client) Identify(host string, standing quorum.Standing, lease time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.asker.Host, c.asker.Standing, c.asker.Lease = host, standing, lease
}

// SetStateCounter sets quorum.Request.StateCounter for the following requests.
func (c *Client) SetStateCounter(value uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.asker.StateCounter = value
}

func (c *Client) put(r quorum.Request) {
	for {
		select {
		case c.send <- r:
			return
		default:
		}
		select {
		case <-c.send: // it is the newest that counts
		default:
		}
	}
}

// Run sends and receives until the context ends.
func (c *Client) Run(ctx context.Context) {
	done := make(chan struct{})
	go func() { c.receive(); close(done) }()
	var r quorum.Request
	var retry, otherKeys <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			_ = c.conn.Close()
			<-done
			return
		case r = <-c.send:
		case <-retry:
		case <-otherKeys:
			otherKeys = nil
			c.mu.Lock()
			kind, answered := c.kind, c.answered
			c.mu.Unlock()
			if !answered {
				c.sendToAll(r, kind.other())
			}
			continue
		}
		c.mu.Lock()
		kind, answered := c.kind, c.answered
		c.answered = false
		c.mu.Unlock()
		switch retry = nil; {
		case !c.sendToAll(r, kind):
			retry = time.After(firstLookup)
		case answered:
			otherKeys = nil
		case otherKeys == nil: // Frequent requests must not postpone it.
			otherKeys = time.After(otherKeysAfter)
		}
	}
}

// sendToAll sends a request to every known address of the witness, which acts on the first copy only. It never waits for a
// name server, and returns false if no address is known.
func (c *Client) sendToAll(r quorum.Request, kind keyKind) bool {
	addrs := c.names.Known("ip", c.host)
	if len(addrs) == 0 {
		return false
	}
	c.mu.Lock()
	frame := appendAsk(c.cluster, c.nonce, r, c.credentials[kind].keys)
	if c.encrypts {
		frame = encrypt(c.credentials[kind].keyring, c.cluster, frame)
	}
	c.mu.Unlock()
	for _, a := range addrs {
		_, _ = c.conn.WriteTo(frame, net.UDPAddrFromAddrPort(netip.AddrPortFrom(a, c.port))) // The missing answer shows a failure.
	}
	return true
}

// NameProblem says why the last lookup of the witness's name failed, or returns "".
func (c *Client) NameProblem() string { return c.names.Problem(c.host) }

// HasAddress reports whether any address of the witness is known.
func (c *Client) HasAddress() bool { return len(c.names.Known("ip", c.host)) > 0 }

func (c *Client) receive() {
	buf := make([]byte, maxPacket)
	for {
		n, _, err := c.conn.ReadFrom(buf)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			time.Sleep(10 * time.Millisecond)
			continue
		}
		c.mu.Lock()
		a, kind, ok := c.open(buf[:n])
		var id uint64
		var again *quorum.Request
		if ok {
			id, again = c.asker.Hear(a)
		}
		if id != 0 || again != nil {
			c.kind, c.answered = kind, true
		}
		c.mu.Unlock()
		switch {
		case again != nil:
			c.put(*again)
		case id != 0:
			c.said(id, a)
		}
	}
}

// open returns an answer to this client, and the keys that have signed it.
func (c *Client) open(packet []byte) (quorum.Answer, keyKind, bool) {
	for kind, with := range c.credentials {
		frame, _ := with.keyring.Open(packet)
		if a, nonce, err := parseSay(frame, with.keys); err == nil {
			return a, keyKind(kind), nonce == c.nonce
		}
	}
	return quorum.Answer{}, 0, false
}

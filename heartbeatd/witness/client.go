package witness

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/bucket"
	"example.org/classicha.git/heartbeatd/internal/resolve"
	"example.org/classicha.git/heartbeatd/internal/seal"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/quorum"
)

// Client asks a witness. Its methods never wait for the network.
type Client struct {
	host    string
	port    uint16
	cluster string
	nonce   string
	said    func(id uint64, a quorum.Answer)
	names   *resolve.Cache

	mu    sync.Mutex // guards the rest
	keys  *message.Keys
	asker quorum.Asker

	keyring  *seal.Keyring
	encrypts bool

	send chan quorum.Request
	conn net.PacketConn
}

// firstLookup is how often a question that could not be sent looks whether the witness's name has been resolved.
const firstLookup = 20 * time.Millisecond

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
		keys: keys, keyring: seal.NewKeyring(keys), conn: conn, asker: quorum.Asker{Node: node, Run: run}, send: make(chan quorum.Request, 1)}, nil
}

// SetKeys replaces authkeys.
func (c *Client) SetKeys(k *message.Keys) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.keys, c.keyring = k, seal.NewKeyring(k)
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
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			_ = c.conn.Close()
			<-done
			return
		case r = <-c.send:
		case <-retry:
		}
		if retry = nil; !c.sendToAll(r) {
			retry = time.After(firstLookup)
		}
	}
}

// sendToAll sends a request to every known address of the witness, which acts on the first copy only. It never waits for a
// name server, and returns false if no address is known.
func (c *Client) sendToAll(r quorum.Request) bool {
	addrs := c.names.Known("ip", c.host)
	if len(addrs) == 0 {
		return false
	}
	c.mu.Lock()
	frame := appendAsk(c.cluster, c.nonce, r, c.keys)
	if c.encrypts {
		frame = encrypt(c.keyring, c.cluster, frame)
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
		frame, _ := c.keyring.Open(buf[:n])
		a, nonce, err := parseSay(frame, c.keys)
		var id uint64
		var again *quorum.Request
		if err == nil && nonce == c.nonce {
			id, again = c.asker.Hear(a)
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

// Reached is for --check: whether the witness of a configuration answers.
func Reached(c *config.Config) bool {
	if c.HA == nil || c.Keys == nil {
		return true // something else is wrong
	}
	if c.Ext.Quorum.HasBucket() {
		return bucket.Check(context.Background(), c) == nil
	}
	_, answered := look(c.Ext.Quorum.WitnessAddr(), c.HA.Cluster, c.HA.Node, c.Keys, c.Ext.Encrypt, 3*time.Second)
	return answered
}

// DiskProblem is for --check: what the witness of a configuration says is wrong with its disk, or "".
func DiskProblem(c *config.Config) string {
	if c.HA == nil || c.Keys == nil || c.Ext.Quorum.HasBucket() {
		return ""
	}
	a, _ := look(c.Ext.Quorum.WitnessAddr(), c.HA.Cluster, c.HA.Node, c.Keys, c.Ext.Encrypt, 3*time.Second)
	return a.Disk
}

func look(addr, cluster, node string, keys *message.Keys, mode seal.Mode, limit time.Duration) (a quorum.Answer, answered bool) {
	heard := make(chan quorum.Answer, 1)
	c, err := Dial(addr, cluster, node+" (hb_check)", uint64(time.Now().UnixNano()), keys, func(_ uint64, a quorum.Answer) {
		select {
		case heard <- a:
		default:
		}
	})
	if err != nil {
		return a, false
	}
	ctx, stop := context.WithCancel(context.Background())
	over := make(chan struct{})
	go func() { c.Run(ctx); close(over) }()
	defer func() { stop(); <-over }()
	c.SetEncrypt(mode)
	for id := uint64(1); id <= 3; id++ {
		c.Ask(id, quorum.Look)
		select {
		case a = <-heard:
			return a, true
		case <-time.After(limit / 3):
		}
	}
	return a, false
}

// Package filecompare exchanges and compares the manifests of the files that must be equal on all nodes
// (docs/specs/haext.md, "Equal files").
//
// A node announces only the ID of its manifest. A peer whose own manifest has another ID fetches the manifest piece by
// piece, and compares the two. A node that announces no ID, such as an older release, is never sent a request and
// never reported.
package filecompare

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/manifest"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// The announcement and the messages.
const (
	Field = "hbd_files" // KEY:ID, where KEY is the number of the key with which the digests were made

	TypeRequest = "hbd_files_request" // has Field and fieldOffset
	TypePiece   = "hbd_files_piece"   // has these, fieldSize and fieldPiece
)

const (
	fieldOffset = "hbd_offset"
	fieldSize   = "hbd_size"
	fieldPiece  = "hbd_piece"

	unscanned = "pending" // is announced until the first scan has ended

	retry = 5 * time.Second // a request without an answer is repeated after this time
)

// Manifests is this node's manifest, once for each key of authkeys. The zero value has none.
type Manifests struct {
	current int
	byKey   map[int]sealed
}

// sealed is a manifest whose digests were made with one key.
type sealed struct {
	id       string // KEY:ID
	encoded  string
	manifest *manifest.Manifest
}

// Decode takes an encoded manifest for each key. A peer may sign with any of these keys, and this node signs with current.
// Without a manifest, the result stands for a first scan that has not ended.
func Decode(current int, encoded map[int]string) Manifests {
	all := Manifests{current, map[int]sealed{}}
	if len(encoded) == 0 {
		all.byKey[current] = sealed{id: unscanned}
	}
	for key, text := range encoded {
		m, err := manifest.Decode(text)
		if err != nil {
			m = manifest.Unreadable("their names are too long in total")
			text = m.Encode()
		}
		all.byKey[key] = sealed{strconv.Itoa(key) + ":" + manifest.ID(text), text, m}
	}
	return all
}

// comparableWith returns our manifest for the key of a peer's ID. Its manifest is nil if we lack that key.
func (all Manifests) comparableWith(id string) sealed {
	number, _, _ := strings.Cut(id, ":")
	key, err := strconv.Atoi(number)
	if err != nil {
		return sealed{}
	}
	return all.byKey[key]
}

// Cluster is what a Comparer can find out.
type Cluster interface {
	Now() time.Time
	Alive(node int) bool
	Proved(node int) bool // it has answered the replay challenge
	SendsAlerts(node int) bool
}

// Output is what a Comparer can do.
type Output interface {
	model.Logger
	model.Sender
}

// Comparer holds the manifests of all nodes and their differences.
type Comparer struct {
	*model.Layout
	cluster Cluster
	out     Output

	pieceSize int
	pause     time.Duration // between two requests

	ours  Manifests
	peers []peer // by node
}

// peer is what this node knows of a peer's files.
type peer struct {
	announced string
	known     sealed // the newest manifest that is complete

	fetching  string // the ID of the manifest that is being fetched
	received  []byte
	requestAt time.Time // zero: nothing is to be fetched

	serving sealed // what the peer is fetching; it stays the same although our files change meanwhile

	findings []finding
	compared bool // The files were found equal, or a finding was reported.
}

// New returns a Comparer without a manifest. Every message goes out on all media, so with a serial line the pieces must
// leave room for the heartbeats.
func New(layout *model.Layout, serial bool, keepalive time.Duration, cluster Cluster, out Output) *Comparer {
	c := &Comparer{Layout: layout, cluster: cluster, out: out, pieceSize: 1000, pause: 100 * time.Millisecond, peers: make([]peer, len(layout.Nodes))}
	if serial {
		c.pieceSize, c.pause = 256, max(2*time.Second, keepalive)
	}
	return c
}

// Set replaces this node's manifest.
func (c *Comparer) Set(ours Manifests) {
	c.ours = ours
	for _, node := range c.Others {
		c.update(node)
		c.compare(node)
	}
}

// Announcement returns the value of Field. It is empty if this node does not scan.
func (c *Comparer) Announcement() string { return c.ours.byKey[c.ours.current].id }

// Receive takes a peer's announcement.
func (c *Comparer) Receive(node int, id string) {
	switch p := &c.peers[node]; {
	case id == "", id == unscanned:
		*p = peer{announced: id}
	case id != p.announced:
		p.announced = id
		c.update(node)
	}
}

// Pending reports whether the first comparison with a node has no result yet. The node may have missed a change.
func (c *Comparer) Pending(node int) bool {
	p, own := &c.peers[node], c.Announcement()
	if p.compared || p.announced == "" || own == "" {
		return false
	}
	return p.announced == unscanned || own == unscanned || c.ours.comparableWith(p.announced).manifest != nil
}

// PeerRestarted discards what the previous incarnation of a node has sent.
func (c *Comparer) PeerRestarted(node int) { c.peers[node] = peer{} }

// update begins to fetch the announced manifest, unless it is known or equal to ours.
func (c *Comparer) update(node int) {
	p := &c.peers[node]
	switch ours := c.ours.comparableWith(p.announced); {
	case ours.manifest == nil:
	case p.announced == ours.id:
		p.known, p.fetching, p.received, p.requestAt = ours, "", nil, time.Time{}
		c.compare(node)
	case p.announced != p.known.id && p.requestAt.IsZero():
		p.requestAt = c.cluster.Now()
	}
}

// Timers sends the requests that are due, and logs the findings that have settled.
func (c *Comparer) Timers() {
	now := c.cluster.Now()
	for _, node := range c.Others {
		if p := &c.peers[node]; model.Due(now, p.requestAt) {
			p.requestAt = now.Add(retry)
			if len(p.received) == 0 {
				p.fetching = p.announced
			}
			if c.cluster.Alive(node) {
				c.out.Send(message.New("t", TypeRequest, "dest", c.Nodes[node], Field, p.fetching, fieldOffset, strconv.Itoa(len(p.received))))
			}
		}
		c.report(node)
	}
}

// Next returns when Timers has to be called, or the zero time.
func (c *Comparer) Next() (at time.Time) {
	for _, node := range c.Others {
		at = model.Earlier(at, c.peers[node].requestAt)
	}
	return at
}

// Requested answers with a piece of the requested manifest. If that one is gone, the answer begins the current one.
func (c *Comparer) Requested(from int, m *message.Message) {
	if from == c.Self || !c.cluster.Proved(from) {
		return
	}
	offset, err := strconv.Atoi(m.Get(fieldOffset))
	if err != nil || c.ours.byKey[c.ours.current].manifest == nil {
		return
	}
	p := &c.peers[from]
	if m.Get(Field) != p.serving.id || offset <= 0 || offset >= len(p.serving.encoded) {
		p.serving, offset = c.ours.byKey[c.ours.current], 0
	}
	text := p.serving.encoded
	c.out.Send(message.New("t", TypePiece, "dest", c.Nodes[from], Field, p.serving.id, fieldOffset, strconv.Itoa(offset),
		fieldSize, strconv.Itoa(len(text)), fieldPiece, text[offset:min(offset+c.pieceSize, len(text))]))
}

// PieceReceived handles TypePiece. It ignores a piece that was not requested.
func (c *Comparer) PieceReceived(from int, m *message.Message) {
	p, id := &c.peers[from], m.Get(Field)
	offset, err1 := strconv.Atoi(m.Get(fieldOffset))
	size, err2 := strconv.Atoi(m.Get(fieldSize))
	if p.requestAt.IsZero() || cmp.Or(err1, err2) != nil || size > manifest.MaxEncoded {
		return
	}
	if offset == 0 {
		p.fetching, p.received = id, nil
	}
	if id != p.fetching || offset != len(p.received) {
		return
	}
	p.received, p.requestAt = append(p.received, m.Get(fieldPiece)...), c.cluster.Now().Add(c.pause)
	if len(p.received) < size {
		return
	}
	theirs, err := manifest.Decode(string(p.received))
	if err != nil {
		theirs = manifest.Unreadable("its list of files is malformed")
	}
	p.known, p.fetching, p.received = sealed{id: id, manifest: theirs}, "", nil
	if id == p.announced {
		p.requestAt = time.Time{}
	}
	c.compare(from)
}

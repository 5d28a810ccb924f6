package cluster

import (
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/internal/manifest"
	"example.org/classicha.git/heartbeatd/message"
)

// This file exchanges the manifests of the files that must be equal on all nodes (docs/specs/haext.md, "Equal files").
//
// A node announces only the ID of its manifest. A peer whose own manifest has another ID fetches the manifest piece by
// piece, and filedrift.go compares the two. Nothing here influences where a group runs. A node that announces no ID, such
// as an older release, is never sent a request and never reported.

const (
	fieldFiles = "hbd_files" // KEY:ID, where KEY is the number of the key with which the digests were made

	typeFilesRequest = "hbd_files_request" // has fieldFiles and fieldOffset
	typeFilesPiece   = "hbd_files_piece"   // has these, fieldSize and fieldPiece

	fieldOffset = "hbd_offset"
	fieldSize   = "hbd_size"
	fieldPiece  = "hbd_piece"

	filesRetry = 5 * time.Second // a request without an answer is repeated after this time
)

// Files reports this node's manifest. NewFiles makes the event.
type Files struct {
	current int
	byKey   map[int]sealedFiles
}

func (Files) event() {}

// sealedFiles is a manifest whose digests were made with one key.
type sealedFiles struct {
	id       string // KEY:ID
	encoded  string
	manifest *manifest.Manifest
}

// NewFiles makes the event from an encoded manifest for each key of authkeys. A peer may sign with any of these keys, and
// this node signs with current. The work is done here so that it does not delay the caller of Step.
func NewFiles(current int, encoded map[int]string) Files {
	f := Files{current, map[int]sealedFiles{}}
	for key, text := range encoded {
		m, err := manifest.Decode(text)
		if err != nil {
			m = manifest.Unreadable("their names are too long in total")
			text = m.Encode()
		}
		f.byKey[key] = sealedFiles{strconv.Itoa(key) + ":" + manifest.ID(text), text, m}
	}
	return f
}

// announcement is the value of fieldFiles; it is empty before the first scan.
func (f Files) announcement() string { return f.byKey[f.current].id }

// comparableWith returns our manifest for the key of a peer's ID. Its manifest is nil if we lack that key.
func (f Files) comparableWith(id string) sealedFiles {
	number, _, _ := strings.Cut(id, ":")
	key, err := strconv.Atoi(number)
	if err != nil {
		return sealedFiles{}
	}
	return f.byKey[key]
}

// peerFiles is what this node knows of a peer's files.
type peerFiles struct {
	announced string
	known     sealedFiles // the newest manifest that is complete

	fetching  string // the ID of the manifest that is being fetched
	received  []byte
	requestAt time.Time // zero: nothing is to be fetched

	serving sealedFiles // what the peer is fetching; it stays the same although our files change meanwhile

	findings []fileFinding
}

func (n *Node) setFiles(f Files) {
	n.files = f
	for _, p := range n.others {
		n.updateFiles(p)
		n.compareFiles(p)
	}
}

// receiveFilesID takes the announcement from a status or a report.
func (n *Node) receiveFilesID(p *peer, id string) {
	f := &p.picture.files
	switch {
	case id == "":
		*f = peerFiles{}
	case id != f.announced:
		f.announced = id
		n.updateFiles(p)
	}
}

// updateFiles begins to fetch the announced manifest, unless it is known or equal to ours.
func (n *Node) updateFiles(p *peer) {
	f := &p.picture.files
	switch ours := n.files.comparableWith(f.announced); {
	case ours.manifest == nil:
	case f.announced == ours.id:
		f.known, f.fetching, f.received, f.requestAt = ours, "", nil, time.Time{}
		n.compareFiles(p)
	case f.announced != f.known.id && f.requestAt.IsZero():
		f.requestAt = n.now
	}
}

// filesPace returns the size of a piece and the pause between two requests. Every message goes out on all media, so with a
// serial line the pieces must leave room for the heartbeats.
func (n *Node) filesPace() (size int, pause time.Duration) {
	for _, w := range n.cfg.Ways {
		if w.Kind == "serial" {
			return 256, max(2*time.Second, n.cfg.Keepalive)
		}
	}
	return 1000, 100 * time.Millisecond
}

func (n *Node) fileTimers() {
	for _, p := range n.others {
		f := &p.picture.files
		if n.due(f.requestAt) {
			f.requestAt = n.now.Add(filesRetry)
			if len(f.received) == 0 {
				f.fetching = f.announced
			}
			if p.alive() {
				n.send(message.New("t", typeFilesRequest, "dest", p.name, fieldFiles, f.fetching, fieldOffset, strconv.Itoa(len(f.received))))
			}
		}
		n.reportFiles(p)
	}
}

// filesRequested answers with a piece of the requested manifest. If that one is gone, the answer begins the current one.
func (n *Node) filesRequested(p *peer, m *message.Message) {
	f := &p.picture.files
	offset, err := strconv.Atoi(m.Get(fieldOffset))
	if p == n.self || !p.Proved() || err != nil || n.files.announcement() == "" {
		return
	}
	if m.Get(fieldFiles) != f.serving.id || offset <= 0 || offset >= len(f.serving.encoded) {
		f.serving, offset = n.files.byKey[n.files.current], 0
	}
	size, _ := n.filesPace()
	text := f.serving.encoded
	n.send(message.New("t", typeFilesPiece, "dest", p.name, fieldFiles, f.serving.id, fieldOffset, strconv.Itoa(offset),
		fieldSize, strconv.Itoa(len(text)), fieldPiece, text[offset:min(offset+size, len(text))]))
}

func (n *Node) filesPieceReceived(p *peer, m *message.Message) {
	f, id := &p.picture.files, m.Get(fieldFiles)
	offset, err1 := strconv.Atoi(m.Get(fieldOffset))
	size, err2 := strconv.Atoi(m.Get(fieldSize))
	if p == n.self || f.requestAt.IsZero() || err1 != nil || err2 != nil || size > manifest.MaxEncoded {
		return
	}
	if offset == 0 {
		f.fetching, f.received = id, nil
	}
	if id != f.fetching || offset != len(f.received) {
		return
	}
	_, pause := n.filesPace()
	f.received, f.requestAt = append(f.received, m.Get(fieldPiece)...), n.now.Add(pause)
	if len(f.received) < size {
		return
	}
	theirs, err := manifest.Decode(string(f.received))
	if err != nil {
		theirs = manifest.Unreadable("its list of files is malformed")
	}
	f.known, f.fetching, f.received = sealedFiles{id: id, manifest: theirs}, "", nil
	if id == f.announced {
		f.requestAt = time.Time{}
	}
	n.compareFiles(p)
}

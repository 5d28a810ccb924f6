package export

import (
	"encoding/binary"
	"slices"
	"strings"
	"syscall"
)

// MetaContext is a kind of block status that clients can query, such as "base:allocation".
type MetaContext struct {
	Name string
	// Extents describes consecutive ranges from off on. They cover at least one block and at most n bytes; the
	// client asks again for the rest. If first is set, only the first one is used. Extents may wait for I/O.
	Extents func(off, n int64, first bool) ([]Extent, error)
}

// Extent is a range whose blocks have the same status. The context defines the flags.
type Extent struct {
	Len   int64
	Flags uint32
}

// maxExtents bounds the reply for one context.
const maxExtents = 4096

// metaRequest is the data of NBD_OPT_LIST_META_CONTEXT and NBD_OPT_SET_META_CONTEXT.
type metaRequest struct {
	name    string
	queries []string
}

func parseMeta(b []byte) (m metaRequest, ok bool) {
	if m.name, b, ok = cutString(b); !ok || len(b) < 4 {
		return m, false
	}
	count := binary.BigEndian.Uint32(b)
	for b = b[4:]; count > 0; count-- {
		var query string
		if query, b, ok = cutString(b); !ok {
			return m, false
		}
		m.queries = append(m.queries, query)
	}
	return m, len(b) == 0
}

// cutString removes a string with a 32-bit length from the start of b.
func cutString(b []byte) (s string, rest []byte, ok bool) {
	if len(b) < 4 {
		return "", nil, false
	}
	n := binary.BigEndian.Uint32(b)
	if uint64(n) > uint64(len(b)-4) {
		return "", nil, false
	}
	return string(b[4 : 4+n]), b[4+n:], true
}

// lists reports whether a listing includes the context. Only a listing accepts a prefix such as "base:".
func (m metaRequest) lists(context string) bool {
	return len(m.queries) == 0 || slices.ContainsFunc(m.queries, func(q string) bool {
		return q == context || strings.HasSuffix(q, ":") && strings.HasPrefix(context, q)
	})
}

// replyMeta lists or selects contexts. The ID of a selected context is its index in a.contexts.
func (a *agreed) replyMeta(opt uint32, data []byte, name string, offered []MetaContext) (reply []byte) {
	if opt == optSetMetaContext {
		a.contexts = nil // even a selection that fails replaces the previous one
	}
	m, valid := parseMeta(data)
	switch {
	case len(offered) == 0:
		return appendOptionReply(nil, opt, repErrUnsup, nil)
	case !valid, opt == optSetMetaContext && !a.structured:
		return appendOptionReply(nil, opt, repErrInvalid, nil)
	case !known(m.name, name):
		return appendOptionReply(nil, opt, repErrUnknown, nil)
	}
	add := func(id int, c MetaContext) {
		reply = appendOptionReply(reply, opt, repMetaContext, append(binary.BigEndian.AppendUint32(nil, uint32(id)), c.Name...))
	}
	for _, c := range offered {
		switch {
		case opt == optListMetaContext && m.lists(c.Name):
			add(0, c)
		case opt == optSetMetaContext && slices.Contains(m.queries, c.Name):
			add(len(a.contexts), c)
			a.contexts = append(a.contexts, c)
		}
	}
	return appendOptionReply(reply, opt, repAck, nil)
}

// blockStatus answers NBD_CMD_BLOCK_STATUS. It runs in the reader, so a connection has one query at a time.
func (c *conn) blockStatus(j *job) {
	reply, err := c.statusChunks(j.cmd)
	if err != nil {
		reply = appendErrorChunk(nil, j.cmd.cookie, err)
	}
	c.out.put(&piece{job: j, head: reply, last: true})
}

func (c *conn) statusChunks(cmd command) (reply []byte, err error) {
	off, n := int64(cmd.off), int64(cmd.length)
	if cmd.flags&^cmdFlagReqOne != 0 || !c.backend.Info().InRange(off, n) {
		return nil, syscall.EINVAL
	}
	limit := maxExtents
	if cmd.flags&cmdFlagReqOne != 0 {
		limit = 1
	}
	for id, context := range c.contexts {
		extents, err := context.Extents(off, n, limit == 1)
		if err != nil {
			return nil, err
		}
		extents = extents[:min(len(extents), limit)]
		var flags uint16
		if id == len(c.contexts)-1 {
			flags = chunkDone
		}
		reply = appendChunk(reply, flags, chunkBlockStatus, cmd.cookie, 4+8*len(extents))
		reply = binary.BigEndian.AppendUint32(reply, uint32(id))
		for _, e := range extents {
			reply = binary.BigEndian.AppendUint32(reply, uint32(e.Len))
			reply = binary.BigEndian.AppendUint32(reply, e.Flags)
		}
	}
	return reply, nil
}

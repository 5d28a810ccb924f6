package export

import (
	"bytes"
	"encoding/binary"
	"testing"
)

func appendMeta(name string, queries ...string) []byte {
	b := append(binary.BigEndian.AppendUint32(nil, uint32(len(name))), name...)
	b = binary.BigEndian.AppendUint32(b, uint32(len(queries)))
	for _, q := range queries {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(q))), q...)
	}
	return b
}

func TestMetaContextOptions(t *testing.T) {
	offered := []MetaContext{{Name: "base:allocation"}, {Name: "qemu:dirty-bitmap:a"}}
	a := agreed{structured: true}
	for _, step := range []struct {
		name            string
		option          uint32
		data            []byte
		named, selected int
		last            uint32
	}{
		{"list all", optListMetaContext, appendMeta(""), 2, 0, repAck},
		{"select twice", optSetMetaContext, appendMeta("x", "base:allocation", "base:allocation", "y:z"), 1, 1, repAck},
		{"a listing keeps the selection", optListMetaContext, appendMeta("", "qemu:"), 1, 1, repAck},
		{"a failure clears the selection", optSetMetaContext, appendMeta("other", "base:allocation"), 0, 0, repErrUnknown},
		{"a prefix selects nothing", optSetMetaContext, appendMeta("", "base:"), 0, 0, repAck},
		{"truncated", optSetMetaContext, appendMeta("", "base:")[:13], 0, 0, repErrInvalid},
	} {
		reply := a.replyMeta(step.option, step.data, "x", offered)
		named := bytes.Count(reply, []byte(offered[0].Name)) + bytes.Count(reply, []byte(offered[1].Name))
		if named != step.named || len(a.contexts) != step.selected || !bytes.HasSuffix(reply, appendOptionReply(nil, step.option, step.last, nil)) {
			t.Errorf("%s: %d contexts are selected after the reply %q", step.name, len(a.contexts), reply)
		}
	}
}

func FuzzMeta(f *testing.F) {
	f.Add(appendMeta("drbd0", "base:allocation", ""))
	f.Add([]byte{0, 0, 0, 0, 255, 255, 255, 255})
	f.Fuzz(func(t *testing.T, b []byte) {
		if m, ok := parseMeta(b); ok && !bytes.Equal(appendMeta(m.name, m.queries...), b) {
			t.Errorf("%x was read as %q", b, m)
		}
	})
}

package bucket

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// The object is a signed message of this type and version; see docs/specs/arbitration.md.
const (
	objectType    = "hbw_state"
	objectVersion = "1"
)

var errUnsigned = errors.New("the witness's object is damaged, or is not signed with a key of this node")

// encode adds host, by which a node notices a clone of itself.
func encode(o quorum.Object, host string, keys *message.Keys) []byte {
	m := message.New("t", objectType, "version", objectVersion, "counter", strconv.FormatUint(o.Counter, 10),
		"src", o.Writer, "run", strconv.FormatUint(o.Run, 10), "waiting", strconv.FormatBool(o.Waiting))
	for _, field := range [][2]string{{"host", host}, {"holder", o.Holder}, {"not_alone", o.NotAlone}} {
		if field[1] != "" {
			m.Set(field[0], field[1])
		}
	}
	if o.StateCounter > 0 {
		m.Set("state_counter", strconv.FormatUint(o.StateCounter, 10))
	}
	return m.AppendNetstring(nil, keys, false)
}

// decode returns errUnsigned for an object that the nodes may replace, and another error for one that they must keep.
func decode(data []byte, keys *message.Keys, nodes []string) (o quorum.Object, host string, err error) {
	m, _, err := message.Parse(data, keys)
	if err != nil {
		if m, _, err := message.Parse(data, nil); err == nil && !slices.Contains(nodes, m.Get("src")) {
			return o, "", errors.New("another cluster uses this bucket and prefix; choose another prefix")
		}
		return o, "", errUnsigned
	}
	if v := m.Get("version"); m.Get("t") == objectType && v != objectVersion {
		return o, "", fmt.Errorf("the witness's object has the unknown format %.8q; upgrade heartbeatd", v)
	}
	counter, err1 := strconv.ParseUint(m.Get("counter"), 10, 63)
	run, err2 := strconv.ParseUint(m.Get("run"), 10, 64)
	waiting, err3 := strconv.ParseBool(m.Get("waiting"))
	state, err4 := strconv.ParseUint(cmp.Or(m.Get("state_counter"), "0"), 10, 63)
	if cmp.Or(err1, err2, err3, err4) != nil || m.Get("t") != objectType {
		return o, "", errUnsigned
	}
	o = quorum.Object{Counter: counter, Writer: m.Get("src"), Run: run, Holder: m.Get("holder"), Waiting: waiting, NotAlone: m.Get("not_alone"), StateCounter: state}
	return o, m.Get("host"), nil
}

// Package witness is the third machine of a cluster of two nodes, and the way to it: one UDP packet for a question, one for
// the answer, signed as heartbeats are, but with keys of its own. What is decided is decided in heartbeatd/cluster/quorum.
//
// A question has the run of the witness, and a number that grows; an answer repeats what the question had. So a recording
// moves no baton, and tells no node anything.
package witness

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Types of the two messages.
const (
	typeAsk = "hbw_ask"
	typeSay = "hbw_say"
)

// maxPacket is more than a question or an answer has.
const maxPacket = 2048

var (
	errWire = errors.New("not a witness message")
	// errNotForUs is a well-formed message of another type. Nodes broadcast their heartbeats to the same port.
	errNotForUs = errors.New("not a witness request")
)

func appendAsk(cluster, nonce string, r quorum.Request, keys *message.Keys) []byte {
	m := message.New("t", typeAsk, "cluster", cluster, "src", r.Node, "do", string(r.Do), "run", hex(r.Run), "number", hex(r.Number), "nonce", nonce)
	if r.Witness != "" {
		m.Set("witness", r.Witness)
	}
	if r.Word != "" {
		m.Set("word", r.Word)
	}
	setStateCounter(m, r.StateCounter)
	if r.Host != "" {
		m.Set("host", r.Host)
		m.Set("standing", strconv.Itoa(int(r.Standing)))
		m.Set("lease", strconv.FormatInt(r.Lease.Milliseconds(), 10))
	}
	return m.AppendNetstring(nil, keys, false)
}

func parseAsk(frame []byte, keys *message.Keys) (r quorum.Request, nonce string, err error) {
	m, _, err := message.Parse(frame, keys)
	if err != nil {
		return r, "", err
	}
	run, number, err := numbers(m)
	r = quorum.Request{Node: m.Get("src"), Do: quorum.Op(m.Get("do")), Run: run, Number: number, Witness: m.Get("witness"), Word: m.Get("word")}
	if err != nil || m.Get("t") != typeAsk || r.Node == "" || len(r.Node) > 255 || r.Do != quorum.Look && r.Do != quorum.Take && r.Do != quorum.Free {
		return r, "", errWire
	}
	r.StateCounter = stateCounter(m)
	if r.Host = m.Get("host"); r.Host != "" {
		standing, err1 := strconv.ParseInt(m.Get("standing"), 10, 8)
		lease, err2 := strconv.ParseUint(m.Get("lease"), 10, 32)
		if err1 != nil || err2 != nil {
			return r, "", errWire
		}
		r.Standing, r.Lease = quorum.Standing(standing), time.Duration(lease)*time.Millisecond
	}
	return r, m.Get("nonce"), nil
}

func appendSay(nonce string, a quorum.Answer, keys *message.Keys) []byte {
	m := message.New("t", typeSay, "run", hex(a.Run), "number", hex(a.Number), "witness", a.Witness, "nonce", nonce)
	if a.Holder != "" {
		m.Set("holder", a.Holder)
	}
	if a.Done {
		m.Set("done", "1")
	}
	if a.Waiting {
		m.Set("waiting", "1")
	}
	if a.Disk != "" {
		m.Set("disk", a.Disk)
	}
	if a.Refused {
		m.Set("refused", "1")
	}
	if a.Duplicate != "" {
		m.Set("duplicate", a.Duplicate)
	}
	setStateCounter(m, a.StateCounter)
	return m.AppendNetstring(nil, keys, false)
}

func parseSay(frame []byte, keys *message.Keys) (a quorum.Answer, nonce string, err error) {
	m, _, err := message.Parse(frame, keys)
	if err != nil {
		return a, "", err
	}
	run, number, err := numbers(m)
	// The node repeats this field in a request that it may sign with the cluster's key, so it must not be free text.
	if err != nil || m.Get("t") != typeSay || strings.Trim(m.Get("witness"), "0123456789abcdef.") != "" {
		return a, "", errWire
	}
	return quorum.Answer{Run: run, Number: number, Witness: m.Get("witness"), Holder: m.Get("holder"), Done: m.Get("done") == "1",
		Waiting: m.Get("waiting") == "1", Disk: m.Get("disk"), Refused: m.Get("refused") == "1", Duplicate: m.Get("duplicate"),
		StateCounter: stateCounter(m)}, m.Get("nonce"), nil
}

func numbers(m *message.Message) (run, number uint64, err error) {
	run, err = strconv.ParseUint(m.Get("run"), 16, 64)
	if err == nil {
		number, err = strconv.ParseUint(m.Get("number"), 16, 64)
	}
	return run, number, err
}

func setStateCounter(m *message.Message, value uint64) {
	if value > 0 {
		m.Set("state_counter", hex(value))
	}
}

// stateCounter returns 0 if the field is missing or malformed.
func stateCounter(m *message.Message) uint64 {
	value, err := strconv.ParseUint(m.Get("state_counter"), 16, 62)
	if err != nil {
		return 0
	}
	return value
}

func hex(v uint64) string { return strconv.FormatUint(v, 16) }

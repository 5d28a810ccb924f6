package hosttest

import (
	"hash/maphash"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/config"
)

// A scenario has thousands of runs with few different files, so each text is parsed once, for the twin and for the verb.

var (
	seed    = maphash.MakeSeed()
	answers sync.Map // by question
)

type question struct {
	parser, node string
	texts, env   uint64
}

type answer struct {
	value any
	err   error
	uses  atomic.Uint64
}

// Parsed implements files.Memo. It compares a result with a new one at its 4th, 64th and 1024th use.
func (n *Node) Parsed(parser string, texts files.Set, parse func() (any, error)) (any, error) {
	q := question{parser: parser, node: n.Name, env: n.envDigest()}
	for name, text := range texts {
		q.texts += maphash.Comparable(seed, [2]string{name, text})
	}
	known, ok := answers.Load(q)
	if !ok {
		value, err := parse()
		known, _ = answers.LoadOrStore(q, &answer{value: value, err: err})
	}
	a := known.(*answer)
	if uses := a.uses.Add(1); uses == 4 || uses == 64 || uses == 1024 {
		if value, _ := parse(); !reflect.DeepEqual(value, a.value) {
			panic("a caller has changed the result of " + parser + ", or it depends on more than envDigest covers")
		}
	}
	return a.value, a.err
}

func parseOnce[T any](n *Node, parser string, texts files.Set, parse func() (T, error)) (T, error) {
	value, err := n.Parsed(parser, texts, func() (any, error) { return parse() })
	return value.(T), err
}

// envDigest covers all that Env and DRBDEnv reveal about a node.
func (n *Node) envDigest() (sum uint64) {
	for name := range n.Units {
		sum += maphash.String(seed, name)
	}
	for name, text := range n.Files {
		if !strings.HasPrefix(name, config.StateDir) && !strings.HasPrefix(name, Dir) {
			sum += maphash.Comparable(seed, [2]string{name, text})
		}
	}
	return sum
}

// parseDRBD reads a text as the node's drbd.conf. The result is nil after a syntax error.
func (n *Node) parseDRBD(text string) *drbd.Config {
	conf, _ := parseOnce(n, "drbdadm", map[string]string{"": text}, func() (*drbd.Config, error) {
		conf, _ := drbd.Parse("/etc/drbd.conf", []byte(text), n.DRBDEnv())
		return conf, nil
	})
	return conf
}

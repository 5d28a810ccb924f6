package bucket

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/netaddr/nstest"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/tests/kit/s3test"
	"example.org/classicha.git/tests/kit/testkit"
)

const objectKey = "shop/linux-ha.witness"

// amazon follows Amazon's description of conditional writes. It checks no signature.
type amazon struct {
	mu      sync.Mutex
	objects map[string][2]string // These are the content and the number of its upload.
	uploads int
	ignores string // It does not enforce this header.
}

func (a *amazon) RoundTrip(r *http.Request) (*http.Response, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	r.Header.Del(a.ignores)
	w := httptest.NewRecorder()
	o, exists := a.objects[r.URL.Path]
	etag, match := fmt.Sprintf(`"%.16x"`, sha256.Sum256([]byte(o[0]))), r.Header.Get("If-Match")
	switch {
	case r.Method == http.MethodDelete:
		delete(a.objects, r.URL.Path)
	case !exists && (r.Method == http.MethodGet || match != ""):
		return s3test.Refuse(http.StatusNotFound, "NoSuchKey")(r, nil), nil
	case r.Method == http.MethodGet:
		w.Header().Set("ETag", etag)
		w.Header().Set("X-Amz-Version-Id", o[1])
		_, _ = w.WriteString(o[0])
	case exists && r.Header.Get("If-None-Match") == "*", match != "" && match != etag:
		return s3test.Refuse(http.StatusPreconditionFailed, "PreconditionFailed")(r, nil), nil
	default:
		data, _ := io.ReadAll(r.Body)
		a.uploads++
		a.objects[r.URL.Path] = [2]string{string(data), fmt.Sprint(a.uploads)}
	}
	return w.Result(), nil
}

// Do is that of s3test.Server.
func (a *amazon) Do(method, key, body string) (string, error) {
	response, _ := a.RoundTrip(httptest.NewRequestWithContext(context.Background(), method, "/"+s3test.Bucket+"/"+key, strings.NewReader(body)))
	defer func() { _ = response.Body.Close() }()
	data, err := io.ReadAll(response.Body)
	return string(data), err
}

type store interface {
	http.RoundTripper
	Do(method, key, body string) (string, error)
}

func newAmazon() *amazon { return &amazon{objects: map[string][2]string{}} }

func realStore(t *testing.T, program s3test.Program) store {
	t.Helper()
	testkit.NeedSystem(t)
	return s3test.Start(t, program, nstest.New(t).Do)
}

// rig is a store behind a proxy, and a configuration that uses it.
type rig struct {
	*s3test.Proxy
	t     *testing.T
	store store
	conf  config.Config
}

func newRig(t *testing.T, s store) *rig {
	t.Helper()
	r := &rig{Proxy: s3test.NewProxy(t, s), t: t, store: s}
	front := httptest.NewServer(r.Proxy)
	t.Cleanup(front.Close)
	r.conf = config.Config{Keys: keys(t, "auth 1\n1 sha1 first-secret\n"), Ext: &config.Ext{}, HA: &config.HA{Cluster: "linux-ha", Node: "a", Nodes: []string{"a", "b"}}}
	r.conf.Ext.Quorum.Bucket = config.Bucket{Endpoint: front.URL, Path: s3test.Bucket + "/shop", Secrets: filepath.Join(t.TempDir(), "secrets")}
	r.writeSecrets(s3test.Secrets)
	r.do(http.MethodDelete, "")
	return r
}

func keys(t testing.TB, text string) *message.Keys {
	t.Helper()
	k, found := config.ParseAuthkeys("authkeys", []byte(text), 0o600)
	if found.Refused() {
		t.Fatal(found)
	}
	return k
}

func (r *rig) writeSecrets(text string) {
	if err := os.WriteFile(r.conf.Ext.Quorum.Bucket.Secrets, []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

// do changes or reads the witness's object as an operator would.
func (r *rig) do(method, body string) string {
	r.t.Helper()
	text, err := r.store.Do(method, objectKey, body)
	if err != nil {
		r.t.Fatal(err)
	}
	return text
}

// node is a running Client.
type node struct {
	*Client
	t        *testing.T
	id       uint64
	standing quorum.Standing
	said     chan cluster.WitnessSaid
	recorded atomic.Pointer[Unsafe]
	seen     atomic.Pointer[quorum.Version]
}

func (r *rig) start(name, host string, seen quorum.Version) *node {
	ha := *r.conf.HA
	ha.Node = name
	n := &node{t: r.t, said: make(chan cluster.WitnessSaid, 100), standing: quorum.WithPeer}
	n.Client = New(Options{Bucket: r.conf.Ext.Quorum.Bucket, HA: &ha, Host: host, Run: uint64(time.Now().UnixNano()), Seen: seen, Warn: func(string) {},
		SaveUnsafe: n.recorded.Store, Save: func(v quorum.Version) { n.seen.Store(&v) }, Deliver: func(s cluster.WitnessSaid) { n.said <- s }}, r.conf.Keys)
	var running sync.WaitGroup
	running.Go(func() { n.Run(r.t.Context()) })
	r.t.Cleanup(running.Wait)
	return n
}

// pair returns two nodes that have read a free vote.
func (r *rig) pair() (a, b *node) {
	r.t.Helper()
	a, b = r.start("a", "host-a", quorum.Version{}), r.start("b", "host-b", quorum.Version{})
	a.expect(quorum.Look, quorum.Both, "waiting")
	b.expect(quorum.Look, quorum.Both, "free")
	a.expect(quorum.Look, quorum.Both, "free")
	return a, b
}

func (n *node) send(do quorum.Op, word quorum.Word) {
	n.id++
	n.Ask(cluster.AskWitness{ID: n.id, Do: do, Word: word.String(), Standing: n.standing})
}

// answer returns the holder, "free", "waiting", "clone" or the failure.
func (n *node) answer() string {
	for timeout := time.After(time.Minute); ; {
		select {
		case <-timeout:
			return "no answer"
		case s := <-n.said:
			switch {
			case s.ID != n.id:
				continue
			case s.Failure != "":
				return "failure: " + s.Failure
			case s.Duplicate != "":
				return "clone"
			case s.Waiting:
				return "waiting"
			case s.Holder == "":
				return "free"
			}
			return "holder " + s.Holder
		}
	}
}

func (n *node) expect(do quorum.Op, word quorum.Word, want string) {
	n.t.Helper()
	n.send(do, word)
	if got := n.answer(); !strings.Contains(got, want) || strings.Contains(got, s3test.AccessKey) {
		n.t.Fatalf("%s: %s in the state %s: got %q, want %q", n.opt.HA.Node, do, word, got, want)
	}
}

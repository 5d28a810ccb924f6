package bucket

import (
	"errors"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/fencing/bucket/s3"
	"example.org/classicha.git/tests/kit/s3test"
)

const (
	look, take, free = quorum.Look, quorum.Take, quorum.Free
	both, alone      = quorum.Both, quorum.Alone
)

// scenarios run on the stand-in for Amazon and on a real server.
var scenarios = map[string]func(*rig){
	"one of two concurrent requests wins": func(r *rig) {
		a, b := r.pair()
		for range 20 {
			a.send(take, both)
			b.send(take, both)
			if first, second := a.answer(), b.answer(); first != second || !strings.HasPrefix(first, "holder") {
				r.t.Fatalf("the answers are %q and %q, want one holder", first, second)
			}
			a.expect(free, both, "")
			b.expect(free, both, "free")
		}
	},
	"a node reads what became of a write whose answer was lost": func(r *rig) {
		a, b := r.pair()
		r.Set(onPut(func(_ *http.Request, forward func() *http.Response) *http.Response { forward(); return nil }))
		a.expect(take, both, "holder a")
		b.expect(take, both, "holder a")
	},
	"a late write does not return the vote of a rebooted node": func(r *rig) {
		a, b := r.pair()
		a.expect(take, both, "holder a")
		late := make(chan func() *http.Response, 1)
		r.Set(onPut(func(_ *http.Request, forward func() *http.Response) *http.Response { late <- forward; return nil }))
		a.expect(free, both, "does not answer within 1.5s")
		r.Set(nil)
		r.start("a", "next-boot", *a.seen.Load()).expect(take, both, "holder a")
		if response := (<-late)(); response.StatusCode != http.StatusPreconditionFailed { //nolint:bodyclose // The body is in memory.
			r.t.Errorf("the late write got the status %d", response.StatusCode)
		}
		b.expect(take, both, "holder a")
	},
	"a deleted object is no free vote": func(r *rig) {
		a, b := r.pair()
		a.expect(take, both, "holder a")
		r.do(http.MethodDelete, "")
		b.expect(take, both, "waiting")
		a.expect(take, alone, "holder a")
		b.expect(take, both, "holder a")
	},
	"a restored object is no free vote, also after a reboot": func(r *rig) {
		a, b := r.pair()
		backup := r.do(http.MethodGet, "")
		a.expect(take, both, "holder a")
		time.Sleep(time.Second) // This is the resolution of Last-Modified.
		r.do(http.MethodPut, backup)
		r.start("b", "next-boot", *b.seen.Load()).expect(take, both, "waiting")
		a.expect(take, alone, "holder a")
	},
	"only a node that has its peer replaces a damaged object": func(r *rig) {
		a, b := r.pair()
		r.do(http.MethodPut, strings.Replace(r.do(http.MethodGet, ""), "false", "falsE", 1))
		b.standing = quorum.KnewPeer
		b.expect(take, both, "is damaged, or is not signed")
		a.expect(look, both, "waiting")
		b.expect(look, both, "free")
	},
	"the vote survives a change of authkeys": func(r *rig) {
		a, b := r.pair()
		a.expect(take, both, "holder a")
		a.SetKeys(keys(r.t, "auth 2\n1 sha1 first-secret\n2 sha1 second-secret\n"))
		if got := a.answer(); got != "holder a" {
			r.t.Fatalf("after SetKeys: got %q", got)
		}
		b.keys.Store(keys(r.t, "auth 2\n2 sha1 second-secret\n"))
		b.expect(take, both, "holder a")
	},
	"the vote survives a change of authkeys during an outage": func(r *rig) {
		a, b := r.pair()
		next := keys(r.t, "auth 2\n2 sha1 second-secret\n")
		b.keys.Store(next)
		b.expect(take, both, "holder b")
		a.keys.Store(next)
		a.expect(take, both, "holder b")
	},
	"the object of another cluster is kept": func(r *rig) {
		r.pair()
		before := r.do(http.MethodGet, "")
		r.conf.Keys, r.conf.HA.Nodes = keys(r.t, "auth 1\n1 sha1 other-secret\n"), []string{"c", "d"}
		r.start("c", "host-c", quorum.Version{}).expect(look, both, "another cluster")
		if err := Check(r.t.Context(), &r.conf); err == nil || r.do(http.MethodGet, "") != before {
			r.t.Errorf("Check returns %v; want an error and the same object", err)
		}
	},
	"a clone is reported": func(r *rig) {
		a, _ := r.pair()
		r.start("a", "host-clone", *a.seen.Load()).expect(take, both, "holder a")
		a.expect(look, both, "clone")
	},
}

func onPut(f s3test.Fault) s3test.Fault {
	return func(r *http.Request, forward func() *http.Response) *http.Response {
		if r.Method == http.MethodPut {
			return f(r, forward)
		}
		return forward()
	}
}

func TestScenarios(t *testing.T) {
	t.Parallel()
	for name, run := range scenarios {
		t.Run(name, func(t *testing.T) { run(newRig(t, newAmazon())) })
	}
}

func TestSeaweedFS(t *testing.T) {
	t.Parallel()
	server := realStore(t, s3test.SeaweedFS)
	for name, run := range scenarios {
		t.Run(name, func(t *testing.T) { run(newRig(t, server)) })
	}
	checkRefusals(t, server)
}

// This release lets If-Match create a missing object. TestEachRuleOfBucketIsNeeded shows two owners in such a store.
func TestMinIOIsRefused(t *testing.T) {
	t.Parallel()
	server := realStore(t, s3test.MinIO)
	r := newRig(t, server)
	r.start("a", "host-a", quorum.Version{}).expect(take, alone, "If-Match succeeds although the object is missing")
	checkRefusals(t, server)
	synctest.Test(t, func(t *testing.T) { // The clock shows the year 2000 here.
		if err := Check(t.Context(), &r.conf); err == nil || !strings.Contains(err.Error(), "set the clock") {
			t.Errorf("with a wrong clock: got %v", err)
		}
	})
}

// checkRefusals compares our explanations with the errors of a real server.
func checkRefusals(t *testing.T, server store) {
	t.Helper()
	r := newRig(t, server)
	for _, secrets := range []string{strings.Replace(s3test.Secrets, "AKIA", "AKIB", 1), strings.Replace(s3test.Secrets, "wJal", "wrong", 1)} {
		r.writeSecrets(secrets)
		if err := Check(t.Context(), &r.conf); err == nil || !strings.Contains(err.Error(), "rejects the credentials") {
			t.Errorf("with wrong credentials: got %v", err)
		}
	}
}

func TestStoreThatIgnoresConditionsIsRefused(t *testing.T) {
	for _, header := range []string{"If-Match", "If-None-Match"} {
		s := newAmazon()
		r := newRig(t, s)
		if err := Check(t.Context(), &r.conf); err != nil || len(s.objects) > 0 {
			t.Fatalf("a correct store: got %v, and the objects %v remain", err, s.objects)
		}
		a, _ := r.pair()
		s.ignores = header
		if err := Check(t.Context(), &r.conf); !errors.Is(err, s3.ErrUnsafe) {
			t.Errorf("without %s: got %v", header, err)
		}
		a.expect(look, both, "free")
		a.testedAt = a.testedAt.Add(-testEvery)
		a.expect(look, both, "ignores the conditions")
		a.expect(take, both, "ignores the conditions")
	}
}

// This store checks each condition, but not atomically with its write.
func TestStoreWithoutLockingIsRefused(t *testing.T) {
	r := newRig(t, newAmazon())
	r.Set(onPut(func(request *http.Request, forward func() *http.Response) *http.Response {
		if !strings.Contains(request.Header.Get("If-Match"), "00000000") {
			request.Header.Del("If-Match")
		}
		return forward()
	}))
	if err := Check(t.Context(), &r.conf); !errors.Is(err, s3.ErrUnsafe) || !strings.Contains(err.Error(), "concurrent") {
		t.Errorf("got %v", err)
	}
}

func TestFailuresNameTheirCause(t *testing.T) {
	for cause, fault := range map[string]s3test.Fault{
		"limits the rate of requests (HTTP 503 SlowDown)": s3test.Refuse(http.StatusServiceUnavailable, "SlowDown"),
		"conflicting writes (HTTP 409":                    onPut(s3test.Refuse(http.StatusConflict, "ConditionalRequestConflict")),
		"have expired":                                    s3test.Refuse(http.StatusBadRequest, "ExpiredToken"),
		"access is denied":                                onPut(s3test.Refuse(http.StatusForbidden, "AccessDenied")),
		"the bucket does not exist":                       s3test.Refuse(http.StatusNotFound, "NoSuchBucket"),
		"another region":                                  s3test.Refuse(http.StatusMovedPermanently, "PermanentRedirect"),
		"reports an error (HTTP 404)":                     s3test.Refuse(http.StatusNotFound, "<html>"),
		"has no ETag":                                     s3test.Refuse(http.StatusOK, ""),
	} {
		r := newRig(t, newAmazon())
		a, _ := r.pair()
		r.Set(fault)
		a.expect(take, both, cause)
		r.Set(nil)
		a.expect(take, both, "holder a")
	}
}

func TestNewCredentialsNeedNoReload(t *testing.T) {
	r := newRig(t, newAmazon())
	a, _ := r.pair()
	r.Set(func(request *http.Request, forward func() *http.Response) *http.Response {
		if !strings.Contains(request.Header.Get("Authorization"), "NEWID") {
			return s3test.Refuse(http.StatusForbidden, "InvalidAccessKeyId")(request, nil)
		}
		return forward()
	})
	r.writeSecrets(strings.Replace(s3test.Secrets, s3test.AccessKey, "NEWID", 1))
	a.expect(take, both, "holder a")
	if err := os.Chmod(r.conf.Ext.Quorum.Bucket.Secrets, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := Check(t.Context(), &r.conf); err == nil || !strings.Contains(err.Error(), "chmod 600") {
		t.Errorf("with a public file: got %v", err)
	}
}

// The core repeats its request twice a second. It would never get an answer from a slower store otherwise.
func TestAnswerCountsForRepeatedRequest(t *testing.T) {
	r := newRig(t, newAmazon())
	a, _ := r.pair()
	var held atomic.Bool
	arrived, release := make(chan struct{}), make(chan struct{})
	r.Set(func(_ *http.Request, forward func() *http.Response) *http.Response {
		if !held.Swap(true) {
			close(arrived)
			<-release
		}
		return forward()
	})
	a.send(take, both)
	<-arrived
	a.send(take, both)
	close(release)
	if said := <-a.said; said.ID != a.id || said.Holder != "a" {
		t.Errorf("got %+v, want the vote for request %d", said, a.id)
	}
}

func TestIdleClusterStaysWithinItsRequests(t *testing.T) {
	r := newRig(t, newAmazon())
	a, _ := r.pair()
	count := func() int64 { r.Requests.Store(0); a.expect(look, both, "free"); return r.Requests.Load() }
	poll := count()
	a.testedAt = a.testedAt.Add(-testEvery)
	const day = 24 * time.Hour
	if test := count() - poll; test == 0 || 2*(poll*int64(day/Poll)+test*int64(day/testEvery)) > 10000 {
		t.Errorf("a poll takes %d requests and a test %d, which is more than 10,000 a day for two nodes", poll, test)
	}
}

func FuzzObject(f *testing.F) {
	k := keys(f, "auth 1\n1 sha1 secret\n")
	f.Add(encode(quorum.Object{Counter: 3, Writer: "a", Run: 9, Holder: "b", Waiting: true, NotAlone: "a"}, "host", k))
	f.Fuzz(func(t *testing.T, data []byte) {
		if o, host, err := decode(data, k, []string{"a"}); err == nil {
			if again, _, err := decode(encode(o, host, k), k, nil); again != o || err != nil {
				t.Errorf("%+v became %+v, %v", o, again, err)
			}
		}
	})
}

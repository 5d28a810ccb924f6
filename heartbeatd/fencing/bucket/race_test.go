package bucket

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/bucket/s3"
	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/tests/kit/s3test"
)

// unlocked makes a store test one condition some time before it writes. Only writes with the same result of lockOf
// exclude each other.
func (r *rig) unlocked(header string, lockOf func(*http.Request) any) s3test.Fault {
	var locks sync.Map
	return onPut(func(request *http.Request, forward func() *http.Response) *http.Response {
		if request.Header.Get(header) == "" {
			return forward()
		}
		lock, _ := locks.LoadOrStore(fmt.Sprint(lockOf(request), request.URL.Path), new(sync.Mutex))
		if mu, ok := lock.(*sync.Mutex); ok {
			mu.Lock()
			defer mu.Unlock()
		}
		read, _ := r.store.RoundTrip(httptest.NewRequestWithContext(request.Context(), http.MethodGet, request.URL.Path, nil))
		_ = read.Body.Close()
		if read.Header.Get("ETag") == request.Header.Get("If-Match") {
			time.Sleep(30 * time.Millisecond)
			request.Header.Del(header)
		}
		return forward()
	})
}

func connection(r *http.Request) any { return r.RemoteAddr }

// distant delays the first request of each connection, as the handshakes of TCP and TLS do.
func distant(f s3test.Fault) s3test.Fault {
	var known sync.Map
	return func(r *http.Request, forward func() *http.Response) *http.Response {
		if _, open := known.LoadOrStore(r.RemoteAddr, true); !open {
			time.Sleep(60 * time.Millisecond)
		}
		return f(r, forward)
	}
}

func TestWritersRaceForBothConditions(t *testing.T) {
	for _, header := range []string{"If-Match", "If-None-Match"} {
		r := newRig(t, newAmazon())
		r.Set(distant(r.unlocked(header, connection)))
		if err := Check(t.Context(), &r.conf); !errors.Is(err, s3.ErrUnsafe) || !strings.Contains(err.Error(), header+" succeeds for several") {
			t.Errorf("%s without a lock: got %v", header, err)
		}
	}
}

func TestRaceReachesEveryAddress(t *testing.T) {
	r := newRig(t, newAmazon())
	port := r.conf.Ext.Quorum.Bucket.Endpoint[strings.LastIndex(r.conf.Ext.Quorum.Bucket.Endpoint, ":"):]
	addrs := []netip.Addr{netip.MustParseAddr("127.0.0.1")}
	for i := range byte(6) { // Other tests use 127.0.0.2, so the port may be taken there.
		addrs = append(addrs, netip.AddrFrom4([4]byte{127, 83, 3, i + 1}))
	}
	for _, a := range addrs[1:6] { // Nothing listens at the last address.
		front := httptest.NewUnstartedServer(r.Proxy)
		_ = front.Listener.Close()
		var err error
		if front.Listener, err = new(net.ListenConfig).Listen(t.Context(), "tcp", a.String()+port); err != nil {
			t.Fatal(err)
		}
		front.Start()
		t.Cleanup(front.Close)
	}
	system := resolve.Default
	resolve.Default = resolve.New(func(context.Context, string, string) ([]netip.Addr, error) { return addrs, nil })
	t.Cleanup(func() { resolve.Default = system })
	r.conf.Ext.Quorum.Bucket.Endpoint = "http://store.test" + port
	if err := Check(t.Context(), &r.conf); err != nil {
		t.Errorf("with one lock for all addresses: got %v", err)
	}
	r.Set(r.unlocked("If-Match", func(request *http.Request) any {
		return fmt.Sprint(request.Context().Value(http.LocalAddrContextKey)) == addrs[4].String()+port
	}))
	if err := Check(t.Context(), &r.conf); !errors.Is(err, s3.ErrUnsafe) {
		t.Errorf("with one server that has a lock of its own: got %v", err)
	}
}

// slowLosers lets every write after the first with the same condition wait, as SeaweedFS does for 2 s and more. They then
// succeed if the store is unsafe.
func slowLosers(wait <-chan struct{}, unsafe bool) s3test.Fault {
	var seen sync.Map
	return onPut(func(request *http.Request, forward func() *http.Response) *http.Response {
		match := request.Header.Get("If-Match")
		if _, loser := seen.LoadOrStore(request.URL.Path+match, true); loser && match != "" {
			<-wait
			if unsafe {
				request.Header.Del("If-Match")
			}
		}
		return forward()
	})
}

func TestSlowLosersDelayNoAnswerButCount(t *testing.T) {
	for unsafe, want := range map[bool]string{false: "waiting", true: "ignores the conditions"} {
		store, wait := newAmazon(), make(chan struct{})
		r := newRig(t, store)
		r.Set(slowLosers(wait, unsafe))
		a := r.start("a", "host-a", quorum.Version{})
		a.expect(look, both, "waiting")
		r.Set(nil)
		close(wait)
		a.finishing.Wait()
		a.expect(look, both, want)
		if len(store.objects) != 1 {
			t.Errorf("the objects %v remain", store.objects)
		}
	}
}

// Amazon may answer the losers of a race with 409.
func TestConflictsInARaceAreNoFailure(t *testing.T) {
	r := newRig(t, newAmazon())
	r.Set(onPut(func(request *http.Request, forward func() *http.Response) *http.Response {
		response := forward()
		if response.StatusCode == http.StatusPreconditionFailed && request.Header.Get("If-Match") != "" {
			return s3test.Refuse(http.StatusConflict, "ConditionalRequestConflict")(request, nil)
		}
		return response
	}))
	if err := Check(t.Context(), &r.conf); err != nil {
		t.Error(err)
	}
}

func TestUnsafeStoreStaysRefusedUntilCleanup(t *testing.T) {
	r, dir := newRig(t, newAmazon()), t.TempDir()
	a, _ := r.pair()
	retest := func(want string) {
		t.Helper()
		a.testedAt = a.testedAt.Add(-testEvery)
		a.expect(look, both, want)
	}
	r.Set(s3test.Refuse(http.StatusOK, "")) // A maintenance page is no verdict on the store.
	retest("has no ETag")
	r.Set(r.unlocked("If-Match", connection))
	retest("ignores the conditions")
	a.finishing.Wait()
	if err := CheckInUse(t.Context(), &r.conf, dir); err == nil || a.recorded.Load() == nil {
		t.Fatalf("the check returns %v, and the daemon has recorded %v", err, a.recorded.Load())
	}

	r.Set(nil) // The store wins its races for a while.
	retest("run hb cleanup")
	if err := CheckInUse(t.Context(), &r.conf, dir); err == nil {
		t.Error("the next check accepts the store")
	}
	restarted := r.start("a", "host-a", quorum.Version{})
	restarted.Refuse(ReadUnsafe(dir, r.conf.Ext.Quorum.Bucket))
	restarted.expect(take, both, "ignores the conditions")
	if u := ReadUnsafe(dir, config.Bucket{Endpoint: "https://other.test"}); u != nil {
		t.Errorf("another store is refused: %v", u)
	}

	r.Set(r.unlocked("If-None-Match", connection))
	a.Forgive()
	a.expect(take, both, "ignores the conditions")
	a.finishing.Wait()
	r.Set(nil)
	a.Forgive()
	a.expect(take, both, "holder a")
}

func FuzzUnsafe(f *testing.F) {
	f.Add([]byte(`{"version":1,"endpoint":"https://a.test","found":"2026-12-30T01:00:00Z","cause":"x"}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if u := parseUnsafe(data, config.Bucket{Endpoint: "https://a.test"}); u != nil && u.Endpoint != "https://a.test" {
			t.Errorf("the record of another store is used: %+v", u)
		}
	})
}

package s3

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"example.org/classicha.git/internal/pace"
)

// ErrUnsafe is the cause of an error that shows that the store could give the vote to both nodes.
var ErrUnsafe = errors.New("the store ignores the conditions of a write")

var errNoEffect = errors.New("a correct conditional write has no effect, or a read does not show it; use another store")

const (
	// ratePause outlasts the limit of Cloudflare R2, which is one write a second for each object.
	ratePause = 1100 * time.Millisecond

	tries = 3
	// FullTest is the number of rounds that reaches all of the 16 addresses that a name can have here.
	FullTest = 8
	// roundsAtOnce shortens the test, during which a node reads no vote.
	roundsAtOnce = 2
)

// Test is a test of the conditions of Put.
type Test struct {
	store *Store

	mu   sync.Mutex
	open []*round // These have writes that are not answered yet, and their objects.
}

// round has two races for one temporary object.
type round struct {
	store *Store
	name  string
	addrs []netip.Addr // one for each writer
	races []*race
}

// Test checks that the store enforces the conditions of Put. In each round, writers race to create a temporary object
// whose name begins with prefix, and then to replace it. That takes nine requests a round, and two more. Any request may
// be lost or repeated, so a refused write proves nothing. Test also reads the credentials again.
//
// It does not wait for slow losers. The caller must call Finish, also after an error.
func (s *Store) Test(ctx context.Context, prefix string, rounds int) (*Test, error) {
	t := &Test{store: s}
	if _, err := s.reload(); err != nil {
		return t, err
	}
	err := t.runAll(ctx, prefix, rounds)
	if !errors.Is(err, errNoEffect) {
		return t, err
	}
	// The other spelling of If-Match is used only if it passes the whole test, including the late answers.
	s.bare.Store(!s.bare.Load())
	other := &Test{store: s}
	if errors.Join(other.runAll(ctx, prefix, rounds), other.Finish(ctx), ctx.Err()) == nil {
		return t, nil
	}
	s.bare.Store(!s.bare.Load())
	return t, err
}

func (t *Test) runAll(ctx context.Context, prefix string, rounds int) error {
	s := t.store
	missing := prefix + rand.Text()
	if err := s.mustRefuse(ctx, missing, `"00000000000000000000000000000000"`, "If-Match succeeds although the object is missing"); err != nil {
		return err
	}
	addrs := s.reachable(ctx)
	first := mathrand.N(len(addrs)) //nolint:gosec // This only spreads short tests over the addresses.
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(roundsAtOnce)
	results := make([]error, rounds)
	for i := range rounds {
		// Neighbouring rounds share an address. A store that locks only within some of its servers then fails one round.
		var chosen []netip.Addr
		for w := range writers {
			chosen = append(chosen, addrs[(first+i*(writers-1)+w)%len(addrs)])
		}
		group.Go(func() error {
			results[i] = Repeat(running, func() error {
				return t.run(running, &round{store: s, name: prefix + rand.Text(), addrs: chosen}, i == 0)
			})
			return results[i]
		})
	}
	err := group.Wait()
	for _, result := range results {
		if errors.Is(result, ErrUnsafe) {
			return result
		}
	}
	return err
}

// Finish waits for the remaining answers, and removes the temporary objects. Its error is that of a late second success.
func (t *Test) Finish(ctx context.Context) (err error) {
	for _, r := range t.open {
		err = cmp.Or(err, r.finish(ctx))
	}
	return err
}

func (t *Test) run(ctx context.Context, r *round, alsoAlone bool) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	etag, err := r.change(ctx, "", "If-None-Match succeeds for several concurrent writes")
	if err == nil && alsoAlone {
		err = withinRate(ctx, func() error {
			return t.store.mustRefuse(ctx, r.name, "", "If-None-Match succeeds although the object exists")
		})
	}
	if err == nil {
		err = withinRate(ctx, func() error {
			_, err := r.change(ctx, etag, "If-Match succeeds for several concurrent writes")
			return err
		})
	}
	if err == nil && !slices.ContainsFunc(r.races, func(race *race) bool { return race.pending > 0 }) {
		return r.finish(ctx)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open = append(t.open, r)
	return err
}

// withinRate repeats a further write to an object once, if it has come too soon for the store.
func withinRate(ctx context.Context, write func() error) error {
	err := write()
	if r, ok := errors.AsType[*Refusal](err); ok && isRateLimit(r.status, r.Code) && pace.Sleep(ctx, ratePause) {
		return write()
	}
	return err
}

// change lets the writers race for the object that has etag, and returns the new ETag. The losers may get any answer,
// such as a conflict or a rate limit.
func (r *round) change(ctx context.Context, etag, violation string) (string, error) {
	race, err := r.store.startRace(ctx, r.addrs, r.name, etag)
	race.violation = violation
	r.races = append(r.races, race)
	if err != nil {
		return "", err
	}
	race.await(ctx)
	if race.violated() {
		return "", r.store.violated(ctx, r.name, violation)
	}
	o, err := r.store.read(ctx, r.name)
	switch {
	case err != nil, o.ETag != etag && o.ETag != "":
		return o.ETag, err
	case race.succeeded == 0 && race.failure != nil:
		return "", race.failure
	case race.succeeded == 0 && race.pending > 0:
		return "", fmt.Errorf("a write gets no answer within %v; the store is too slow", Timeout)
	}
	return "", errNoEffect
}

// finish removes the object last, because a waiting writer could otherwise create it again.
func (r *round) finish(ctx context.Context) (err error) {
	for _, race := range r.races {
		race.finish(ctx)
		if race.violated() && err == nil {
			err = r.store.violated(ctx, r.name, race.violation)
		}
	}
	r.store.remove(ctx, r.name)
	return err
}

// mustRefuse sends a write whose condition is false.
func (s *Store) mustRefuse(ctx context.Context, name, etag, violation string) error {
	var written bool
	err := Repeat(ctx, func() (err error) { written, err = s.Put(ctx, name, etag, []byte(rand.Text())); return err })
	if !written {
		return err
	}
	if etag != "" { // No round removes this object.
		defer s.remove(ctx, name)
	}
	return s.violated(ctx, name, violation)
}

// violated returns ErrUnsafe with its cause. That verdict lasts, so it is not given to a web server that answers every
// request with a page while the store is down.
func (s *Store) violated(ctx context.Context, name, violation string) error {
	if _, err := s.read(context.WithoutCancel(ctx), name); errors.Is(err, errNoETag) {
		return err
	}
	return fmt.Errorf("%w (%s); upgrade it or use another store", ErrUnsafe, violation)
}

func (s *Store) read(ctx context.Context, name string) (o Object, err error) {
	err = Repeat(ctx, func() (err error) { o, err = s.Get(ctx, name); return err })
	return o, err
}

// remove ignores errors, so that the test also passes without the right to delete objects.
func (s *Store) remove(ctx context.Context, name string) {
	_, _, _ = s.request(context.WithoutCancel(ctx), http.MethodDelete, name, nil, http.Header{})
}

// Repeat calls request until it succeeds or its error is final, at most three times.
func Repeat(ctx context.Context, request func() error) (err error) {
	for range tries {
		err = request()
		r, _ := errors.AsType[*Refusal](err)
		if err == nil || ctx.Err() != nil || errors.Is(err, ErrUnsafe) || r != nil && r.status == http.StatusForbidden {
			break
		}
	}
	return err
}

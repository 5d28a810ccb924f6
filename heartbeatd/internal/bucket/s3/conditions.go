package s3

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// ErrUnsafe is the cause of an error that shows that the store could give the vote to both nodes.
var ErrUnsafe = errors.New("the store ignores the conditions of a write")

const tries = 3

// conditionTest uses one object. Any request may be lost or repeated, so a refused write proves nothing.
type conditionTest struct {
	*Store
	name   string
	writes atomic.Uint32
}

// Test checks that the store enforces the conditions of Put. It takes nine requests to a temporary object whose name
// begins with prefix. It also reads the credentials again.
func (s *Store) Test(ctx context.Context, prefix string) error {
	if _, err := s.reload(); err != nil {
		return err
	}
	t := &conditionTest{Store: s, name: prefix + rand.Text()}
	err := t.run(ctx)
	if t.writes.Load() > 0 {
		// The result does not depend on this object, so the test also passes without the right to delete it.
		_, _, _ = s.request(context.WithoutCancel(ctx), http.MethodDelete, t.name, nil, http.Header{})
	}
	return err
}

func (t *conditionTest) run(ctx context.Context) error {
	if err := t.allow(ctx, 0, 1, `"00000000000000000000000000000000"`, "If-Match succeeds although the object is missing"); err != nil {
		return err
	}
	first, err := t.change(ctx, "", 1, "")
	if err != nil {
		return err
	}
	if err := t.allow(ctx, 0, 1, "", "If-None-Match succeeds although the object exists"); err != nil {
		return err
	}
	_, err = t.change(ctx, first, 3, "If-Match succeeds for several concurrent writes")
	return err
}

// change lets concurrent writers replace the object that has etag, and returns the new ETag.
func (t *conditionTest) change(ctx context.Context, etag string, writers int, violation string) (string, error) {
	if err := t.allow(ctx, 1, writers, etag, violation); err != nil {
		return "", err
	}
	var o Object
	err := Repeat(ctx, func() (err error) { o, err = t.Get(ctx, t.name); return err })
	if err == nil && (o.ETag == etag || o.ETag == "") {
		err = errors.New("a correct conditional write has no effect, or a read does not show it; use another store")
	}
	return o.ETag, err
}

// allow sends concurrent writes with one condition, and fails if more than the allowed number succeed.
func (t *conditionTest) allow(ctx context.Context, allowed uint32, writers int, etag, violation string) error {
	var group errgroup.Group
	var succeeded atomic.Uint32
	for range writers {
		group.Go(func() error {
			return Repeat(ctx, func() error {
				written, err := t.Put(ctx, t.name, etag, []byte(rand.Text()))
				if written {
					succeeded.Add(1)
					t.writes.Add(1)
				}
				return err
			})
		})
	}
	err := group.Wait()
	if succeeded.Load() > allowed {
		return fmt.Errorf("%w (%s); upgrade it or use another store", ErrUnsafe, violation)
	}
	return err
}

// Repeat calls request until it succeeds, at most three times.
func Repeat(ctx context.Context, request func() error) (err error) {
	for range tries {
		err = request()
		if r, _ := errors.AsType[*Refusal](err); err == nil || ctx.Err() != nil || r != nil && r.status == http.StatusForbidden {
			break
		}
	}
	return err
}

package install

import (
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// fresh is a site on which a test follows a page of the manual.
type fresh struct {
	*machines.Site
	t *testing.T
}

func newFresh(t *testing.T, image *machines.System) *fresh {
	t.Helper()
	return &fresh{machines.NewSite(t, image, machines.SiteOptions{}), t}
}

// freshImage builds a server with the packages of this tree and the given packages of the distribution.
func freshImage(t *testing.T, packages ...string) *machines.System {
	t.Helper()
	return machines.NewServerImage(t, []string{pack(t, "heartbeatd", "deb"), pack(t, "drbdd", "deb")}, packages...)
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

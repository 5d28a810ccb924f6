package compose

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/spellings"
)

func TestSpellings(t *testing.T) {
	for _, s := range spellings.Mounts(spellings.Devices...) {
		const split = "node1 WORD\nnode1 Compose::/app"
		for _, c := range [][3]string{
			{"node1 WORD Compose::/app", "failover per-group", "/srv/data is not mounted"},
			{split, "", "/srv/data is not mounted"},
			{split, "failover per-group", "/srv/data is mounted by another group"},
		} {
			err := storageOf(s.Load(c[0], c[1]), "/app").checkMount(t.Context(), container{}, mount{Type: "bind", Source: "/srv/data/db"})
			if err == nil || !strings.Contains(err.Error(), c[2]) {
				t.Errorf("%s in %q: got %v", s.Name, c, err)
			}
		}
	}
}

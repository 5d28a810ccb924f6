package config_test

import (
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/config"
)

// TestHandlerOfMissingManager: a handler that is there helps nobody if it needs a cluster manager that is not.
func TestHandlerOfMissingManager(t *testing.T) {
	for prog, c := range map[string]struct{ asks, manager string }{
		"crm-fence-peer.9.sh":         {"/usr/sbin/cibadmin", "Pacemaker"},
		"stonith_admin-fence-peer.sh": {"/usr/sbin/stonith_admin", "Pacemaker"},
		"rhcs_fence":                  {"/usr/sbin/fence_node", "cman"},
		"outdate-peer.sh":             {},
	} {
		prog = "/usr/lib/drbd/" + prog
		for _, there := range []bool{true, false} {
			env := config.Env{Hostname: "alpha", HasProgram: func(name string) bool { return name == prog || there && name == c.asks }}
			_, found := config.Parse("/etc/drbd.conf", []byte(inResource(`handlers { fence-peer "`+prog+` -t 9"; }`)), env)
			want := "needs " + c.manager + ", which is not installed: " + prog
			if got := mentions(found, config.Warn, want); got != (!there && c.asks != "") || strings.Contains(found.Lines(), "is not installed: "+prog) != got || strings.Contains(found.Lines(), "does not exist: "+prog) {
				t.Errorf("%s, manager installed %v:\n%s", prog, there, found.Lines())
			}
		}
	}
}

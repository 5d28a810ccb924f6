package install

import (
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// TestLifeHostContract runs the suite of package hosttest on real machines. make test runs it on their twin in memory.
func TestLifeHostContract(t *testing.T) {
	needSystemd(t)
	image := freshImage(t)
	noError(t, machines.RunOnHost("go", "test", "-C", repo, "-c", "-o", image.Path("/usr/local/bin/contract"), "./heartbeatd/admin/hosttest"))
	image.Write("/srv/db/data", "precious\n", 0o644)
	image.Write("/etc/systemd/system/db.service", "[Service]\nExecStart=/bin/sh -c 'exec sleep infinity >>/srv/db/data'\n[Install]\nWantedBy=multi-user.target\n", 0o644)
	f := &fresh{machines.NewSite(t, image, machines.SiteOptions{DiskSize: 128 << 20}), t}
	f.allowSSH()
	f.expect("serv-a", "contract -test.v -test.run '^TestContract$' -machines", 0, "--- PASS: TestContract")
}

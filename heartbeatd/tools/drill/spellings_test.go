package drill

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/tests/kit/spellings"
)

func TestSpellings(t *testing.T) {
	for _, s := range spellings.Mounts(spellings.Devices...) {
		var job Job
		sent, err := json.Marshal(Plan(s.Load("node1 drbddisk::r0 WORD app", ""), 0))
		if err = errors.Join(err, json.Unmarshal(sent, &job)); err != nil {
			t.Fatal(err)
		}
		job.useVolumes([]volume{{paths: spellings.Devices}})
		mount := job.Steps[1]
		want := catalog.FS{Device: "/dev/drbd7", Dir: "/srv/data", Type: "ext4", Options: "errors=remount-ro"}
		got := catalog.Describe(mount.Resource.Script, mount.Resource.Args, mount.Spec.Params).FS
		if mount.Spec.MountUnit != "" { // The drill cannot give a unit the options that make a view safe.
			want, got = catalog.FS{}, catalog.FS{Device: mount.Device}
		}
		if got != want || (job.Steps[2].Skip == "") != (want.Device != "") || !slices.Equal(job.Sandbox.Hidden, []string{"/srv/data"}) {
			t.Errorf("%s: got %+v", s.Name, job)
		}
	}
}

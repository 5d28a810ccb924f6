package verbs

import (
	"fmt"
	"path"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/service/backup/demand"
)

const restoreLine = "restore extract vault -y"

// recordDemand describes a volume in the backup of lostCluster, whose disks have 1 GiB.
func recordDemand(w *hosttest.World, members, probe string) {
	saved := w.Nodes["vault"].Files
	saved[path.Join(hosttest.Dir, demand.RecordName("r0"))] = fmt.Sprintf(`{"version":1,"volumes":{".":{%s}}}`, members)
	saved[path.Join(hosttest.Dir, demand.Probe)] = probe
}

func TestRestoreProvidesTheInodesOfTheBackup(t *testing.T) {
	for members, want := range map[string]int64{
		`"bytes":1000000,"inodes":100,"max_inodes":1024`:        0,
		`"bytes":1000000,"inodes":100000,"max_inodes":120000`:   200000,
		`"bytes":1045000000,"inodes":100,"max_inodes":1024`:     1024,
		`"bytes":990000000,"inodes":200000,"max_inodes":210000`: 210000,
	} {
		inBubble(t, lostCluster, func(t *testing.T, w *hosttest.World) {
			recordDemand(w, members, "filled")
			hb(t, w, "a", restoreLine)
			if got := w.Nodes["a"].Disks["/dev/sdb"].FS.Inodes; got != want {
				t.Errorf("%s: %d inodes, want %d", members, got, want)
			}
		})
	}
}

func TestRestoreRefusesWhatDoesNotFit(t *testing.T) {
	for members, want := range map[string]string{`"bytes":1070000000`: "use larger disks", `"bytes":-1`: "impossible values"} {
		inBubble(t, lostCluster, func(t *testing.T, w *hosttest.World) {
			recordDemand(w, members, "hole")
			refused(t, w, "a", restoreLine, want)
			delete(w.Nodes["a"].Files, path.Join(restoreDir, hosttest.Dir, demand.RecordName("r0")))
			hb(t, w, "a", restoreLine)
		})
	}
}

func TestRestoreNeedsACommandThatKeepsHoles(t *testing.T) {
	inBubble(t, lostCluster, func(t *testing.T, w *hosttest.World) {
		const image = `"bytes":8000000,"holes":2000000000,"inodes":3`
		recordDemand(w, image, "filled")
		refused(t, w, "a", restoreLine, "--sparse")
		delete(w.Nodes["vault"].Files, path.Join(hosttest.Dir, demand.Probe))
		refused(t, w, "a", restoreLine, "the backup lacks")
		recordDemand(w, image, "hole")
		hb(t, w, "a", restoreLine)
		runs("db", "a")(t, w)
	})
}

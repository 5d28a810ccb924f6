package crash

import (
	"bytes"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/internal/figures"
	"example.org/classicha.git/tests/internal/pgsnap"
)

// One scrub under pgbench repairs 100 cold blocks that have rotted or become unreadable on either disk.
func TestScrubUnderPgbench(t *testing.T) {
	rounds, _ := strconv.Atoi(os.Getenv("DRBD_SCRUB_ROUNDS"))
	if rounds < 1 {
		t.Skip("make bench-scrub runs it")
	}
	need(t, "pgbench", "setpriv", "mkfs.ext4", "debugfs")
	const damaged, limit = 100, 3 * time.Minute
	r := pairWith(t, rig.Options{Conf: strings.Replace(databaseConf, "al-extents 7", "al-extents 67", 1), Disks: crashDisks(pgsnap.DiskSize, 1), Settings: []string{"poll 0"}})
	on := func(n *rig.Node) pgsnap.Shell {
		return func(text string) string {
			res := n.RunFor(limit, "sh", "-ec", text)
			if res.Code != 0 {
				r.Fatalf("exit code %d\n%s", res.Code, res.Out)
			}
			return res.Out
		}
	}
	active := on(r.A)
	pgsnap.Create(active, "/dev/drbd0")
	cold := wholeChunks(pgsnap.StartWithColdTable(t, active))
	active("drbdadm scrub r0 --wait")

	for i, pick := range random(t).Perm(len(cold))[:damaged] {
		disk, offset := []*rig.Node{r.A, r.B}[i%2].Disks["sda1"].(*rig.CrashDisk), cold[pick]*4096
		must(disk.WriteAt(bytes.Repeat([]byte{0x5a}, 512), offset))
		if i%4 < 2 {
			disk.BadSector(offset, 512)
		}
	}
	active("drbdadm scrub r0 --limit=" + strconv.Itoa(damaged))
	r.Wait(limit, "the scrub has finished", func() bool { return pgsnap.Rate(t, active, 5) > 0 && !r.A.Volume(0).Scrub.Running })
	s := r.A.Volume(0).Scrub
	if s.Last != (replica.ScrubResult{Repaired: damaged}) {
		t.Fatalf("the scrub reports %+v", s.Last)
	}
	t.Logf("one scrub under pgbench repaired %d blocks in %v", damaged, s.Finished.Sub(s.Since).Round(time.Second))

	compareRates(t, r.A, active, rounds)
	pgsnap.Stop(active)
	r.Equal("sda1", r.A.DeviceSize(0))
	active("drbdadm secondary r0; drbdadm disconnect r0") // Each check must depend on one disk alone.
	for _, n := range []*rig.Node{r.A, r.B} {
		promote(r, n)
		pgsnap.Check(on(n))
	}
	t.Log("pg_checksums and pg_amcheck are clean on both copies")
}

// wholeChunks leaves out the blocks that share a chunk of the scrub with other files, which pgbench may write.
func wholeChunks(blocks []int64) []int64 {
	const perChunk = 64
	count := map[int64]int{}
	for _, b := range blocks {
		count[b/perChunk]++
	}
	return slices.DeleteFunc(blocks, func(b int64) bool { return count[b/perChunk] < perChunk })
}

// compareRates changes the order in each round, so that a trend favours neither side.
func compareRates(t *testing.T, n *rig.Node, sh pgsnap.Shell, rounds int) {
	var with, without int
	var shares []float64
	for round := range rounds {
		rates := map[bool]int{}
		for _, scrubs := range []bool{round%2 == 0, round%2 != 0} {
			if scrubs {
				sh("drbdadm scrub r0")
			}
			rates[scrubs] = pgsnap.Rate(t, sh, 5)
			if s := n.Volume(0).Scrub; scrubs && (!s.Running || s.Done == 0) {
				t.Errorf("the scrub did not run for the whole round: %+v", s)
			}
			sh("drbdadm scrub r0 --stop")
		}
		t.Logf("round %d: %d tps with a scrub, %d tps without", round+1, rates[true], rates[false])
		with, without = with+rates[true], without+rates[false]
		shares = append(shares, float64(rates[true])/float64(rates[false]))
	}
	figures.Record(shares, "scrub", "pgbench")
	t.Logf("mean: %d tps with a scrub, %d tps without, ratio %.2f", with/rounds, without/rounds, float64(with)/float64(without))
}

package crash

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

// databaseLimit bounds each wait of TestDatabases, whose four pairs can share a busy machine.
const databaseLimit = 2 * time.Minute

// databaseConf has timeouts that a busy machine does not reach: a Primary that has lost its peer
// commits alone, and those commits are rightly missing after a failover. The small activity log
// keeps the resync after a crash short, and makes cuts hit its updates. Without socket-check-timeout,
// each new connection would wait for the whole ping-timeout.
var databaseConf = strings.NewReplacer("timeout 20; ping-timeout 5;", "timeout 100; ping-timeout 50; socket-check-timeout 3;", "al-extents 67", "al-extents 7").Replace(conf)

// outage says which nodes lose their power.
type outage string

const (
	ofPrimary      outage = "Primary"
	ofSecondary    outage = "Secondary"
	ofBoth         outage = "both"
	secondaryAlone outage = "both, Secondary returns alone"
)

// cut is a kind of power cut.
type cut struct {
	outage outage
	slower string // the role of the node whose disk flushes more slowly
}

func (c cut) String() string { return fmt.Sprintf("%s (slower disk: %s)", c.outage, c.slower) }

// cuts is the cycle that each pair goes through.
var cuts = []cut{
	{secondaryAlone, "Secondary"}, {ofPrimary, "Primary"}, {ofBoth, "Primary"}, {ofSecondary, "Secondary"},
	{secondaryAlone, "Primary"}, {ofPrimary, "Secondary"}, {ofBoth, "Secondary"}, {ofSecondary, "Primary"},
}

// stacks are the pairs. They enter the cycle at different places, so that 8 cuts bring each
// outage to both databases and both file systems. 32 cuts cover every combination.
var stacks = []struct {
	engine engine
	fs     fileSystem
	first  int // index in cuts
}{{postgres, ext4, 0}, {sqlite, xfs, 0}, {postgres, xfs, 2}, {sqlite, ext4, 2}}

// TestDatabases cuts the power DRBD_CUTS times under PostgreSQL and SQLite, on ext4 and XFS. The disks
// lose what they have not flushed, and one flushes more slowly than the other. After each cut the database
// has every commit that it acknowledged, its own checks and those of the file system are clean,
// and the two disks become equal.
func TestDatabases(t *testing.T) {
	given := os.Getenv("DRBD_CUTS")
	if given == "" {
		t.Skip("set DRBD_CUTS to the number of power cuts")
	}
	total, err := strconv.Atoi(given)
	if err != nil || total < 1 {
		t.Fatalf("DRBD_CUTS=%s is not a positive number", given)
	}
	if why := rig.Missing("pg_ctlcluster", "sqlite3", "setpriv", "mkfs.ext4", "e2fsck", "mkfs.xfs", "xfs_repair"); why != "" {
		t.Fatalf("DRBD_CUTS is set, but %s", why)
	}
	rnd := random(t)
	sum := tally{cuts: map[string]int{}}
	var wg sync.WaitGroup
	for i, s := range stacks[:min(total, len(stacks))] {
		own := rand.New(rand.NewPCG(rnd.Uint64(), 0))
		// The pairs mostly wait, so all run at once, whatever -parallel says.
		wg.Go(func() {
			t.Run(s.engine.name+"-"+s.fs.name, func(t *testing.T) {
				p := newDatabasePair(t, s.engine, s.fs, own)
				for k := 0; i+k*len(stacks) < total && !t.Failed(); k++ {
					c := cuts[(s.first+k)%len(cuts)]
					sum.add(c, p.survive(c))
				}
			})
		})
	}
	wg.Wait()
	for _, kind := range slices.Sorted(maps.Keys(sum.cuts)) {
		t.Logf("%3d cuts of %s", sum.cuts[kind], kind)
	}
	t.Logf("%d commits acknowledged, %d lost; the disks lost %d unflushed blocks", sum.acked, sum.lost, sum.blocks)
}

// outcome counts what happened in one cut.
type outcome struct{ acked, lost, blocks int }

// tally adds up the outcomes of all pairs.
type tally struct {
	mu   sync.Mutex
	cuts map[string]int
	outcome
}

func (t *tally) add(c cut, o outcome) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.cuts[c.String()]++
	t.acked += o.acked
	t.lost += o.lost
	t.blocks += o.blocks
}

// databasePair is two nodes with a database. Between cuts they are in sync and the file system is not mounted.
type databasePair struct {
	*rig.Rig
	engine          engine
	fs              fileSystem
	rnd             *rand.Rand
	active, standby *rig.Node
	last            int // the last transaction in the database
}

func newDatabasePair(t *testing.T, e engine, fs fileSystem, rnd *rand.Rand) *databasePair {
	r := pairWith(t, rig.Options{Conf: databaseConf, Disks: crashDisks(fs.size, rnd.Uint64()), Settings: []string{"poll 0"}})
	p := &databasePair{Rig: r, engine: e, fs: fs, rnd: rnd, active: r.A, standby: r.B}
	script(p.active, fs.mkfs+" /dev/drbd0")
	fs.mount(p.active)
	script(p.active, e.create)
	e.query(p.active, schema)
	script(p.active, e.close)
	p.active.Do("umount", mnt)
	p.Step("the database is created")
	return p
}

// survive takes the pair through one power cut and all checks.
func (p *databasePair) survive(c cut) outcome {
	before, blocks := p.last, p.lostBlocks()
	p.fs.mount(p.active)
	script(p.active, p.engine.open)
	acked := p.commitUntilCut(c)
	if c.outage != ofSecondary {
		p.recoverFrom(c.outage)
	}
	p.last = p.engine.audit(p.Rig, p.active)
	o := outcome{acked: acked - before, lost: max(0, acked-p.last), blocks: p.lostBlocks() - blocks}
	p.Step("%v: %d commits acknowledged, %d lost; the disks lost %d unflushed blocks", c, o.acked, o.lost, o.blocks)
	if o.lost > 0 {
		p.Errorf("commit %d was acknowledged, but the database on %s ends with commit %d", acked, p.active.Name(), p.last)
	}
	if !p.standby.Up() {
		boot(p.standby)
	}
	script(p.active, p.engine.verify)
	script(p.active, p.engine.close)
	script(p.active, "umount "+mnt+"; "+p.fs.check+" /dev/drbd0")
	p.awaitSync()
	p.Equal("sda1", p.active.DeviceSize(0))
	return o
}

// commitUntilCut runs transactions, cuts the power, and returns the last one that was acknowledged.
// If only the Secondary is cut, the transactions go on until it has returned and is in sync.
func (p *databasePair) commitUntilCut(c cut) int {
	fast, slow := between(p.rnd, time.Millisecond, 5*time.Millisecond), between(p.rnd, 20*time.Millisecond, 80*time.Millisecond)
	if c.slower == "Primary" {
		p.flushTimes(slow, fast)
	} else {
		p.flushTimes(fast, slow)
	}
	defer p.flushTimes(0, 0)

	e, survives := p.engine, c.outage == ofSecondary
	if e.background != "" {
		repeat := func(id int) string { return fmt.Sprintf("%s select %d;\n", e.background, id) }
		defer startClient(p.Rig, p.active, e, "", 0, between(p.rnd, 100*time.Millisecond, time.Second), repeat).stop(survives)
	}
	load := startClient(p.Rig, p.active, e, e.session(p.rnd), p.last, 0, e.transaction)
	load.await(3 + p.rnd.IntN(20))
	// A commit is most at risk just after its acknowledgement. One cut in three comes later, inside the next transactions.
	if p.rnd.IntN(3) == 0 {
		time.Sleep(between(p.rnd, 0, 4*slow))
	}
	switch c.outage {
	case ofPrimary:
		p.Blackout(p.active)
	case ofBoth, secondaryAlone:
		p.Blackout(p.standby, p.active)
	case ofSecondary:
		p.Blackout(p.standby)
		load.pause.Store(int64(100 * time.Millisecond)) // the database would grow fast, and every check reads all of it
		load.await(5)
		boot(p.standby)
		p.awaitSync()
		load.await(2)
	}
	return load.stop(survives)
}

// recoverFrom opens the database again after the Primary has lost its power.
func (p *databasePair) recoverFrom(o outage) {
	p.active, p.standby = p.standby, p.active
	switch o {
	case secondaryAlone:
		boot(p.active)
	case ofBoth:
		boot(p.active)
		boot(p.standby)
		p.active.Expect("Connected Secondary/Secondary UpToDate/UpToDate", databaseLimit)
		if p.rnd.IntN(2) == 0 {
			p.active, p.standby = p.standby, p.active
		}
	case ofPrimary:
		p.active.Expect("* Secondary/Unknown UpToDate/DUnknown", databaseLimit)
	}
	promote(p.Rig, p.active)
	p.fs.mount(p.active)
	script(p.active, p.engine.open)
}

func (p *databasePair) awaitSync() {
	p.Helper()
	p.active.Expect(primary, databaseLimit)
	p.standby.Expect(secondary, databaseLimit)
}

func (p *databasePair) flushTimes(active, standby time.Duration) {
	crashDisk(p.active).FlushTime(active)
	crashDisk(p.standby).FlushTime(standby)
}

// lostBlocks counts the blocks that both disks have lost in all cuts so far.
func (p *databasePair) lostBlocks() (count int) {
	for _, c := range slices.Concat(crashDisk(p.A).Cuts(), crashDisk(p.B).Cuts()) {
		count += c.Lost
	}
	return count
}

func crashDisk(n *rig.Node) *rig.CrashDisk { return n.Disks["sda1"].(*rig.CrashDisk) }

// boot gives a node its power back and brings the resource up.
func boot(n *rig.Node) {
	n.Restore()
	n.Start()
	n.Do("drbdadm", "up", "r0")
}

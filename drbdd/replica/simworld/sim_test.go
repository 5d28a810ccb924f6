package simworld_test

import (
	"io"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/simworld"
	"example.org/classicha.git/tests/kit/invariants"
	"example.org/classicha.git/tests/kit/seeds"
	"example.org/classicha.git/tests/kit/tracehash"
)

// core is the real one.
func core(cfg replica.Config, seed uint64) simworld.Core { return replica.New(cfg, seed) }

// TestSimulation runs RP_SEEDS seeds (default sampleSeeds) from RP_SEED on. With RP_SEED
// alone it runs that one and prints what happened.
func TestSimulation(t *testing.T) { simulate(t, simworld.RunStats) }

// TestTwoPrimaries is the same with an application on each node.
func TestTwoPrimaries(t *testing.T) { simulate(t, simworld.RunTwoPrimaries) }

// TestCrowded has few writes, and many faults and commands.
func TestCrowded(t *testing.T) { simulate(t, simworld.RunCrowded) }

// TestMainlinePeer has Secondaries that acknowledge a barrier before they flush.
func TestMainlinePeer(t *testing.T) { simulate(t, simworld.RunMainline) }

// TestLargeDisk has disks that are much larger than their activity logs.
func TestLargeDisk(t *testing.T) { simulate(t, simworld.RunLargeDisk) }

// TestCommits has an application that flushes after single writes, so that the core adds FUA to them.
func TestCommits(t *testing.T) { simulate(t, simworld.RunCommits) }

// TestRareSeeds runs those that come to a corner which takes thousands of seeds to find. They reach it only with an
// older peer, because confirmations change the timing.
func TestRareSeeds(t *testing.T) {
	simworld.UseOlderPeer(t)
	for seed, corner := range map[uint64]string{
		61022667:  "resume-io between the two halves of a handshake with an outdated peer",
		61029798:  "the source of a full sync that the target never began is promoted alone",
		61052314:  "the source has its disk back, which does not know that the target has ended the resync",
		71007264:  "a Primary gets a disk and loses it again while the peer writes its marks",
		61035781:  "the size goes back while a bitmap is received",
		81047894:  "a write of the last connection hangs in the disk of the source until the resync has begun",
		100003678: "protocol A: the last Primary has errors on its disk, and is synced from the older one",
		100037732: "a write that failed is on the disk that failed, and was read as not made on the other",
		100049283: "blocks of a resync are acknowledged when the source has lost its disk and attached it again",
		100064822: "a read for the Primary waits for a write that fails",
		100089647: "the target of new storage detaches and attaches while the handler of the source runs",
		100093146: "protocol A: a node dies between the promotions of two volumes, and the last Primary is synced from it",
		101003991: "a Primary that has asked to leave reads what the peer has refused to write",
		101040456: "the Primary is demoted between its resize and the answer, and each node waits for new storage",
		103078881: "a target is fenced as inconsistent during the last flush of its resync",
		104065141: "a write fails on the disk of a Primary that is being synced, and is read before the peer's promise",
		113019750: "protocol A: both disks fail and come back, and the newer one lacks a write",
		81068517:  "the source of a resync that the target never heard of is promoted alone, and the generation that both have ends",
	} {
		if err := simworld.Run(seed, core, nil); err != nil {
			t.Errorf("%s: %v", corner, err)
		}
	}
	for seed, corner := range map[uint64]string{
		1012:      "suspend-io while a refused write waits",
		5712:      "a Primary without a good disk flushes what it wrote in the last connection",
		13671:     "the disk of a Primary fails under a write of the other",
		35036:     "only the outdated one of two equal disks has marks",
		39214:     "both are demoted while the device grows",
		111059:    "a second volume is promoted between the handshakes of the first and its own",
		213399:    "the source of new storage loses its disk, and is demoted",
		307016:    "the one of two frozen Primaries that has marks is demoted",
		308063:    "one volume is UpToDate and one Consistent when the peer is off",
		71010019:  "the disk of a Primary fails while its handler of split brain runs",
		81000955:  "a write that both disks have is answered after the Primaries have parted",
		81002773:  "the target of new storage serves a Primary that lost its disk, and boots",
		81006085:  "a write to the peer's disk is made again on the own one",
		81008363:  "the first Primary dies within the promotion of the second",
		81017976:  "a write ends between the growth of the device and the resync of it",
		81036841:  "two Primaries lose their disks at once, and attach them behind cuts",
		81056454:  "the node that declares both disks to be good dies before it has that on record",
		81061202:  "one node is promoted by force while the other one fences it",
		81083485:  "resume-io waits on a machine that stands still, and loses its peer meanwhile",
		81085186:  "a Primary without a disk answers a write that its disk still took",
		81088282:  "a node without its disk is fenced, and boots",
		81093632:  "a promotion that got no further than one volume stands in the way of a resync",
		81098966:  "applications wait for data that the peer has gone on from",
		91050805:  "a Consistent disk is to be the source for newer data with errors, whose applications wait",
		91064127:  "a forced promotion waits for its fence-peer until the disk is synced",
		91064976:  "a node is promoted between its attach and the peer's answer",
		93001628:  "one volume is in sync before the other's split brain is resolved by hand",
		93011247:  "a write that is made again is overtaken by a later one to the same place",
		95049687:  "the peer follows the first of two resizes only, and the device is smaller again",
		95055087:  "a flush outlasts the parting of two Primaries, and writes after that",
		95072600:  "of two crashed Primaries the source is promoted before its resync begins, writes, and crashes again",
		97003278:  "the consent to a verify comes when the disk has been detached and attached",
		97030123:  "the second node is promoted while the device grows, and each is the source of the new storage",
		97049431:  "a Primary that has lost its disk gets the acknowledgement of a peer that has lost its power",
		101001225: "a read is answered by the peer's disk, which fails before the own one is synced",
		101015212: "the target of new storage is promoted before it has heard of the new size",
		101065895: "applications wait for the peer's older data, and the successor has a disk that went on from it",
		103079611: "a Primary whose disk has errors is the target between its demotion and the answer to that",
		117077760: "a Primary hears of the end of its resync when the source has lost it, and written alone",
		117099068: "a Primary stands still in the last write of its resync, and the source goes on alone",
		118058642: "a Primary hears the refusals of a failed disk before the resize that the other one had asked for",
		134045973: "a resync takes a write back that the application of a killed Primary still waits for",
		134063638: "a disk fails while a full sync is put on record, and writes its super block once more",
		134068501: "the peer is promoted while this node outdates itself to leave",
		134092804: "a write of a Primary that has lost a split brain and died waits behind the winner's handler",
		134145104: "a Primary loses its disk when the end of its resync is on record, and goes on with it when the source has gone on",
		9501019:   "an application waits for the peer's data, and the successor attaches an Inconsistent disk of another history",
		32764:     "a state from before the consent to a full sync comes after its beginning",
	} {
		if _, err := simworld.RunTwoPrimaries(seed, core, nil); err != nil {
			t.Errorf("%s: %v", corner, err)
		}
	}
	for seed, corner := range map[uint64]string{
		2362:      "both disks go before a resync begins, and the target's comes back",
		13903:     "a write that failed waits for its barrier until both disks are back and in sync",
		14201:     "protocol A, and both disks are outdated and of one generation",
		33525:     "a node is promoted with the peer's disk, and later with its own",
		57180:     "a node is forced beside a newer disk on which nothing was written",
		62813:     "a Primary detaches while the peer, whose state it has not heard yet, refuses its writes",
		63465:     "a Primary loses its disk behind a cut, under a write that the peer has acknowledged",
		65593:     "a node dies within its forced promotion",
		9403264:   "a forced promotion continues while the connection of a peer that leaves is still open",
		92009379:  "a node is demoted while its handler of split brain runs, and both become the source",
		92011616:  "invalidate-remote waits behind a detach until the peer is lost",
		92015297:  "each node is forced while the disk of the other is away",
		92020573:  "a Primary that was to be synced goes on with its own disk",
		92021402:  "an outdated disk is to be the source, and a Primary refuses it",
		92046506:  "a target misses the beginning of two resyncs, and the source is promoted alone",
		92047949:  "a Primary that works with the peer's disk attaches its own, which has errors and another history",
		92070554:  "a policy chooses one Primary's disk, and then the other's",
		92073748:  "a node is outdated while the handshake of a lost connection waits for buffers",
		92084299:  "two crashed and outdated disks, and the tie is broken first one way, then the other",
		92086294:  "a Primary without a disk refuses a peer whose disk has grown",
		92078854:  "a Primary's disk fails before its new size is on record, and it refuses the peer",
		92098089:  "a promotion waits for the peer that an outdated disk was to sync, and that is lost",
		92113644:  "a second volume is attached between the handshakes of the first and its own",
		92177317:  "a Primary that works with the peer's disk attaches one of another history, and its daemon is killed",
		92193367:  "a node is promoted while it attaches a disk of another history",
		92198105:  "both disks are lost when the end of the first sync is on record, and not told yet",
		95058615:  "a Primary without a disk attaches one before it has heard that the peer was without one for a while",
		97024338:  "a resize between the sizes that a node has told and those that it hears",
		97025874:  "a Primary that lost the peer without a disk has one again, and is the source before the peer has heard of that",
		97068871:  "a frozen Primary attaches a disk with marks beside an outdated one, and loses it at once",
		99014201:  "a frozen Primary is promoted once more, and dies before it has written anything",
		99022165:  "the second Primary attaches a disk of another history, which a policy prefers",
		99077714:  "a Primary attaches its disk twice behind a cut, and gets two bitmaps",
		100015390: "a frozen Primary outdates its peer, loses its disk, and is offered that of the peer",
		100067004: "the source loses its disk when the last block is on its way, and boots later",
		100077212: "a write that failed was read, and the peer, which never got it, takes over",
		100078334: "a suspended Primary has outdated its peer, both disks go, and the peer's comes back",
		100087011: "a state overtakes the consent to a promotion, and the other node asks for its own",
		101001677: "resume-io comes in the moment in which the peer is lost",
		101099716: "a node outdates its peer for a promotion that fails, meets it, and dies within the handshake",
		101106390: "a Primary has not heard yet that the peer lost its metadata, and the peer takes over with that disk",
		101127938: "fence-peer calls an outdated disk inconsistent, and the frozen Primary dies within the next handshake",
		101147629: "fence-peer calls an outdated disk inconsistent, and the Primary is resumed within the next handshake",
		101176012: "an outdated Primary reads from the other one, whose disk goes right after that",
		102009317: "a disk grows by its attach, and each node finds that it has the least changes",
		102022846: "both of two nodes that may be Primary together are forced at once",
		102076132: "a node asks to be the second Primary before it has heard that the frozen first one has marks",
		102190077: "one volume is Primary and frozen, and nobody has good data of the other",
		106056068: "a Primary writes before the resync to a crashed one begins, and is demoted",
		107005188: "a Primary loses its power just after a write has failed on its disk",
		108051859: "the answer to a write of a Primary without a disk comes when the other has overwritten it and gone on alone",
		108062423: "a Primary without a disk is promoted and writes while the word that the other disk is outdated is held up",
		109033759: "a Primary has its disk back, and the peer has lost its own with a generation of which it has not told",
		110009827: "a frozen Primary has old data in its second volume only",
		111012516: "the source of a Primary is promoted behind a cut, writes and dies before that is noticed",
		111022430: "the first Primary has no disk, and the other one fails before it writes",
		111063705: "a node is outdated without its disk, and the flush of the next attach fails",
		112012007: "a disk that is still being compared refuses writes, and is promoted when the Primary leaves",
		112020395: "a Primary without a disk works with one that was forced in one volume only",
		112041473: "a Primary attaches its disk beside a peer that it calls outdated, and that calls itself good",
		112057732: "a fenced peer is good again by a handshake that the other node does not finish",
		112088762: "an invalidate crosses the promotion of a node that loses its disk before it writes",
		113070813: "a policy decides for a disk that was declared good and never written",
		113096465: "a read of a Primary without a disk waits behind a cut while the other node is forced and writes",
		115005211: "a node without data is forced in one volume, and dies before the other",
		116087964: "a disk is attached again with a write of the peer in its cache, when the peer is looked for already",
		118045799: "a whole resync passes while writes that the peer did not get wait for their answer",
		123003346: "the target refuses a disconnect when its last ping has been answered",
		124016077: "a target ends its resync while the source has marks that it never had",
		125046323: "a Primary writes while its fenced peer has won a split brain by a policy",
		125064724: "both disks are taken away when the end of a resync is on record, and not yet said",
		126050758: "resume-io when the target has ended its resync, and a generation was due",
		127077908: "a Primary that was to get a full sync loses what it had not flushed, and is the source",
		128004186: "a second ping comes while the answer to the last one of a resync waits for the disk",
		129001065: "a policy decides against the disk that has served a Primary without one",
		129042530: "a source is promoted and writes before it has heard that its target is good",
		130064978: "the only disk of a Primary whose daemon is killed loses its power",
		132036063: "a Secondary begins a generation for its marks on a connection that is over, and wins by a policy",
		133045684: "the link is congested when the last blocks of a resync are on their way",
		134003495: "the disk of a Primary that is alone gets Inconsistent, and its old peer is promoted",
		95060605:  "a policy chooses a disk that was forced to be good, though no application began on it",
	} {
		if _, err := simworld.RunCrowded(seed, core, nil); err != nil {
			t.Errorf("%s: %v", corner, err)
		}
	}
}

// kind lives through one seed.
type kind func(seed uint64, f simworld.Factory, verbose io.Writer) (simworld.Stats, error)

func simulate(t *testing.T, one kind) {
	t.Helper()
	first, count, show := seeds.Chosen("RP", sampleSeeds)
	switch {
	case *update:
		first, count = 1, sampleSeeds
	case *actionsFile != "":
		listActions(t, one, first)
		return
	case show:
		showSeed(t, one, first)
		return
	}
	start := time.Now()
	hashes := tracehash.Table{}
	bad, total := run(hashing(one, hashes), first, count, core, 25)
	for _, f := range bad {
		t.Errorf("%v\nrepeat: RP_SEED=%d go test -run '%s$' ./drbdd/replica/simworld", f.Err, f.Seed, t.Name())
	}
	t.Logf("%d seeds, %d failed, %s; %+v", count, len(bad), time.Since(start).Round(time.Millisecond), total)
	reportExceptions(t, total)
	if len(bad) == 0 {
		checkHashes(t, hashes)
	}
}

// showSeed runs one seed and prints its trace.
func showSeed(t *testing.T, one kind, seed uint64) {
	t.Helper()
	stats, err := one(seed, core, os.Stdout)
	reportExceptions(t, stats)
	if err != nil {
		t.Fatal(err)
	}
}

func reportExceptions(t *testing.T, stats simworld.Stats) {
	t.Helper()
	invariants.Report(t, *stats.Exceptions, "../../..", invariants.Replication)
}

// run runs seeds until limit of them failed, and adds up what happened.
func run(one kind, first, count uint64, f simworld.Factory, limit int) (bad []seeds.Failed, all simworld.Stats) {
	var mu sync.Mutex
	bad = seeds.Run(first, count, limit, func(seed uint64) error {
		st, err := one(seed, f, nil)
		mu.Lock()
		defer mu.Unlock()
		all.Add(st)
		return err
	})
	return bad, all
}

// TestMutations takes one rule after the other out of the core: the world has to
// notice each.
func TestMutations(t *testing.T) {
	mutate(t, simworld.RunStats, simworld.Mutations)
	mutate(t, simworld.RunTwoPrimaries, simworld.TwoPrimariesMutations)
	mutate(t, simworld.RunCrowded, simworld.CrowdedMutations)
	mutate(t, simworld.RunMainline, simworld.MainlineMutations)
	mutate(t, simworld.RunCommits, simworld.CommitsMutations)
}

// searchFrom is the first seed for a mutation that few seeds notice. If a change makes it stale, find the next one with a
// larger RP_MUTATION_SEEDS.
var searchFrom = map[string]struct {
	seed      uint64
	olderPeer bool
}{
	"the peer is looked for while its last writes are in the cache": {seed: 30513, olderPeer: true},
}

func mutate(t *testing.T, one kind, mutations []simworld.Mutation) {
	t.Helper()
	seeds.SkipIfQuick(t, "RP")
	count, _ := seeds.Number("RP_MUTATION_SEEDS", 3000)
	for _, m := range mutations {
		t.Run(m.Name, func(t *testing.T) {
			from := searchFrom[m.Name]
			if from.olderPeer {
				simworld.UseOlderPeer(t)
			}
			bad, _ := run(one, max(1, from.seed), count, m.Wrap(core), 1)
			if len(bad) == 0 {
				t.Fatalf("not noticed in %d seeds", count)
			}
			v := bad[0].Err.(*simworld.Violation)
			t.Log(v)
			if !strings.Contains(m.Rules, v.Rule) {
				t.Errorf("noticed as %s, expected one of %s", v.Rule, m.Rules)
			}
		})
	}
}

package disks

import (
	"fmt"
	"regexp"
	"testing"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
)

// pair returns a disconnected mirror whose Primary, a, has continued without b.
func pair() Mirror {
	a := Copy{Node: "a", Resource: "r0", Volume: drbd.Volume{Implicit: true, Disk: "/dev/sdb", MetaDisk: "internal"},
		Role: "Primary", State: "UpToDate", Connection: "Connecting", Replication: "Off", DiskSize: 512 << 20, Size: 524236 << 10}
	b := a
	b.Node, b.Role = "b", "Secondary"
	a.UUIDs, b.UUIDs = &metadata.UUIDs{Current: 0x201, Bitmap: 0x100}, &metadata.UUIDs{Current: 0x100}
	return Mirror{a, b}
}

var (
	freshData     = &metadata.UUIDs{Current: metadata.JustCreated}
	newerData     = &metadata.UUIDs{Current: 0x300, Bitmap: 0x200}
	divergedData  = &metadata.UUIDs{Current: 0x300, Bitmap: 0x100}
	unrelatedData = &metadata.UUIDs{Current: 0x900}
)

// expect matches the steps, each as "NODE> TEXT OFFLINE LOG-SIZE", or "refused: ERROR".
func expect(t *testing.T, name string, steps []Step, err error, want string) {
	t.Helper()
	got := ""
	for _, s := range steps {
		got += fmt.Sprintf("%s> %s offline=%t log=%d\n", s.Copy.Node, s.Text, s.Growth.Offline, s.LogSize)
	}
	if err != nil {
		got += "refused: " + err.Error()
	}
	if !regexp.MustCompile("(?s)^" + want).MatchString(got) {
		t.Errorf("%s: got %q, want %s", name, got, want)
	}
}

func TestProgressOfAResync(t *testing.T) {
	m := pair()
	m[1].State, m[1].Replication, m[1].OutOfSync = "Inconsistent", "SyncTarget", 128<<20
	if m.Synced() || !regexp.MustCompile(`^r0 on b is 75% synchronized, with 128`).MatchString(m.String()) {
		t.Error(m)
	}
}

func TestRebuild(t *testing.T) {
	used := []string{"ext4", "drbd"}
	for name, c := range map[string]struct {
		uuids      *metadata.UUIDs
		signatures []string
		overwrite  string
		change     func(source, target *Copy, d *storage.Disk)
		want       string
	}{
		"blank":                 {want: "b> Create"},
		"data":                  {signatures: used[:1], overwrite: "/dev/sdc", want: "refused.*--overwrite=/dev/sdb"},
		"data, overwritten":     {signatures: used[:1], overwrite: "/dev/sdb", want: "b> Create.*DATA LOSS"},
		"killed after creation": {uuids: freshData, signatures: used[1:], want: "$"},
		"metadata over data":    {uuids: freshData, signatures: used, want: "refused.*--overwrite"},
		"older copy":            {uuids: pair()[1].UUIDs, signatures: used, want: "$"},
		"another mirror":        {uuids: unrelatedData, signatures: used, want: "refused.*--overwrite"},
		"own changes":           {uuids: divergedData, signatures: used, want: "refused.*that a lacks"},
		"newer copy":            {uuids: newerData, signatures: used, overwrite: "/dev/sdb", want: "refused.*newer"},
		"bad source":            {overwrite: "/dev/sdb", change: func(s, _ *Copy, _ *storage.Disk) { s.State = "Outdated" }, want: "refused.*last good copy"},
		"split brain":           {uuids: divergedData, overwrite: "/dev/sdb", change: func(_, c *Copy, _ *storage.Disk) { c.State = "UpToDate" }, want: "refused.*hb disk discard"},
		"both files deleted": {change: func(s, _ *Copy, d *storage.Disk) {
			s.DiskSize, s.Size = 0, storage.Room(400<<20, metadata.DefaultRing)
			*d = storage.Disk{File: &storage.File{Type: "ext4", Total: 20 << 30, Free: 20 << 30}}
		}, want: "b> Allocate 400.0 MiB.*b> Create"},
		"mounted":               {overwrite: "/dev/sdb", change: func(_, _ *Copy, d *storage.Disk) { d.Users = []string{"mounted"} }, want: "refused.*in use"},
		"still broken":          {change: func(_, c *Copy, _ *storage.Disk) { c.ReadError = "I/O error" }, want: "refused.*cannot be read .I/O error"},
		"one block too small":   {change: func(_, c *Copy, _ *storage.Disk) { c.DiskSize -= 4096 }, want: "refused.*too small"},
		"old external metadata": {uuids: pair()[1].UUIDs, change: func(_, c *Copy, _ *storage.Disk) { c.Volume.MetaDisk = "/dev/sdc" }, want: "refused.*external"},
		"large log":             {change: largeDisks(storage.LargeRing), want: "b> .*log=1099511627776"},
		"grown with small log":  {change: largeDisks(metadata.DefaultRing), want: "b> .*log=0"},
	} {
		m, disk := pair(), storage.Disk{Size: 512 << 20, Signatures: c.signatures}
		m[1].State, m[1].UUIDs = "Diskless", c.uuids
		if c.change != nil {
			c.change(&m[0], &m[1], &disk)
		}
		steps, err := Rebuild(m[1], m[0], disk, []string{c.overwrite})
		expect(t, name, steps, err, c.want)
	}
}

func largeDisks(ring metadata.Ring) func(source, target *Copy, _ *storage.Disk) {
	return func(source, target *Copy, _ *storage.Disk) {
		source.DiskSize, target.DiskSize = 1<<40, 1<<40
		source.Size = source.capacity(ring)
	}
}

func TestGrow(t *testing.T) {
	m := pair()
	grow := func(name string, stopped bool, want string) {
		t.Helper()
		steps, err := Grow(m, "db", stopped)
		expect(t, name, steps, err, want)
	}
	grow("disconnected", false, "refused")
	m[0].Replication, m[1].Replication, m[0].DiskSize = "Established", "Established", 1<<30
	grow("one larger disk", false, "a> Let the file system")
	expect(t, "limit", nil, m.Limit(), "refused.*/dev/sdb on b has only")
	m[1].DiskSize = 1 << 30
	grow("two larger disks", false, "a> Grow r0.*a> Let the file system.*offline=false")
	m[0].Role = "Secondary"
	grow("in a switchover", false, "refused: no node is Primary")
	grow("stopped", true, "a> Grow r0.*offline=true.*offline=true")
	m[1].State, m[1].Replication = "Inconsistent", "SyncTarget"
	grow("in another resync", true, "refused")
	m[0].Size = m[0].capacity(metadata.DefaultRing)
	grow("killed after the resize", true, "a> Let the file system")
}

func TestDiscard(t *testing.T) {
	for name, c := range map[string]struct {
		node   string
		change func(Mirror)
		want   string
	}{
		"standby":        {"b", func(Mirror) {}, "b> Save.*a> Let.*b> DISCARD"},
		"active node":    {"a", func(Mirror) {}, "refused.*hb stop db"},
		"unknown node":   {"c", func(Mirror) {}, "refused"},
		"mounted":        {"b", func(m Mirror) { m[1].MountedOn = "/mnt" }, "refused.*unmount"},
		"last good copy": {"b", func(m Mirror) { m[0].State = "Inconsistent" }, "refused.*last good copy"},
		"only changes":   {"b", func(m Mirror) { m[1].UUIDs = newerData }, "refused.*no split brain"},
		"unrelated":      {"b", func(m Mirror) { m[1].UUIDs = unrelatedData }, "refused.*cannot be saved"},
		"resync was cut": {"b", func(m Mirror) { m[1].UUIDs = pair()[1].UUIDs }, "a> Let.*b> Let"},
		"resync runs":    {"b", func(m Mirror) { m[1].Replication = "SyncTarget" }, "$"},
	} {
		m := pair()
		m[1].UUIDs = divergedData
		c.change(m)
		steps, err := Discard([]Mirror{m}, c.node, "/saved", "db", []string{"a"})
		expect(t, name, steps, err, c.want)
	}
}

func TestLossOfADiscard(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Copy)
		want   arbiter.Risk
	}{
		"changes":        {func(c *Copy) { c.OutOfSync = 4096 }, arbiter.CertainLoss},
		"only promoted":  {func(*Copy) {}, arbiter.NoLoss},
		"still Primary":  {func(c *Copy) { c.Role = "Primary" }, arbiter.UnknownLoss},
		"resync was cut": {func(c *Copy) { c.OutOfSync, c.UUIDs = 4096, pair()[1].UUIDs }, arbiter.NoLoss},
	} {
		m := pair()
		m[1].UUIDs = divergedData
		c.change(&m[1])
		if got, why := Loss([]Mirror{pair(), m}, "b"); got != c.want {
			t.Errorf("%s: got %s (%s), want %s", name, got, why, c.want)
		}
	}
}

// By their UUIDs, the reverted node has the only changes, and the node with the newer data could be overwritten for free.
func TestDiscardResolvesASplitBrainWithARevertedDisk(t *testing.T) {
	m := pair()
	m[0].Role, m[0].State, m[0].SplitByRevert = "Secondary", "Outdated", true
	steps, err := Discard([]Mirror{m}, "a", "/var/lib/drbd", "db", nil)
	expect(t, "the reverted node", steps, err, "a> Save the changed blocks.*a> DISCARD the changes of a")
	if risk, _ := Loss([]Mirror{m}, "b"); risk != arbiter.CertainLoss {
		t.Errorf("the loss of discarding the newer copy is %s", risk)
	}
}

func TestOnlyACurrentCopyIsKept(t *testing.T) {
	for _, c := range []struct {
		replication, keeper, peer, peerRole string
		want                                bool
	}{
		{"Established", "UpToDate", "UpToDate", "Secondary", true},
		{"Established", "UpToDate", "Diskless", "Secondary", true},
		{"Off", "UpToDate", "Outdated", "Secondary", true},
		{"Established", "UpToDate", "UpToDate", "Primary", false},
		{"Established", "Diskless", "UpToDate", "Secondary", false},
		{"Off", "UpToDate", "UpToDate", "Secondary", false},
		{"Off", "UpToDate", "", "", false},
		{"", "", "", "", false},
	} {
		m := Mirror{{Node: "a", State: c.keeper, Replication: c.replication}, {Node: "b", State: c.peer, Role: c.peerRole}}
		if err := m.Current("a", true); (err == nil) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

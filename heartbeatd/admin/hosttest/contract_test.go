package hosttest

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
)

var onMachines = flag.Bool("machines", false, "use the real host and erase /dev/sdb; make life does that on machines of its own")

const (
	unit, dataDir = "db.service", "/srv/db"
	disk, device  = "/dev/sdb", "/dev/drbd0"
	fsUUID        = "11111111-2222-4333-8444-555555555555"
)

var mirror = host.Mirror{Name: "r0", Conf: `resource r0 {
	device /dev/drbd0; disk /dev/sdb; meta-disk internal;
	on serv-a { address 198.51.100.11:7788; }
	on serv-b { address 198.51.100.12:7788; }
}
`}

// TestContract asks the same of the twin and of real machines. It covers the answers and refusals on which the safety of
// the verbs rests. It runs on serv-a. Both nodes have an empty disk and no cluster, and a stopped unit that opens its data.
func TestContract(t *testing.T) {
	run := func(ctx context.Context, network host.Network) error {
		b, err := network.Dial(ctx, host.Login{Name: "serv-b", Target: "serv-b"})
		if err != nil {
			return err
		}
		c := contract{t, ctx, network.Local(), b}
		c.machines()
		c.lock()
		c.units()
		c.newMirror()
		c.copyData()
		c.guardedService()
		c.runningCluster()
		c.dissolve()
		return nil
	}
	var err error
	if *onMachines {
		network := host.Open(Dir, false)
		defer network.Close()
		err = run(t.Context(), network)
	} else {
		w := New(t, "serv-a", "serv-b")
		for _, n := range w.Nodes {
			n.Disks[disk], n.Dirs[dataDir], n.Units[unit] = &Disk{Size: 128 << 20}, &Data{}, &Unit{DataDir: dataDir}
		}
		err = w.Run("serv-a", Fault{}, run)
	}
	if err != nil {
		t.Fatal(err)
	}
}

type contract struct {
	t   *testing.T
	ctx context.Context
	a   host.Local
	b   host.Host
}

func (c contract) both() []host.Host { return []host.Host{c.a, c.b} }

func (c contract) ok(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c contract) refuses(what string, err error) {
	c.t.Helper()
	if err == nil {
		c.t.Fatalf("the host agrees to %s", what)
	}
}

func (c contract) is(what string, got, want any) {
	c.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		c.t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func (c contract) machines() {
	for i, h := range c.both() {
		name, err := h.NodeName(c.ctx)
		c.ok(err)
		c.is("the name", name, []string{"serv-a", "serv-b"}[i])
		const path, hostile = "/root/new dir/file", "it's $(false) `false` \\n %s\n"
		text, err := h.ReadText(c.ctx, path)
		c.ok(err)
		c.is("a missing file", text, "")
		c.ok(h.WritePrivate(c.ctx, path, hostile))
		text, err = h.ReadText(c.ctx, path)
		c.ok(err)
		c.is("a written file", text, hostile)
		_, err = h.View(c.ctx)
		c.refuses("give a status without heartbeat", err)
	}
}

func (c contract) lock() {
	release, _, err := c.a.Lock(c.ctx, "hb first")
	c.ok(err)
	second, holder, err := c.a.Lock(c.ctx, "hb second")
	c.ok(err)
	c.is("a second verb is kept out", second == nil && strings.Contains(holder, "hb first"), true)
	holder, err = c.a.LockHolder(c.ctx, 0)
	c.ok(err)
	c.is("the holder is named", strings.Contains(holder, "hb first"), true)
	release()
	holder, err = c.a.LockHolder(c.ctx, 0)
	c.ok(err)
	c.is("the holder after the release", holder, "")
}

func (c contract) service(name string) string {
	c.t.Helper()
	list, err := c.a.Services(c.ctx, []storage.Target{{Unit: name}})
	c.ok(err)
	return fmt.Sprintf("%q running=%v enabled=%v", list[0].Kind, list[0].Running, list[0].Enabled)
}

func (c contract) units() {
	c.is("a missing unit", c.service("missing.service"), `"" running=[] enabled=[]`)
	c.refuses("start a missing unit", c.a.Systemctl(c.ctx, host.Start, "missing.service"))
	c.ok(c.a.Systemctl(c.ctx, host.Enable, unit))
	c.is("an enabled unit", c.service(unit), `"unit" running=[] enabled=[db.service]`)
	c.ok(c.a.Systemctl(c.ctx, host.StartAndWatch, unit))
	c.ok(c.a.Systemctl(c.ctx, host.Disable, unit))
	c.is("a disabled unit", c.service(unit), `"unit" running=[db.service] enabled=[]`)
	_, err := c.a.Fingerprint(c.ctx, []string{dataDir})
	c.refuses("take the fingerprint of data that is in use", err)
	c.ok(c.a.Systemctl(c.ctx, host.Stop, unit))
	_, err = c.a.Fingerprint(c.ctx, []string{dataDir})
	c.ok(err)
}

func (c contract) inspect(h host.Host) disks.Copy {
	c.t.Helper()
	found, err := h.InspectCopy(c.ctx, disks.Copy{Resource: mirror.Name, Volume: drbd.Volume{Device: device, Disk: disk, MetaDisk: "internal"}})
	c.ok(err)
	return found
}

// await compares the role, the disk state, the connection and the mount point.
func (c contract) await(h host.Host, want string) {
	c.t.Helper()
	c.eventually(want, func() string {
		found := c.inspect(h)
		return strings.Join(strings.Fields(found.Role+" "+found.State+" "+found.Connection+" "+found.MountedOn), " ")
	})
}

func (c contract) disk(h host.Host) string {
	c.t.Helper()
	d, err := h.Disk(c.ctx, disk)
	c.ok(err)
	return fmt.Sprintf("%d %v used=%t uuid=%s", d.Size, slices.Sorted(slices.Values(d.Signatures)), len(d.Users) > 0, d.UUID)
}

func (c contract) newMirror() {
	for _, h := range c.both() {
		c.is("an empty disk", c.disk(h), "134217728 [] used=false uuid=")
		c.is("an empty disk has no UUIDs", c.inspect(h).UUIDs == nil, true)
		c.refuses("attach a disk without metadata", h.BringUpMirror(c.ctx, mirror))
		c.ok(h.TakeDownMirror(c.ctx, mirror.Name))
		c.refuses("create metadata on a disk that the file does not name", h.CreateMetadata(c.ctx, mirror, "/dev/sdc", 128<<20))
		c.ok(h.CreateMetadata(c.ctx, mirror, disk, 128<<20))
		c.is("a disk with metadata", c.disk(h), "134217728 [drbd] used=false uuid=")
	}
	c.ok(c.a.BringUpMirror(c.ctx, mirror))
	c.await(c.a, "Secondary Inconsistent Connecting")
	c.ok(c.b.BringUpMirror(c.ctx, mirror))
	for _, h := range c.both() {
		c.await(h, "Secondary Inconsistent Connected")
		c.refuses("promote an Inconsistent disk", h.Promote(c.ctx, mirror, host.Unfenced))
		c.refuses("wipe an attached disk", h.WipeDisk(c.ctx, disk))
		c.refuses("create metadata on an attached disk", h.CreateMetadata(c.ctx, mirror, disk, 128<<20))
		up, err := h.MirrorsUp(c.ctx)
		c.ok(err)
		c.is("the mirrors", up, "[r0]")
	}
	c.ok(c.a.SkipInitialSync(c.ctx, mirror))
	c.await(c.a, "Secondary UpToDate Connected")
	c.await(c.b, "Secondary UpToDate Connected")
}

func (c contract) copyData() {
	fs, job := host.FileSystem{Device: device, UUID: fsUUID}, &storage.Job{Disk: disk, Mount: dataDir}
	c.refuses("format a Secondary", c.a.Format(c.ctx, fs))
	c.ok(c.a.Promote(c.ctx, mirror, host.Unfenced))
	c.ok(c.a.Promote(c.ctx, mirror, host.Unfenced))
	c.refuses("become the second Primary", c.b.Promote(c.ctx, mirror, host.Forced))
	c.refuses("mount a device without a file system", c.a.Mount(c.ctx, fs, dataDir))
	c.ok(c.a.Format(c.ctx, fs))
	c.refuses("mount a Secondary", c.b.Mount(c.ctx, fs, dataDir))
	c.ok(c.a.CopyData(c.ctx, job, host.EarlyPass, func(string, int64) {}))
	c.ok(c.a.CopyData(c.ctx, job, host.LastPass, func(string, int64) {}))
	c.ok(c.a.Unmount(c.ctx, storage.Scratch))
	c.ok(c.a.Unmount(c.ctx, storage.Scratch))
	c.is("the peer's disk", c.disk(c.b), "134217728 [drbd ext4] used=true uuid="+fsUUID)
}

func (c contract) unguarded(guards []storage.Guard) bool {
	c.t.Helper()
	changes, err := c.a.Unguarded(c.ctx, guards)
	c.ok(err)
	return changes
}

func (c contract) guardedService() {
	guards := []storage.Guard{{Unit: unit, Mounts: []string{dataDir}}, {Unit: "missing.service", Mounts: []string{dataDir}}}
	c.is("a guard is missing", c.unguarded(guards), true)
	c.ok(c.a.Guard(c.ctx, guards))
	c.is("a guard is still missing", c.unguarded(guards), false)
	c.ok(c.a.Retire(c.ctx, []string{dataDir}, disk))
	c.ok(c.a.Guard(c.ctx, []storage.Guard{{Unit: unit}})) // The guard must stay, because the directory is stale.
	c.ok(c.a.Systemctl(c.ctx, host.Start, unit))
	c.is("a unit without its mount", c.service(unit), `"unit" running=[] enabled=[]`)
	c.refuses("report a start without the mount", c.a.Systemctl(c.ctx, host.StartAndWatch, unit))

	c.ok(c.a.Mount(c.ctx, host.FileSystem{Device: device}, dataDir))
	c.ok(c.a.Systemctl(c.ctx, host.StartAndWatch, unit))
	c.refuses("unmount data that is in use", c.a.Unmount(c.ctx, dataDir))
	c.refuses("take down a mounted mirror", c.a.TakeDownMirror(c.ctx, mirror.Name))
	c.refuses("format a mounted mirror", c.a.Format(c.ctx, host.FileSystem{Device: device}))
	c.await(c.a, "Primary UpToDate Connected "+dataDir)
	c.ok(c.a.Systemctl(c.ctx, host.Stop, unit))
	c.ok(c.a.Unmount(c.ctx, dataDir))
	c.ok(c.a.Demote(c.ctx, mirror))
}

// dissolve checks what the verbs rely on when they compare copies that are down.
func (c contract) dissolve() {
	for _, h := range c.both() {
		c.ok(h.TakeDownMirror(c.ctx, mirror.Name))
		c.ok(h.TakeDownMirror(c.ctx, mirror.Name))
		c.await(h, "")
	}
	a, b := c.inspect(c.a).UUIDs, c.inspect(c.b).UUIDs
	if a == nil || b == nil || disks.Generation(a.Current) != disks.Generation(b.Current) {
		c.t.Errorf("equal copies have the UUIDs %v and %v", a, b)
	}
	c.ok(c.b.WipeDisk(c.ctx, disk))
	c.is("a wiped disk", c.disk(c.b), "134217728 [] used=false uuid=")
}

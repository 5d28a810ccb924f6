package storage

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

// runUntil interrupts the setup as soon as a stage is recorded.
func (w *world) runUntil(stage Stage) {
	for halves := 0; w.saved.Stage < stage; halves++ {
		*w = *newWorld(w.t)
		w.run(halves)
	}
}

func TestRefusals(t *testing.T) {
	for _, c := range []struct {
		stage Stage
		spoil func(w *world, a, b *Facts)
		want  string
	}{
		{Configured, func(_ *world, _, b *Facts) { b.Hostname = "debian" }, "serv-b: the host calls itself debian"},
		{Configured, func(_ *world, _, b *Facts) { b.Systemd = false }, "without --apply"},
		{Configured, func(_ *world, _, b *Facts) { b.HeartbeatRunning = true }, "serv-b: heartbeat is running"},
		{Configured, func(w *world, _, b *Facts) { w.job.TLS, w.facts[0].Drbdd.TLS = true, true }, "--encrypt=no"},
		{Configured, func(_ *world, _, b *Facts) { b.Missing = []string{"drbdd.service"} }, "install the package drbdd"},
		{Configured, func(_ *world, _, b *Facts) { b.Services = []ServiceFacts{{}} }, "no usable unit for db"},
		{Configured, func(_ *world, a, b *Facts) { a.Programs, b.Programs = []string{"15"}, []string{"16"} }, "versions differ"},
		{Configured, func(w *world, a, _ *Facts) { w.job.Mail, a.Mailer = true, true }, "serv-b: alerts cannot be mailed"},
		{Configured, func(w *world, _, _ *Facts) { w.job.Nodes[1].Replication = netip.MustParseAddr("198.51.100.12") }, "replication address 198.51.100.12"},
		{Configured, func(_ *world, _, b *Facts) { b.Unreachable = []string{"no route; plug it in"} }, "serv-b: no route plug it in"},
		{Configured, func(_ *world, _, b *Facts) { b.Disk = Disk{} }, "is not a block device"},
		{Configured, func(_ *world, _, b *Facts) { b.Disk.Users = []string{"mounted on /mnt"} }, "is in use: mounted on /mnt"},
		{Configured, func(_ *world, _, b *Facts) { b.Disk.Size = 48 << 20 }, "is too small for the 40.0 MiB"},
		{Configured, func(_ *world, _, b *Facts) { b.Mirror.Others = []string{"web"} }, "already configured for web"},
		{Configured, func(_ *world, _, b *Facts) { b.Mirror.Up = true }, "did not create it"},
		{Configured, func(_ *world, _, b *Facts) { b.Disk.Signatures = []string{"drbd", "ext4"} }, "never erases"},
		{Configured, func(_ *world, _, b *Facts) { b.Data.Obstacles = []string{"/srv is not a directory"} }, "/srv is not a directory"},
		{Configured, func(_ *world, _, b *Facts) { b.Data.Bytes = 1 << 30 }, "holds more data"},
		{Configured, func(_ *world, a, _ *Facts) { a.Data.Retired = true }, "stale copy"},
		{Configured, func(_ *world, a, _ *Facts) { a.Data.Writers = []Process{{"9", "vi", "0::/user.slice"}} }, "vi (PID 9)"},
		{Configured, func(_ *world, a, b *Facts) { b.IDs[a.Data.Owners[0]] = "105" }, "usermod -u 104 db; find / -xdev -uid 105 -exec chown -h db {} +"},
		{Configured, func(_ *world, _, b *Facts) { b.IDs = nil }, "useradd -u 104 db"},
		{Configured, func(_ *world, a, _ *Facts) { a.Foreseen = []Refusal{{"a tablespace is outside", "move it"}} }, "serv-a: a tablespace is outside move it"},
		{Configured, func(_ *world, _, b *Facts) { b.Unwritable = []Unwritable{{"/srv", "space"}} }, "serv-b: the file system of /srv is full"},
		{Copied, func(_ *world, _, b *Facts) { b.Unwritable = []Unwritable{{"/srv", "inodes"}} }, "df -i /srv"},
		{Released, func(_ *world, a, _ *Facts) { a.Unwritable = []Unwritable{{"/etc", "read-only"}} }, "serv-a: /etc is not writable"},
		{Claimed, func(_ *world, _, b *Facts) { b.Disk = Disk{ID: "another", Size: 1 << 30, Dirty: true} }, "no longer the device"},

		// The operator has finished the setup by hand, so the record is out of date.
		{Synced, func(w *world, _, _ *Facts) { w.setFileSystem("made by hand", 0) }, "never erases"},
		{Synced, func(w *world, _, _ *Facts) { w.setFileSystem("uuid", 2) }, "never erases"},
		{Copied, func(_ *world, a, _ *Facts) { a.Disk.LastMounted = "/srv" }, "never erases"},
		{Copied, func(_ *world, _, b *Facts) { b.Mirror.MountedOn = []string{"/srv"} }, "never erases"},
		{Released, func(w *world, _, _ *Facts) { w.original++ }, "decide which copy is current"},
		{Done, func(w *world, a, b *Facts) {
			w.saved, a.HeartbeatRunning, b.HeartbeatRunning = Progress{}, false, false
		}, "never erases"},
	} {
		w := newWorld(t)
		w.runUntil(c.stage)
		c.spoil(w, &w.facts[0], &w.facts[1])
		refusals := w.observe().Refusals()
		if !strings.Contains(fmt.Sprint(refusals), c.want) || slices.ContainsFunc(refusals, func(r Refusal) bool { return r.Remedy == "" }) {
			t.Errorf("got %q, want %q and a remedy", refusals, c.want)
		}
	}
}

func TestLossesAreNamed(t *testing.T) {
	for _, c := range []struct {
		stage Stage
		disk  Disk
		want  string
	}{
		{Configured, Disk{Signatures: []string{"gpt", "PMBR"}}, "a partition table"},
		{Configured, Disk{Signatures: []string{"drbd"}}, "DRBD metadata"},
		{Configured, Disk{Dirty: true}, "data of an unknown kind"},
		{Claimed, Disk{Signatures: []string{"xfs"}}, "a file system or volume of the type xfs"},
	} {
		w := newWorld(t)
		w.runUntil(c.stage)
		c.disk.ID, c.disk.Size = "serv-b", 1<<30
		w.facts[1].Disk = c.disk
		if got := w.observe().Losses(); !slices.Equal(got, []string{"/dev/sdb on serv-b (1.0 GiB) holds " + c.want}) {
			t.Errorf("got %q, want %s", got, c.want)
		}
	}
}

func TestWithoutAMirror(t *testing.T) {
	w := newWorld(t)
	w.job.Disk, w.job.Mount = "", ""
	var kinds []Kind
	steps := w.observe().Steps()
	for _, step := range steps {
		kinds = append(kinds, step.Kind)
	}
	if want := []Kind{Hold, Write, Trust, Propagate, TestConfig, StopServices, Record, Start, AwaitOK, Check, Record}; !slices.Equal(kinds, want) {
		t.Fatalf("steps %v, want %v", kinds, want)
	}
	if text := steps[5].Text; !strings.Contains(text, "STOP db.service on serv-a; db.service on serv-b") {
		t.Errorf("the running service is not named: %s", text)
	}
}

func TestAUnitOfTwoServicesIsStoppedOnce(t *testing.T) {
	w := newWorld(t)
	w.job.Disk, w.job.Mount = "", ""
	w.job.Services = append(w.job.Services, Service{Word: "db.socket"})
	for i := range w.facts {
		f := &w.facts[i]
		f.Services[0].Running = []string{"db.service", "db.socket"}
		f.Services = append(f.Services, ServiceFacts{Kind: "unit", Units: []string{"db.socket"}, Running: []string{"db.socket"}})
	}
	if text := w.observe().Steps()[5].Text; !strings.Contains(text, "STOP db.service, db.socket on serv-a;") {
		t.Error(text)
	}
}

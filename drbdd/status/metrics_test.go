package status

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/metrics/metricstest"
)

// TestMetrics: the samples of a machine with a Primary that syncs, a Secondary and a volume without a disk.
func TestMetrics(t *testing.T) {
	rs := machine()
	rs[0].View.Volumes[0].Size = 1 << 21
	v := &rs[0].View.Volumes[0]
	v.HasDisk, v.Scrub.Running, v.Scrub.Finished = true, true, time.Unix(1000, 0)
	rs[0].Certificates.Expires = time.Unix(2000, 0)
	rs[0].Snapshots = &control.SnapshotStore{Problem: "lost", Size: 8192, Used: 4096, Count: 2, Newest: time.Unix(1000, 0)}
	m := metricstest.Parse(t, Metrics(rs, "8.4.11", "0.1.0"), MetricsTable)
	for _, c := range []struct {
		want   float64
		name   string
		labels []string
	}{
		{1, "drbdreactor_up", nil},
		{2000, "drbd_tls_certificate_expiry_timestamp_seconds", []string{"name", "user"}},
		{1, "drbd_version", []string{"kmod", "8.4.11", "utils", "0.1.0"}},
		{3, "drbd_resource_resources", nil},
		{1, "drbd_resource_role", []string{"name", "user", "drbd_resource_role", "Primary"}},
		{0, "drbd_resource_role", []string{"name", "web", "drbd_resource_role", "Primary"}},
		{1, "drbd_resource_suspended", []string{"name", "new"}},
		{1, "drbd_connection_state", []string{"name", "user", "conn_name", "peer", "peer_node_id", "0", "drbd_connection_state", "Connected"}},
		{2462084 * 4096, "drbd_peerdevice_outofsync_bytes", []string{"name", "user", "volume", "0", "peer_node_id", "0"}},
		{480604 * 1024, "drbd_peerdevice_sent_bytes", []string{"name", "user"}},
		{480604 * 1024, "drbd_device_read_bytes_total", []string{"name", "user", "minor", "0"}},
		{147, "drbd_device_bmwrites_total", []string{"name", "user", "minor", "0"}},
		{1 << 30, "drbd_device_size_bytes", []string{"name", "user"}},
		{1, "drbd_device_state", []string{"name", "web", "volume", "1", "minor", "4", "drbd_device_state", "UpToDate"}},
		{1, "drbd_device_unintentionaldiskless", []string{"minor", "5"}},
		{0, "drbd_device_unintentionaldiskless", []string{"minor", "6"}},
		{1, "drbd_snapshot_store_problem", []string{"name", "user"}},
		{4096, "drbd_snapshot_store_used_bytes", []string{"name", "user"}},
		{1000, "drbd_snapshot_newest_timestamp_seconds", []string{"name", "user"}},
		{0, "ha_cluster_drbd_split_brain", []string{"resource", "user", "volume", "0"}},
	} {
		if got := m.Value(t, c.name, c.labels...); got != c.want {
			t.Errorf("%s%q is %v, want %v", c.name, c.labels, got, c.want)
		}
	}
	for _, f := range MetricsTable {
		if m[f.Name] == nil {
			t.Errorf("%s has no sample", f.Name)
		}
	}
	if got := m.Find("drbd_connection_state", "name", "new"); got != nil {
		t.Errorf("a resource without a network has a connection: %v", got)
	}
	metricstest.Parse(t, Metrics(nil, "", ""), MetricsTable)
}

func TestMayPromote(t *testing.T) {
	pair := func(role, peer wire.Role, disk, pdsk wire.DiskState, conn wire.ConnState) replica.View {
		return replica.View{Role: role, Peer: peer, Volumes: []replica.VolumeView{{Disk: disk, Pdsk: pdsk, Conn: conn}}}
	}
	for _, c := range []struct {
		v    replica.View
		want bool
	}{
		{pair(wire.Secondary, wire.Secondary, wire.UpToDate, wire.UpToDate, wire.Connected), true},
		{pair(wire.Secondary, wire.RoleUnknown, wire.UpToDate, wire.DUnknown, wire.WFConnection), true},
		{pair(wire.Secondary, wire.Secondary, wire.Diskless, wire.UpToDate, wire.Connected), true},
		{pair(wire.Primary, wire.Secondary, wire.UpToDate, wire.UpToDate, wire.Connected), false},
		{pair(wire.Secondary, wire.Primary, wire.UpToDate, wire.UpToDate, wire.Connected), false},
		{pair(wire.Secondary, wire.RoleUnknown, wire.Inconsistent, wire.DUnknown, wire.WFConnection), false},
		{replica.View{Role: wire.Secondary}, false},
	} {
		if got := mayPromote(c.v); got != c.want {
			t.Errorf("%+v: %v", c.v, got)
		}
	}
}

// TestIsSplit: both copies have a generation of their own since the one that they agreed on.
func TestIsSplit(t *testing.T) {
	v := replica.VolumeView{HasDisk: true, Conn: wire.StandAlone, UUIDs: metadata.UUIDs{Current: 0xa0, Bitmap: 0x10}}
	said := &control.PeerSaid{UUIDs: wire.UUIDs{Current: 0xb0, Bitmap: 0x10}}
	older := &control.PeerSaid{UUIDs: wire.UUIDs{Current: 0x10}}
	agreed := *said
	agreed.Accepted = true
	connected := v
	connected.Conn = wire.Connected
	for _, c := range []struct {
		name string
		v    replica.VolumeView
		said *control.PeerSaid
		want bool
	}{
		{"both changed", v, said, true},
		{"only this node changed", v, older, false},
		{"they agreed since", v, &agreed, false},
		{"they are connected", connected, said, false},
		{"nothing was heard", v, nil, false},
	} {
		if got := IsSplit(c.v, control.Split{Peer: c.said}); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

package host

import (
	"testing"

	"example.org/classicha.git/heartbeatd/admin/storage/disks"
)

const inspected = `exists resource name:r0 role:Secondary suspended:no write-ordering:flush
exists connection name:r0 peer-node-id:0 conn-name:peer connection:Connected role:Primary congested:no
exists device name:r0 volume:0 minor:0 disk:Inconsistent size:524236 read:0 reverted:local
exists device name:r0 volume:1 minor:1 disk:UpToDate size:8 read:0
exists peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:SyncTarget peer-disk:UpToDate out-of-sync:131072
exists resource name:r1 role:Primary suspended:no write-ordering:flush
exists device name:r1 volume:0 minor:2 disk:UpToDate size:8 read:0
exists -
mounted /srv/my data
disk-size 536870912
uuids F000000000000010:0000000000000000:0000000000000020:0000000000000000:0:0:0:1:0:0:0
`

func TestParseCopy(t *testing.T) {
	c := parseCopy(disks.Copy{Node: "b", Resource: "r0"}, inspected)
	if c.Role != "Secondary" || c.State != "Inconsistent" || c.Connection != "Connected" || c.Replication != "SyncTarget" || !c.SplitByRevert ||
		c.Size != 524236<<10 || c.OutOfSync != 128<<20 || c.DiskSize != 512<<20 || c.MountedOn != "/srv/my data" || c.UUIDs.Current != 0xF000000000000010 {
		t.Errorf("%#v", c)
	}
	if c = parseCopy(c, "mounted \ndisk-size \nuuids \n"); c.Attached() || c.Connected() || c.UUIDs != nil {
		t.Errorf("a resource that is down keeps its earlier state: %#v", c)
	}
}

func FuzzParseCopy(f *testing.F) {
	f.Add(inspected)
	f.Fuzz(func(t *testing.T, out string) {
		if c := parseCopy(disks.Copy{Resource: "r0"}, out); c.Resource != "r0" || c.Size < 0 || c.OutOfSync < 0 || c.DiskSize < 0 {
			t.Errorf("%#v", c)
		}
	})
}

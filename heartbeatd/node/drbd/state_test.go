package drbd

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
)

const procText = `version: 8.4.11 (api:1/proto:86-101)
srcversion: 1234
 0: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----
    ns:1 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:64
	[=====>..............] sync'ed: 34.5% (64/98)K
 1: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
 7: cs:Unconfigured
`

var procConf = config.Mirrors{File: "/etc/drbd.conf", List: []config.Mirror{
	{Name: "r0", Here: true, Volumes: []config.MirrorVolume{{}, {Number: 1, Minor: 1}}}, {Name: "r7", Here: true, Volumes: []config.MirrorVolume{{Minor: 7}}}}}

func TestMirrorViews(t *testing.T) {
	uses := Uses(groupOf("10.0.0.3", "drbddisk::r0", "apache"), groupOf("drbddisk::r0/1"), groupOf("drbddisk::r7"))
	got := mirrorViews(uses, func() ([]volume, error) { return kernelVolumes([]byte(procText), procConf) })
	want := []model.MirrorView{
		{Group: "10.0.0.3", Name: "r0/0", Connection: "SyncSource", Disk: "UpToDate", PeerDisk: "Inconsistent", Percent: 34.5, Primary: true},
		{Group: "10.0.0.3", Name: "r0/1", Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate", Primary: true},
		{Group: "drbddisk::r0/1", Name: "r0/1", Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate", Primary: true},
		{Group: "drbddisk::r7", Name: "r7", Problem: "it is not up"},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%+v\nwant %+v", got, want)
	}
	for _, m := range mirrorViews(uses, func() ([]volume, error) { return nil, errors.New("drbdd does not answer") }) {
		if m.Problem != "drbdd does not answer" {
			t.Errorf("%+v", m)
		}
	}
	if got := mirrorViews(uses, func() ([]volume, error) { return kernelVolumes([]byte("version: 9.2.1\n"), procConf) }); got != nil {
		t.Errorf("DRBD 9: %+v", got)
	}
}

func TestMirrorViewShowsEncryption(t *testing.T) {
	for _, e := range []control.Encryption{{}, {Cipher: "TLS_AES_128_GCM_SHA256", Keys: "shared-secret"}} {
		answer := control.Answer{Resources: []control.Resource{{View: replica.View{Name: "r0", Volumes: []replica.VolumeView{{}}}, Encryption: e}}}
		got := mirrorViews(Uses(groupOf("drbddisk::r0")), func() ([]volume, error) { return drbddVolumes(answer), nil })
		if len(got) != 1 || got[0].Encrypted != (e.Cipher != "") {
			t.Errorf("%+v is shown as %+v", e, got)
		}
	}
}

func FuzzKernelVolumes(f *testing.F) {
	f.Add(procText)
	f.Add("version: 9.2.1\n")
	f.Fuzz(func(t *testing.T, text string) {
		list, err := kernelVolumes([]byte(text), procConf)
		if n := strings.Count(text, "cs:"); len(list) > n || err != nil && list != nil {
			t.Errorf("%d volumes of %d, %v", len(list), n, err)
		}
	})
}

func TestWaitingApplicationsAreASuspension(t *testing.T) {
	var r control.Resource
	r.View.Volumes = []replica.VolumeView{{Waits: true}, {}}
	got := drbddVolumes(control.Answer{Resources: []control.Resource{r}})
	if got[0].suspended != model.SuspendedResuming || got[1].suspended != "" {
		t.Errorf("the volumes are %+v", got)
	}
}

func groupOf(words ...string) (g resource.Group) {
	for _, word := range words {
		g.Resources = append(g.Resources, resource.ParseWord(word))
	}
	return g
}

func TestKernelMirrorWithNamedDevicesAndVolumesFromOne(t *testing.T) {
	volumes, err := kernelVolumes([]byte(procText), config.Mirrors{List: []config.Mirror{{Name: "r0", Here: true,
		Volumes: []config.MirrorVolume{{Number: 1, Minor: 1, Device: "/dev/drbd_data"}, {Number: 2, Minor: 0, Device: "/dev/drbd_log"}}}}})
	want := cluster.DiskView{Resource: "r0/2", Role: "Primary", Disk: "UpToDate", PeerDisk: "Inconsistent", Connection: "SyncSource"}
	if got := diskViews(volumes); err != nil || len(got) != 2 || got[0] != want {
		t.Errorf("got %+v (%v), want %+v first", got, err, want)
	}
}

func TestIsPrimary(t *testing.T) {
	w := NewWatch(Options{})
	w.volumes.Store(&[]volume{{resource: "r0", role: "Primary"}, {resource: "r01", role: "Secondary"}})
	for word, want := range map[string]bool{"drbddisk::r0": true, "drbddisk::r0/0": true, "drbddisk::r01": false, "drbddisk": false, "nginx": false} {
		if got := w.IsPrimary(resource.ParseWord(word)); got != want {
			t.Errorf("%s: got %v, want %v", word, got, want)
		}
	}
}

func TestMirrorsThatNoGroupNames(t *testing.T) {
	reader := Reader{uses: Uses(groupOf("drbddisk::r0/0"))}
	volumes, err := kernelVolumes([]byte(procText), procConf)
	got, _ := reader.report(time.Time{}, volumes, err)
	if want := (model.MirrorView{Name: "r0/1", Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate", Primary: true}); len(got.Unassigned) != 1 || got.Unassigned[0] != want {
		t.Errorf("got %+v, want %+v", got.Unassigned, want)
	}
	if got, _ = reader.Unanswered(time.Time{}, false); len(got.Unassigned) != 1 || got.Unassigned[0].Suspended != model.SuspendedNoDaemon || !got.Unassigned[0].Primary {
		t.Errorf("without drbdd: %+v", got.Unassigned)
	}
	if got, _ = reader.Answered(time.Time{}, control.Answer{}); got.Unassigned != nil {
		t.Errorf("after its removal: %+v", got.Unassigned)
	}
}

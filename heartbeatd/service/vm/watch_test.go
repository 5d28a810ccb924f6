package vm

import (
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
)

// snapshot does what "virsh snapshot-create-as --disk-only" does to the files, and lets the guest write.
func (m *model) snapshot(overlay string) {
	m.t.Helper()
	if err := os.Chtimes(m.file("disk"), time.Time{}, time.Unix(1, 0)); err != nil {
		m.t.Fatal(err)
	}
	if within(overlay, m.dir) {
		m.put(strings.TrimPrefix(overlay, m.dir), qcow2Header("disk"))
	}
	m.setLive(domainXML(devicesXML(diskXML("vda", "", overlay, m.file("disk")))))
}

func (m *model) powerCut() {
	m.state = ""
	m.setLive("")
	_ = os.Remove(m.startedFile())
}

func (m *model) wantDisks(want string) {
	m.t.Helper()
	for _, file := range []string{m.startedFile(), m.file(definitionFile)} {
		if def, err := m.read(m.t.Context(), file); err != nil || layout(def, m.dir) != want {
			m.t.Errorf("%s has %+v (%v), want %s", file, def, err, want)
		}
	}
}

func (m *model) wantOutput(op string, code int, want string) {
	m.t.Helper()
	if m.want(op, code, ""); !strings.Contains(m.output.String(), want) {
		m.t.Errorf("%s: got %q, want %q", op, &m.output, want)
	}
}

func TestBootAfterAnExternalSnapshot(t *testing.T) {
	t.Setenv("OCF_RESKEY_CRM_meta_interval", "5000")
	const followed = "vda=nightly:qcow2,disk"
	withModel(t, "switchover and power cut", func(m *model) {
		m.snapshot(m.file("nightly"))
		m.want("stop", exitOK, "save")
		m.want("start", exitOK, "restore")
		m.wantOutput("monitor", exitOK, "ocf-monitor-result:0")
		m.powerCut()
		m.want("start", exitOK, "create")
		m.wantDisks(followed)
	})
	withModel(t, "power cut of the earlier release", func(m *model) {
		m.snapshot(m.file("nightly"))
		m.powerCut()
		_ = os.Remove(m.file(recordFile))
		m.want("start", exitOK, "create")
		m.wantDisks(followed)
	})
	withModel(t, "overlay outside the mirror", func(m *model) {
		m.snapshot("/elsewhere/nightly")
		m.wantOutput("monitor", exitOK, "ocf-monitor-result:190")
		m.wantOutput("accept", exitFailed, "is running")
		m.powerCut()
		m.wantOutput("start", exitFailed, "wrote last to /elsewhere/nightly")
		m.wantOutput("accept", exitOK, "will boot with "+m.file("disk"))
		m.want("start", exitOK, "create")
	})
	withModel(t, "job that is ready", func(m *model) {
		m.setLive(domainXML(devicesXML(diskXML("vda", "<mirror job='copy' ready='yes'><source file='/elsewhere/copy'/></mirror>", m.file("disk")))))
		m.wantOutput("monitor", exitOK, "a failover of guest web would fail")
	})
	for fault, want := range map[string]string{"": "vda=nightly:qcow2", "the flush fails": followed} {
		withModel(t, "blockpull", func(m *model) {
			m.snapshot(m.file("nightly"))
			m.want("monitor", exitOK, "")
			m.faults["qemu-monitor-command"] = fault
			m.put("nightly", qcow2Header(""))
			m.setLive(domainXML(devicesXML(diskXML("vda", "", m.file("nightly")))))
			m.wantOutput("monitor", exitOK, fault)
			m.powerCut()
			m.want("start", exitOK, "create")
			m.wantDisks(want)
		})
	}
	withModel(t, "an edit names a copy", func(m *model) {
		m.put("copy", "older data")
		m.put(definitionFile, domainXML(devicesXML(diskXML("vda", "", m.file("copy")))))
		m.wantOutput("monitor", exitOK, "does not use that file")
		m.want("stop", exitOK, "shutdown")
		m.want("start", exitOK, "create")
		m.wantDisks("vda=copy:qcow2")
		m.wantOutput("monitor", exitOK, "ocf-monitor-result:0")
	})
	withModel(t, "damaged record", func(m *model) {
		m.put(recordFile, "{")
		m.wantOutput("monitor", exitOK, "ocf-monitor-result:0")
		m.powerCut()
		m.put(recordFile, "{")
		m.wantOutput("start", exitFailed, "disks.json is damaged")
	})
	withModel(t, "a doubt prevents a boot but not a restore", func(m *model) {
		for _, c := range []struct {
			fault, changes string
			code           int
		}{{"", "restore", exitOK}, {"incompatible CPU", "restore", exitFailed}} {
			m.want("stop", exitOK, "save")
			m.put("leftover", qcow2Header("disk"))
			_ = os.Chtimes(m.file("leftover"), time.Time{}, time.Unix(1, 0))
			_ = os.Remove(m.file(recordFile))
			m.faults["restore"] = c.fault
			m.want("start", c.code, c.changes)
		}
		m.wantOutput("start", exitFailed, "the overlay "+m.file("leftover"))
	})
	withModel(t, "lost watcher", func(m *model) {
		m.faults["watch"] = "setsid: not found"
		m.wantOutput("monitor", exitOK, "cannot be watched")
	})
}

func TestWatcherRecordsWithoutAMonitor(t *testing.T) {
	t.Setenv("HA_RSCTMP", t.TempDir())
	m, ended := newModel(t), make(chan error, 1)
	go func() { ended <- m.watch(t.Context()) }()
	for _, overlay := range []string{"/elsewhere/first", "/elsewhere/second"} {
		m.snapshot(overlay)
		testkit.Eventually(t, "the overlay is recorded", func() bool {
			r, _ := readRecord(m.dir)
			return top(r.disk("vda").element()) == overlay
		})
	}
	m.faults["watch"] = "a second watcher was started"
	if err := m.startWatcher(t.Context()); err != nil {
		t.Error(err)
	}
	m.powerCut()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

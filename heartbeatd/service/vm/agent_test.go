package vm

import (
	"bytes"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/node/resource"
)

// model is libvirt with one transient guest. TestVirtualMachines in tests/install runs the real one.
type model struct {
	*agent
	t       *testing.T
	state   string // This is empty if libvirt does not know the guest.
	live    string // This is the definition of the running guest, or of the saved one.
	channel string
	faults  map[string]string // These are the errors of commands, or "ignored" or "hangs".
	changes []string
	output  bytes.Buffer
}

func newModel(t *testing.T) *model {
	t.Helper()
	m, root := &model{t: t, faults: map[string]string{}}, t.TempDir()
	m.agent = &agent{Node: Node{"a", m.execute}, dir: root + "/web", name: "web", root: root, limit: defaultLimit, stdout: &m.output, stderr: &m.output}
	if err := errors.Join(os.Mkdir(m.dir, 0o700), os.MkdirAll(root+libvirtRun, 0o700)); err != nil {
		t.Fatal(err)
	}
	m.put("disk", "data")
	m.put(definitionFile, domainXML(disk("", "<source file='"+m.file("disk")+"'/>")))
	m.want("start", exitOK, "create")
	return m
}

func (m *model) put(name, text string) {
	if err := os.WriteFile(m.file(name), []byte(text), 0o600); err != nil {
		m.t.Fatal(err)
	}
}

// setLive replaces libvirt's status file, or removes it.
func (m *model) setLive(text string) {
	if text == "" {
		_ = os.Remove(m.statusFile())
		return
	}
	m.live = text
	if err := errors.Join(os.WriteFile(m.statusFile()+".new", []byte("<domstatus>"+text+"</domstatus>"), 0o600), os.Rename(m.statusFile()+".new", m.statusFile())); err != nil {
		m.t.Fatal(err)
	}
}

func (m *model) startedByHand() {
	if err := errors.Join(os.RemoveAll(m.startedFile()), os.MkdirAll(m.root+libvirtRun+"/web.pid", 0o700)); err != nil {
		m.t.Fatal(err)
	}
}

func (m *model) execute(ctx context.Context, words ...string) (string, error) {
	switch words[0] {
	case "cat":
		data, err := os.ReadFile(words[1])
		return string(data), err
	case "stat":
		_, err := os.Stat(words[len(words)-1])
		return "", err
	case "sync", "systemctl":
		return "", nil
	case "qemu-img":
		return "", errors.New("the images differ")
	case m.command("")[0]:
		return "", m.rehearse(ctx)
	case "sh":
		if words[2] == `test -e "$1"` {
			return "", errors.New("no such bridge")
		}
		if m.faults["watch"] != "" {
			return "", errors.New(m.faults["watch"])
		}
		return "", nil
	}
	command := words[len(virshCommand)]
	next, changes := map[string]string{"create": "running (booted)", "restore": "running (restored)", "save": "", "shutdown": "", "destroy": ""}[command]
	if changes {
		m.changes = slices.Compact(append(m.changes, command))
	}
	if next != "" && mayExist(m.file(sealFile)) {
		m.t.Errorf("%s lets the guest run while its saved state is valid", command)
	}
	if command == "save" {
		m.put(memoryFile, "memory")
	}
	switch fault := m.faults[command]; {
	case fault == "hangs":
		<-ctx.Done()
		return "", ctx.Err()
	case fault == "ignored":
	case fault != "":
		return "", errors.New(fault)
	case changes:
		started, _ := os.ReadFile(m.startedFile())
		m.state = next
		m.setLive(map[string]string{"create": string(started), "restore": m.live}[command])
	case command == "list" && m.state != "" && !slices.Contains(words, "--persistent"):
		return testUUID + " web\n", nil
	case command == "domstate":
		return m.state, nil
	case command == "dumpxml":
		return strings.Replace(m.live, "<devices>", "<devices><channel><target name='org.qemu.guest_agent.0' state='"+m.channel+"'/></channel>", 1), nil
	}
	return "", nil
}

// want runs an operation, and checks its exit code and the commands with which it has changed the guest.
func (m *model) want(op string, code int, changes string) {
	m.t.Helper()
	m.changes = nil
	m.output.Reset()
	began := time.Now()
	if got := m.run(op); got != code || strings.Join(m.changes, " ") != changes {
		m.t.Errorf("%s: exit code %d after %q, want %d after %q\n%s", op, got, m.changes, code, changes, &m.output)
	}
	if time.Since(began) >= m.limit { // The clock is that of synctest.
		m.t.Errorf("the daemon would have killed the %s", op)
	}
}

func withModel(t *testing.T, name string, test func(*model)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Setenv("HA_RSCTMP", t.TempDir())
		synctest.Test(t, func(t *testing.T) { test(newModel(t)) })
	})
}

func TestStop(t *testing.T) {
	for name, c := range map[string]struct {
		fault       func(*model)
		stop, start string
	}{
		"healthy":          {func(*model) {}, "save", "restore"},
		"paused":           {func(m *model) { m.state = "paused (user)" }, "save", "restore"},
		"gone":             {func(m *model) { m.state = "" }, "", "create"},
		"I/O error":        {func(m *model) { m.state = "paused (I/O error)" }, "destroy", "create"},
		"failed monitor":   {func(m *model) { m.t.Setenv(resource.KillVariable, "20000") }, "shutdown", "create"},
		"started by hand":  {func(m *model) { m.startedByHand() }, "shutdown", "create"},
		"edited":           {func(m *model) { m.put(definitionFile, domainXML("")) }, "shutdown", "create"},
		"full file system": {func(m *model) { m.faults["save"] = "No space left on device" }, "save shutdown", "create"},
		"all hangs": {func(m *model) {
			m.faults = map[string]string{"save": "hangs", "domjobabort": "hangs", "shutdown": "hangs"}
		}, "save shutdown destroy", "create"},
		"failed restore": {func(m *model) { m.faults["restore"] = "incompatible CPU" }, "save", "restore create"},
	} {
		withModel(t, name, func(m *model) {
			c.fault(m)
			m.want("stop", exitOK, c.stop)
			m.want("stop", exitOK, "")
			m.want("status", exitStopped, "")
			m.want("start", exitOK, c.start)
			m.want("start", exitOK, "")
			if mayExist(m.file(memoryFile)) {
				m.t.Error("the saved memory was left behind")
			}
			m.powerCut()
			m.want("start", exitOK, "create")
		})
	}
}

func TestChangesInvalidateTheSavedState(t *testing.T) {
	for name, change := range map[string]func(*model){
		"disk":       func(m *model) { m.put("disk", "other data") },
		"replaced":   func(m *model) { m.put("new", "data"); _ = os.Rename(m.file("new"), m.file("disk")) },
		"definition": func(m *model) { m.put(definitionFile, domainXML("")) },
		"memory":     func(m *model) { m.put(memoryFile, "") },
		"no seal":    func(m *model) { _ = os.Remove(m.file(sealFile)) },
		"empty seal": func(m *model) { m.put(sealFile, `{"version": 1}`) },
		"newer seal": func(m *model) {
			data, _ := os.ReadFile(m.file(sealFile))
			m.put(sealFile, strings.Replace(string(data), `"version":1`, `"version":2`, 1))
		},
	} {
		withModel(t, name, func(m *model) {
			m.want("stop", exitOK, "save")
			change(m)
			m.want("start", exitOK, "create")
		})
	}
}

func TestRefusals(t *testing.T) {
	withModel(t, "a missing bridge keeps the saved state", func(m *model) {
		m.want("stop", exitOK, "save")
		m.put(definitionFile, domainXML("<devices><interface type='bridge'><source bridge='br9'/></interface></devices>"))
		if m.want("start", exitFailed, ""); !mayExist(m.file(sealFile)) {
			m.t.Error("the seal is gone")
		}
	})
	withModel(t, "libvirt does not answer", func(m *model) {
		m.faults["list"] = "failed to connect"
		m.want("status", exitUnknown, "")
		m.want("stop", exitFailed, "")
		m.want("check", exitFailed, "")
		m.powerCut()
		m.want("stop", exitOK, "")
		m.startedByHand()
		m.want("stop", exitFailed, "")
	})
	withModel(t, "QEMU does not die", func(m *model) {
		m.state, m.faults["destroy"] = "crashed (panicked)", "ignored"
		m.want("stop", exitFailed, "destroy")
	})
}

func TestMonitor(t *testing.T) {
	t.Setenv("OCF_RESKEY_CRM_meta_interval", "1000")
	const silent = "error: Guest agent is not responding: Guest agent not available for now"
	for _, c := range []struct{ state, channel, ping, want string }{
		{"running (booted)", "connected", "", "0"},
		{"running (booted)", "disconnected", silent, "0"},
		{"running (booted)", "connected", "error: failed to connect to the hypervisor", "190"},
		{"running (booted)", "connected", "error: Timed out during operation: cannot acquire state change lock", "190"},
		{"running (booted)", "connected", "hangs", "190"},
		{"running (booted)", "connected", "error: Guest agent is not responding: QEMU guest agent is not connected", "190"},
		{"running (booted)", "connected", silent, "1"},
		{"paused (I/O error)", "", "", "1"},
		{"crashed (panicked)", "", "", "1"},
		{"paused (user)", "connected", silent, "190"},
		{"", "", "", "7"},
	} {
		withModel(t, c.state, func(m *model) {
			m.state, m.channel, m.faults["qemu-agent-command"] = c.state, c.channel, c.ping
			if m.run("status"); !strings.Contains(m.output.String(), "ocf-monitor-result:"+c.want+"\n") {
				m.t.Errorf("%+v: %s", c, &m.output)
			}
		})
	}
}

func TestMonitorWarns(t *testing.T) {
	overdue := func(m *model) { _ = os.Chtimes(m.bootingFile(), time.Time{}, time.Now().Add(-2*bootLimit)) }
	reboot := func(m *model) {
		for _, m.channel = range []string{"connected", "disconnected"} {
			m.want("monitor", exitOK, "")
		}
	}
	for name, c := range map[string]struct {
		fault func(*model)
		want  string
	}{
		"broken definition": {func(m *model) { m.put(definitionFile, "<domain></domian>") }, "would fail"},
		"wrong disk": {func(m *model) {
			m.put(definitionFile, domainXML(disk("", "<source file='"+m.file("typo")+"'/>")))
		}, "is missing at"},
		"hang at boot":        {overdue, "may hang at boot"},
		"reboot":              {func(m *model) { overdue(m); reboot(m) }, "ocf-monitor-result:0"},
		"hang after a reboot": {func(m *model) { reboot(m); overdue(m) }, "may hang at boot"},
		"no live definition":  {func(m *model) { m.faults["dumpxml"] = "failed to connect" }, "health of guest web is unknown"},
		"libvirtd restarts": {func(m *model) {
			back := time.Now().Add(3 * time.Second)
			m.Run = func(ctx context.Context, words ...string) (string, error) {
				if slices.Contains(words, "dumpxml") && time.Now().Before(back) {
					return "", errors.New("failed to connect")
				}
				return m.execute(ctx, words...)
			}
		}, "ocf-monitor-result:0"},
	} {
		withModel(t, name, func(m *model) {
			m.t.Setenv("OCF_RESKEY_CRM_meta_interval", "5000")
			c.fault(m)
			if m.want("monitor", exitOK, ""); !strings.Contains(m.output.String(), c.want) {
				m.t.Errorf("got %q, want %q", &m.output, c.want)
			}
		})
	}
}

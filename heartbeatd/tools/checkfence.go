package tools

import (
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/fencer"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/service/audit"
)

// Finder looks at a configuration for more than its files say. found is known already.
type Finder func(c *config.Config, found config.Findings) config.Findings

// Fencing tells what is known of the STONITH devices, which stands below the directory state. With ask each of them gets
// a status call first, never a reset; the daemon behind socket hears of it. A device must not report a node as off that
// this daemon hears, or that HA_RUNNING_NODES names.
func Fencing(state, socket string, ask bool) Finder {
	return func(c *config.Config, _ config.Findings) config.Findings {
		if c.HA == nil || len(c.HA.Stonith) == 0 {
			if !ask || c.HA == nil {
				return nil
			}
			return config.Findings{{Level: config.Fail, Stage: config.StageCheck, Pos: config.Pos{File: c.HA.File},
				Text: "no fence device is configured, so " + c.HA.Node + " cannot fence any node", Remedy: "add a stonith_host line"}}
		}
		f, err := openFencer(c, state, socket, ask)
		if err != nil {
			return config.Findings{{Level: config.Fail, Stage: config.StageCheck, Pos: config.Pos{File: c.HA.File}, Text: err.Error()}}
		}
		found := fenceFindings(c.HA, f.View(), ask)
		if ask {
			found = append(found, unfenced(c.HA, f)...)
		}
		return found
	}
}

// openFencer returns what is known of the devices. With ask, it tests them first.
func openFencer(c *config.Config, state, socket string, ask bool) (*fencer.Fencer, error) {
	runner, err := resource.New(resource.Options{HaDir: filepath.Dir(c.HA.File), FenceTimeout: c.Ext.StonithTime})
	if err != nil {
		return nil, err
	}
	defer func() { _ = runner.Close() }()
	file := ""
	if state != "" {
		file = filepath.Join(state, fencer.FileName)
	}
	f := fencer.New(c, runner, silent{}, file, nil)
	f.Observe(func() *cluster.View {
		v, err := ctl.View(context.Background(), socket)
		if err != nil {
			return nil
		}
		return &v
	}, strings.Fields(strings.ToLower(os.Getenv("HA_RUNNING_NODES")))...)
	if ask {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM)
		f.Ask(ctx)
		f.Check(ctx)
		stop()
		if state != "" {
			_ = ctl.Do(context.Background(), socket, nil, "fences") // it may not run, or know of that
		}
	}
	return f, nil
}

// testFenceDevices tests the devices as hb_check --fence does. It returns the daemon's last results if the files cannot
// be read.
func testFenceDevices(at CheckPlaces, socket string, last []cluster.FenceDevice) []cluster.FenceDevice {
	c, found := config.Load(sysenv.Files(at.Conf), sysenv.Env(at.Conf))
	if found.Refused() || len(c.HA.Stonith) == 0 {
		return last
	}
	f, err := openFencer(c, at.State, socket, true)
	if err != nil {
		return last
	}
	return f.View()
}

// unfenced reports each node that no device could fence. The devices have been asked for their lists.
func unfenced(ha *config.HA, f *fencer.Fencer) (fs config.Findings) {
	fail := func(text, remedy string) {
		fs = append(fs, config.Finding{Level: config.Fail, Stage: config.StageCheck, Pos: ha.Stonith[0].Pos, Text: text, Remedy: remedy})
	}
	for _, g := range f.Gaps() {
		fail(ha.Node+" cannot fence "+g.Node+": "+g.Why, "")
	}
	if len(ha.Nodes) < 2 || ha.PeersCanFence(f.Devices()) {
		return fs
	}
	why := "this ha.cf has no device for it"
	for _, d := range f.Devices() {
		if ambiguity := ha.Members().Ambiguity(d, ha.Node); ambiguity != "" {
			why = d.Type + " is ambiguous: " + ambiguity
		}
	}
	fail("no other node can fence "+ha.Node+": "+why, "configure a device for every node, and use the same ha.cf on all nodes")
	return fs
}

// fenceFindings are those of devices that do not work, and of all when they were asked.
func fenceFindings(ha *config.HA, devices []cluster.FenceDevice, asked bool) (fs config.Findings) {
	for _, d := range devices {
		f := config.Finding{Stage: config.StageCheck, Pos: config.Pos{File: ha.File}, Text: audit.FenceDevice + d.Name()}
		if i := slices.IndexFunc(ha.Stonith, func(s config.StonithSpec) bool { return s.Type == d.Type && ha.Resets(s.Device, d.For) }); i >= 0 {
			f.Pos = ha.Stonith[i].Pos
		}
		switch person := (fence.Device{Type: d.Type}).Person(); {
		case d.Discredited:
			f.Level, f.Remedy = config.Fail, "repair the device, and test it while its node runs no services; then run \"hb cleanup\""
			if d.Off {
				f.Remedy = "correct the address or plug in ha.cf, or switch the plug on; then run \"hb check --fence\" again while " + d.For + " is running"
			}
			f.Text += " does not work: " + d.Reason
		case d.State == cluster.FenceFailed:
			f.Level, f.Remedy = config.Fail, "correct the device's line in ha.cf or its secrets_file, or repair the device; then run \"hb check --fence\" again"
			f.Text += " does not work: " + d.Reason
		case d.State == cluster.FenceUnproven && !d.At.IsZero():
			f.Level, f.Remedy = config.Warn, "test the device while its node runs no services; then run \"hb cleanup\""
			if d.Off {
				f.Remedy = "correct the address or plug, or power the node on; then run \"hb check --fence\" again"
			}
			f.Text += " cannot be trusted: " + d.Reason
		case !asked:
			continue
		case person:
			f.Level, f.Text = config.Info, f.Text+": "+d.Reason
		case d.State == cluster.FenceProven:
			f.Level, f.Text = config.OK, f.Text+" answers"
		default:
			f.Level, f.Text = config.Warn, f.Text+" was not tested"
		}
		fs = append(fs, f)
	}
	return fs
}

// silent is for those who get all that matters in the findings.
type silent struct{}

func (silent) Infof(string, ...any)  {}
func (silent) Warnf(string, ...any)  {}
func (silent) Errorf(string, ...any) {}

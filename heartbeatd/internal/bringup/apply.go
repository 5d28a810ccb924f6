package bringup

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/internal/audit"
	"example.org/classicha.git/heartbeatd/internal/bucket"
	"example.org/classicha.git/heartbeatd/remote"
	"example.org/classicha.git/heartbeatd/witness"
	"example.org/classicha.git/internal/pace"
)

// Apply performs the steps and keeps s.Progress up to date. It stops at the first step that fails.
func (c *Cluster) Apply(ctx context.Context, s *storage.State, steps []storage.Step) error {
	number := 0
	for _, step := range steps {
		if step.Text != "" {
			number++
			_, _ = fmt.Fprintf(c.Out, "[%d] %s\n", number, step.Text)
		}
		err := c.Perform(ctx, s, step)
		if Interrupted(ctx, err) {
			return fmt.Errorf("the run was interrupted during the step %q", step.Kind)
		}
		if err != nil {
			return fmt.Errorf("the step %q failed: %w", step.Kind, err)
		}
	}
	return nil
}

// Interrupted reports whether the run was interrupted. Ctrl-C also ends the running command, whose error can arrive
// before the context is canceled.
func Interrupted(ctx context.Context, err error) bool {
	if err != nil {
		pace.Sleep(ctx, 500*time.Millisecond)
	}
	return ctx.Err() != nil
}

// Perform performs one step.
func (c *Cluster) Perform(ctx context.Context, s *storage.State, step storage.Step) error {
	switch step.Kind {
	case storage.Record:
		return c.record(s, step.Stage)
	case storage.Start:
		return c.start(ctx, s)
	}
	for _, n := range step.Nodes {
		if err := c.performOn(ctx, s, step.Kind, n); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) performOn(ctx context.Context, s *storage.State, kind storage.Kind, n int) (err error) {
	switch kind {
	case storage.Write:
		return c.Write()
	case storage.Trust:
		c.trust(ctx, n)
	case storage.Propagate:
		return c.Propagate(c.hosts[n])
	case storage.TestConfig:
		return c.testConfig(ctx, n)
	case storage.TestWitness:
		return c.testWitness(ctx)
	case storage.Erase:
		return c.erase(ctx, n, s.Facts[n].Disk.Size)
	case storage.CreateMetadata:
		_, err = c.change(ctx, n, createMetadataScript(s))
	case storage.AwaitSync:
		return c.awaitSync(ctx)
	case storage.Format:
		_, err = c.change(ctx, n, fmt.Sprintf("uuid=%s inodes=%d", remote.Quote(s.Progress.UUID), s.Inodes())+formatScript)
	case storage.Prepare:
		return c.prepareServices(ctx, s.Facts[n].Services)
	case storage.SkipSync:
		_, err = c.change(ctx, n, skipSyncScript(len(c.Job.Nodes)))
	case storage.Retire:
		_, err = c.change(ctx, n, c.retireAll())
	case storage.Reopen:
		_, err = c.change(ctx, n, forEach(c.Job.Dirs(), reopenScript))
	case storage.StopServices:
		_, err = c.change(ctx, n, c.stopScript(&s.Facts[n]))
	case storage.Copy:
		s.Progress.Original, err = c.copyData(ctx)
	case storage.AwaitOK:
		return c.awaitOK(ctx, n)
	case storage.Check:
		return c.Check(c.Hosts())
	default:
		_, err = c.change(ctx, n, scripts[kind])
	}
	return err
}

func (c *Cluster) record(s *storage.State, stage storage.Stage) error {
	uuid := make([]byte, 16)
	_, _ = rand.Read(uuid)
	uuid[6], uuid[8] = uuid[6]&0x0f|0x40, uuid[8]&0x3f|0x80
	next := s.Reached(stage, formatUUID(uuid))
	if err := c.Save(next); err != nil {
		return err
	}
	s.Progress = next
	return nil
}

// testConfig runs hb_check on a node, and tests the fence devices, while the disks and the services are still unchanged.
func (c *Cluster) testConfig(ctx context.Context, n int) error {
	script := "hb_check -j"
	if c.Job.Fenced {
		var names []string
		for _, node := range c.Job.Nodes {
			names = append(names, node.Name)
		}
		script = "HA_RUNNING_NODES=" + remote.Quote(strings.Join(names, " ")) + " " + script + " --fence" // All have been reached.
	}
	out, err := c.run(ctx, n, script+" 2>/dev/null; exit 0")
	if err != nil {
		return err
	}
	if err := c.judgeCheck(n, out); err != nil {
		return err
	}
	if c.Job.Disk == "" {
		return nil
	}
	_, err = c.run(ctx, n, sameDisk)
	return err
}

const fenceAdvice = `The usual causes are a wrong address or plug, user name or password and, for IPMI, a missing lanplus=1 or a wrong cipher (try cipher=3 and cipher=17).
Repeat the command with a corrected --fence option or password; the dialogue remembers your answers.
Or correct the stonith_host line in %s on %s, and run there: hb_init --apply`

// judgeCheck turns the failures in the output of hb_check -j into an error. Only the missing mirror is expected.
func (c *Cluster) judgeCheck(n int, out string) error {
	var result struct {
		Findings []struct{ Level, Place, Text, Remedy string }
	}
	if json.Unmarshal([]byte(out), &result) != nil {
		return fmt.Errorf("%s: hb_check does not work; install the same version of heartbeatd on all nodes", c.Job.Nodes[n].Name)
	}
	var lines []string
	first := c.Job.Nodes[0].Name
	advice := fmt.Sprintf("Fix the cause. To change the configuration, repeat the command with corrected options, or edit the files in %s on %s.", c.Dir, first)
	for _, f := range result.Findings {
		if f.Level != "FAIL" || strings.Contains(f.Text, audit.NoMetadata) {
			continue
		}
		lines = append(lines, f.Place+": "+f.Text)
		if strings.HasPrefix(f.Text, "fence device ") {
			advice = fmt.Sprintf(fenceAdvice, filepath.Join(c.Dir, config.HACfName), first)
		} else if f.Remedy != "" {
			lines = append(lines, "    -> "+f.Remedy)
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return fmt.Errorf("%s: %s\n%s", c.Job.Nodes[n].Name, strings.Join(lines, "\n"), cmp.Or(c.Advice, advice))
}

// testWitness fails on a first run, because the witness can only be given the cluster's secret once that exists.
func (c *Cluster) testWitness(ctx context.Context) error {
	conf, found := config.Load(sysenv.Files(c.Dir), sysenv.Env(c.Dir))
	if !found.Refused() && conf.Ext.Quorum.HasBucket() {
		if err := bucket.Check(ctx, conf); err != nil {
			return fmt.Errorf("the witness %s cannot be used: %w\nFix the cause, and repeat the command", conf.Ext.Quorum.Witness, err)
		}
		return nil
	}
	if found.Refused() || conf.Ext.Quorum.Witness == "" || witness.Reached(conf) {
		return nil
	}
	return fmt.Errorf(`the witness %s does not answer, or does not have this cluster's secret yet. Install heartbeatd there and run there:
  install -d -m 700 /etc/ha.d/witness/%s
  scp %s:%s/authkeys /etc/ha.d/witness/%[2]s/authkeys
  systemctl enable --now heartbeat-witness`, conf.Ext.Quorum.Witness, conf.HA.Cluster, c.Job.Nodes[0].Name, c.Dir)
}

// How long the cluster may take to come up.
const (
	heartbeatTimeout = 30 * time.Second // less than initdead, after which a silent peer is fenced
	statusTimeout    = 3 * time.Minute
)

// poll calls try until it succeeds, and returns its last error after the timeout.
func poll(ctx context.Context, timeout time.Duration, try func() error) error {
	for deadline := time.Now().Add(timeout); ; {
		if err := try(); err == nil || time.Now().After(deadline) || !pace.Sleep(ctx, 500*time.Millisecond) {
			return err
		}
	}
}

// start starts heartbeat on all nodes. Nodes that receive no heartbeats from each other would each start the service
// or fence the other, so a first start is taken back in that case.
func (c *Cluster) start(ctx context.Context, s *storage.State) error {
	if c.Job.Disk != "" {
		if err := c.everywhere(ctx, "systemctl -q enable drbdd drbd 2>&1\nsystemctl start --no-block drbdd drbd"); err != nil {
			return err
		}
	}
	err := c.everywhere(ctx, "systemctl -q enable heartbeat\n"+
		`timeout 90 systemctl start heartbeat || fail "heartbeat did not start; see journalctl -u drbd -u heartbeat"`)
	if err != nil {
		return err
	}
	err = poll(ctx, heartbeatTimeout, func() error { return c.heartbeatsArrive(ctx) })
	if err == nil || ctx.Err() != nil || slices.ContainsFunc(s.Facts, func(f storage.Facts) bool { return f.HeartbeatRunning }) {
		return err
	}
	return errors.Join(err, c.everywhere(ctx, "systemctl -q disable heartbeat\nsystemctl stop --no-block heartbeat"))
}

// heartbeatsArrive asks every node, because a firewall may block only one direction.
func (c *Cluster) heartbeatsArrive(ctx context.Context) error {
	for n := range c.Job.Nodes {
		var peers []string
		for _, peer := range slices.Concat(c.Job.Nodes[:n], c.Job.Nodes[n+1:]) {
			peers = append(peers, peer.Name)
		}
		if _, err := c.run(ctx, n, "for peer in "+quoteAll(peers)+`; do
	cl_status nodestatus "$peer" 2>/dev/null | grep -qxE 'up|active' || fail "heartbeats do not pass between this node and $peer; allow UDP port 694 in the firewalls of all nodes." \
		"If the network drops broadcasts, replace bcast with ucast in ha.cf and run ha_propagate"
done`); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) everywhere(ctx context.Context, script string) error {
	for n := range c.Job.Nodes {
		if _, err := c.change(ctx, n, script); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) awaitOK(ctx context.Context, n int) error {
	var status string
	err := poll(ctx, statusTimeout, func() (err error) {
		status, err = c.run(ctx, n, `status=$(hb_mon -s 2>&1); echo "$status"; case $status in OK*) ;; *) exit 1 ;; esac`)
		return err
	})
	if err != nil {
		return fmt.Errorf("%w\nSee hb_mon -1 and journalctl -u heartbeat", err)
	}
	_, _ = fmt.Fprintf(c.Out, "    %s: %s\n", c.Job.Nodes[n].Name, strings.TrimSpace(status))
	return nil
}

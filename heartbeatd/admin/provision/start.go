package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/audit"
)

// This file has the steps that only a new cluster needs.

// trust lets a node log in to the others. The cluster works without that, so a failure is only reported.
func (c *Cluster) trust(ctx context.Context, n int) {
	from := c.Job.Nodes[n].Name
	for _, to := range c.Job.Nodes {
		if to.Name == from {
			continue
		}
		if err := c.Session.Trust(ctx, from, to.Name); err != nil {
			c.Session.Printf("    Warning: %v\n    Until you set it up, hb cannot change the cluster from %s.", err, from)
		}
	}
}

// testConfig runs hb_check on a node, and tests the fence devices, while the disks and the services are still unchanged.
func (c *Cluster) testConfig(ctx context.Context, n int) error {
	var running []string
	if c.Job.Fenced {
		running = c.Job.Names() // All have been reached.
	}
	found, err := c.on(n).Check(ctx, running)
	if err == nil {
		err = c.judge(n, found.Failures())
	}
	if err != nil || c.Job.Disk == "" {
		return err
	}
	return c.on(n).RequireMirror(ctx, c.Job)
}

const fenceAdvice = `The usual causes are a wrong address or plug, user name or password and, for IPMI, a missing lanplus=1 or a wrong cipher (try cipher=3 and cipher=17).
Repeat the command with a corrected --fence option or password; the dialogue remembers your answers.
Or correct the stonith_host line in %s, or its secrets_file, on %s, and run there: hb init --apply`

// judge turns the failures of hb_check into an error. Only the missing mirror is expected.
func (c *Cluster) judge(n int, failures []host.Finding) error {
	var lines []string
	first, dir := c.Job.Nodes[0].Name, c.Session.Dir
	advice := fmt.Sprintf("Fix the cause. To change the configuration, repeat the command with corrected options, or edit the files in %s on %s.", dir, first)
	for _, f := range failures {
		if strings.Contains(f.Text, audit.NoMetadata) {
			continue
		}
		lines = append(lines, f.Place+": "+f.Text)
		if strings.HasPrefix(f.Text, audit.FenceDevice) {
			advice = fmt.Sprintf(fenceAdvice, path.Join(dir, config.HACfName), first)
		} else if f.Remedy != "" {
			lines = append(lines, "    -> "+f.Remedy)
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return fmt.Errorf("%s: %s\n%s", c.Job.Nodes[n].Name, strings.Join(lines, "\n"), cmp.Or(c.Advice, advice))
}

// How long the cluster may take to come up.
const (
	startTimeout     = 90 * time.Second
	heartbeatTimeout = 30 * time.Second // less than initdead, after which a silent peer is fenced
	statusTimeout    = 3 * time.Minute
)

const heartbeat = "heartbeat.service"

// start starts heartbeat on all nodes. Nodes that receive no heartbeats from each other would each start the service
// or fence the other, so a first start is taken back in that case, and if it fails on one node.
func (c *Cluster) start(ctx context.Context, s *storage.State) error {
	units := []string{heartbeat}
	if c.Job.Disk != "" {
		units = []string{"drbdd.service", "drbd.service", heartbeat}
	}
	if err := c.systemctl(ctx, host.Enable, host.BeginStart, units...); err != nil { // The nodes start at the same time.
		return err
	}
	err := c.awaitStart(ctx)
	if err == nil || ctx.Err() != nil || slices.ContainsFunc(s.Facts, func(f storage.Facts) bool { return f.HeartbeatRunning }) {
		return err
	}
	return errors.Join(err, c.systemctl(ctx, host.Disable, host.BeginStop, heartbeat))
}

func (c *Cluster) awaitStart(ctx context.Context) error {
	for n, node := range c.Job.Nodes {
		limited, cancel := context.WithTimeout(ctx, startTimeout)
		err := c.on(n).Systemctl(limited, host.Start, heartbeat)
		cancel()
		if err != nil {
			return fmt.Errorf("%w\n%s: heartbeat did not start; see journalctl -u drbd -u heartbeat", err, node.Name)
		}
	}
	return c.Session.Await(ctx, heartbeatTimeout, func() (string, error) { return c.missingHeartbeats(ctx), nil })
}

// systemctl does two things with the units on each node.
func (c *Cluster) systemctl(ctx context.Context, first, then host.UnitAction, units ...string) error {
	return c.everywhere(func(h host.Host) error {
		if err := h.Systemctl(ctx, first, units...); err != nil {
			return err
		}
		return h.Systemctl(ctx, then, units...)
	})
}

// missingHeartbeats asks every node, because a firewall may block only one direction.
func (c *Cluster) missingHeartbeats(ctx context.Context) string {
	for n, node := range c.Job.Nodes {
		v, err := c.on(n).View(ctx)
		if err != nil {
			return err.Error()
		}
		for _, peer := range c.Job.Names() {
			heard := func(o cluster.NodeView) bool { return o.Name == peer && (o.Status == "up" || o.Status == "active") }
			if peer != node.Name && !slices.ContainsFunc(v.Nodes, heard) {
				return fmt.Sprintf("%s: heartbeats do not pass between this node and %s; allow UDP port 694 in the firewalls of all nodes. "+
					`If the network drops broadcasts, replace bcast in ha.cf by one line "ucast INTERFACE ADDRESS" for each node, and run ha_propagate`, node.Name, peer)
			}
		}
	}
	return ""
}

func (c *Cluster) awaitOK(ctx context.Context, n int) error {
	name := c.Job.Nodes[n].Name
	err := c.Session.AwaitView(ctx, name, statusTimeout, func(v cluster.View) (string, error) {
		status := fmt.Sprintf("%s: %s: %s", name, v.Health.Severity, v.Health.Summary)
		if slices.ContainsFunc(v.Health.Problems, func(p cluster.Problem) bool { return !problem.Of(p.Kind).Is(problem.Advisory) }) {
			return status, nil
		}
		c.Session.Printf("    %s", status)
		return "", nil
	})
	if err != nil {
		return fmt.Errorf("%w\nSee hb mon -1 and journalctl -u heartbeat", err)
	}
	return nil
}

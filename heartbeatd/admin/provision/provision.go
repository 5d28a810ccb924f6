// Package provision puts a service and its data under the cluster's control. It observes the nodes and performs the
// steps that package storage has decided on, for hb init, hb add, hb node add and hb restore. It holds no rules of its own.
package provision

import (
	"context"
	"fmt"
	"net/netip"
	"path"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// Cluster is the nodes of a job. The session must have reached them.
type Cluster struct {
	Session *run.Session
	Job     *storage.Job

	Save func(storage.Progress) error
	// These perform the steps that only a new cluster has.
	Write     func() error
	Propagate func(node string) error
	Check     func() error

	// DRBDConf, if it is set, is used in place of the nodes' drbd.conf.
	DRBDConf string
	// Advice, if it is set, says how to go on after a failed check, in place of the advice for hb_init.
	Advice string

	targets []storage.Target
	paused  []storage.ServiceFacts // This was the state of the first node before the step Pause.
}

func (c *Cluster) on(n int) host.Host { return c.Session.On(c.Job.Nodes[n].Name) }

// Targets returns the scripts and units of the job's services.
func (c *Cluster) Targets() []storage.Target {
	if c.targets == nil {
		for _, s := range c.Job.Services {
			c.targets = append(c.targets, c.Session.Here.Locate(s.Word))
		}
	}
	return c.targets
}

// do calls the functions in their order, and stops at the first failure.
func do(requests ...func() error) error {
	for _, request := range requests {
		if err := request(); err != nil {
			return err
		}
	}
	return nil
}

// everywhere is do for all nodes.
func (c *Cluster) everywhere(request func(host.Host) error) error {
	for n := range c.Job.Nodes {
		if err := request(c.on(n)); err != nil {
			return err
		}
	}
	return nil
}

// Observe collects the facts for a setup, and must run on the first node. It changes nothing.
func (c *Cluster) Observe(ctx context.Context) ([]storage.Facts, error) {
	s, err := c.Examine(ctx)
	if err != nil {
		return nil, err
	}
	if first := &s.Facts[0]; !first.Data.Mirrored && len(first.Data.Obstacles) == 0 {
		for i, service := range c.Job.Services {
			if service.OnMirror && !first.Data.Retired {
				first.Services[i].PrepareText = c.Session.Here.Layout(service.Word).PrepareText
			}
		}
		if !c.Job.InPlace() {
			first.Data.Demand, err = c.Session.Here.Demand(ctx, c.Job.Dirs())
		}
		if c.Job.FS() == storage.XFS {
			first.Data.Demand.Uncopyable = nil
		}
	}
	return s.Facts, err
}

// Examine collects the facts that any node can get from the others. It changes nothing.
func (c *Cluster) Examine(ctx context.Context) (*storage.State, error) {
	s := &storage.State{Job: c.Job}
	q := host.Inquiry{Job: c.Job, Targets: c.Targets(), Writable: c.writtenDirs(), Original: true}
	if len(q.Targets) > 0 {
		first, err := c.on(0).Services(ctx, q.Targets)
		if err != nil {
			return nil, err
		}
		for i, service := range c.Job.Services {
			first[i].Needs = append(first[i].Needs, c.Session.Here.Layout(service.Word).Needs...)
		}
		q.Needs = c.Job.Needs(first)
	}
	for n := range c.Job.Nodes {
		f, err := c.on(n).Examine(ctx, q)
		if err != nil {
			return nil, err
		}
		f.Disk = f.Disk.Planned(c.Job.Size)
		s.Facts = append(s.Facts, f)
		q.Original, q.Owners = false, s.Facts[0].Data.Owners
	}
	c.probeNetwork(ctx, s.Facts)
	return s, ctx.Err()
}

// writtenDirs returns the directories that the steps, or the daemons that they start, write to.
func (c *Cluster) writtenDirs() []string {
	dirs := []string{c.Session.Dir, "/etc", "/etc/systemd/system", path.Dir(storage.Scratch), config.StateDir}
	if c.Job.Disk != "" {
		dirs = append(c.Job.MountPoints(), append(dirs, "/var/lib/drbd", "/var/lock")...)
	}
	for _, s := range c.Job.Services {
		if known := services.Find(s.Word); known != nil {
			dirs = append(dirs, known.Config...)
		}
	}
	return dirs
}

// probeNetwork tries the gateway and the replication link from this node.
func (c *Cluster) probeNetwork(ctx context.Context, facts []storage.Facts) {
	if gw := c.Job.Gateway; gw.IsValid() && !c.Session.Here.AnswersPing(gw) {
		facts[0].Unreachable = append(facts[0].Unreachable, fmt.Sprintf("the gateway %s does not answer ping; correct --gateway, or use --gateway=none", gw))
	}
	if c.Job.Disk == "" || len(facts) < 2 || !c.Job.Nodes[1].Replication.IsValid() || facts[1].Mirror.Up { // DRBD would take the probe for its peer.
		return
	}
	from, to := c.Job.Nodes[0].Replication, netip.AddrPortFrom(c.Job.Nodes[1].Replication, uint16(c.Job.Port()))
	switch c.Session.Here.ProbeTCP(ctx, from, to) {
	case host.PortInUse:
		facts[1].Unreachable = append(facts[1].Unreachable, fmt.Sprintf("another program listens on %s, which DRBD needs; stop that program", to))
	case host.PortBlocked:
		facts[1].Unreachable = append(facts[1].Unreachable,
			fmt.Sprintf("%s cannot be reached from %s; check the replication link, and allow TCP port %d in the firewalls of both nodes", to, from, to.Port()))
	case host.PortFree:
	}
}

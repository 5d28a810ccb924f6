package verbs

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
)

// hb add reads the data and the configuration of a service directly, so it runs on the node that has them.

// dataSource returns the node that has the data.
func (c *call) dataSource(ctx context.Context, old *addition) (string, error) {
	switch from := strings.ToLower(c.value("from")); {
	case c.has("from") && !slices.Contains(c.Nodes, from):
		return "", usageError("--from: unknown node %q; the nodes are %s", from, change.List(c.Nodes))
	case old.Job != nil && from != "" && from != old.Job.Nodes[0].Name:
		return "", old.unfinished()
	case old.Job != nil:
		return old.Job.Nodes[0].Name, nil
	case from != "":
		return from, nil
	case len(c.Args) == 0:
		return c.Local, nil
	}
	if _, _, err := c.group(ctx); err == nil { // The cluster already has the service.
		return c.Local, nil
	}
	if name := guestName(c.Args[0]); name != "" {
		return c.guestSource(ctx, name)
	}
	var a setup.Answers
	for _, node := range c.Reached() {
		a.Nodes = append(a.Nodes, setup.Node{Name: node})
	}
	for _, word := range c.Args {
		if err := a.AddService(word); err != nil {
			return "", usageError("%v", err)
		}
	}
	s, err := c.setupCluster(a.Job()).Examine(ctx)
	if err != nil {
		return "", err
	}
	return a.Nodes[max(slices.IndexFunc(s.Facts, runsService), slices.IndexFunc(s.Facts, keptService), 0)].Name, nil
}

// keptService reports that hb remove has left the service on a node.
func keptService(f storage.Facts) bool {
	return slices.ContainsFunc(f.Services, func(s storage.ServiceFacts) bool { return s.Standalone != "" })
}

func runsService(f storage.Facts) bool {
	return slices.ContainsFunc(f.Services, func(s storage.ServiceFacts) bool { return len(s.Running) > 0 })
}

// doubtSource fails if the peer seems to have the real data. A package starts its service with an empty database on each node.
func doubtSource(s *storage.State) error {
	const noise = 1 << 20
	own, peer := s.Facts[0], s.Facts[len(s.Facts)-1]
	if runsService(own) != runsService(peer) || peer.Data.Retired || peer.Data.Files <= own.Data.Files && peer.Data.Bytes <= own.Data.Bytes+noise {
		return nil
	}
	return fmt.Errorf("%s has more data in %s than %s; say whose data the cluster is to use, with --from=%[1]s or --from=%[3]s",
		s.Job.Nodes[1].Name, s.Job.DirList(), s.Job.Nodes[0].Name)
}

// addOn lets a peer run the verb. It runs to its end there even if this process is killed.
func (c *call) addOn(ctx context.Context, node string) error {
	words := []string{"add", "--from=" + node}
	for _, name := range []string{"disk", "size", "vip", "replication", "overwrite", "name", "fstype", "unmirrored", "same", "per-node", "monitor"} {
		for _, value := range c.options[name] {
			words = append(words, "--"+name+"="+value)
		}
	}
	for _, name := range []string{"sync", "async"} {
		if c.has(name) {
			words = append(words, "--"+name)
		}
	}
	relay := func(ctx context.Context, mode string) error {
		return c.relay(ctx, node, slices.Concat(words, []string{mode, "--"}, c.Args))
	}
	c.Printf("%s has the data, so the command runs there.", node)
	c.Unlock()
	if c.Yes && !c.Preview {
		return relay(ctx, "-y")
	}
	if err := relay(ctx, "-n"); err != nil || c.Preview {
		return err
	}
	return c.Do(ctx, []run.Step{{Text: "Let " + node + " carry out the steps above.", Run: func(ctx context.Context) error { return relay(ctx, "-y") }}})
}

package change

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// serviceTest is a service that can test its files. Only the node that runs it has the mounts and addresses that they name.
type serviceTest struct{ service, node string }

// testsOn returns the services that run on the node with the status v, and read one of the edited paths.
func testsOn(node string, v *cluster.View, edited []string) (tests []serviceTest) {
	for _, g := range v.Groups {
		for _, word := range g.Resources {
			known := services.Find(word)
			if known == nil || g.Owner != v.Node || g.State != "running" {
				continue
			}
			t, reads := serviceTest{known.Name, node}, manifest.NewPatterns(slices.Concat(known.Config, known.MoreConfig))
			if known.TestsFiles && slices.ContainsFunc(edited, reads.Cover) && !slices.Contains(tests, t) {
				tests = append(tests, t)
			}
		}
	}
	return tests
}

// run accepts a missing address if the cluster's files change too. nginx binds its addresses when it has accepted everything else.
func (t serviceTest) run(ctx context.Context, s *run.Session, clusterChanges bool) error {
	complaint, untested, err := s.On(t.node).CheckService(ctx, t.service, s.Preview)
	for _, what := range untested {
		s.Printf("Warning: %s on %s could not be asked to test %s, so a mistake in it shows only at the next start.", t.service, t.node, manifest.Printable(what))
	}
	if err != nil || complaint == "" || clusterChanges && strings.Contains(complaint, "Cannot assign requested address") {
		return err
	}
	return fmt.Errorf("%s on %s refuses its files (--force skips this test):\n    %s", t.service, t.node, strings.ReplaceAll(complaint, "\n", "\n    "))
}

func (c *Change) planTests() {
	if c.Options.Services != allServices || c.Options.KeepWarnings {
		return
	}
	c.tests = nil
	for _, n := range c.nodes {
		if n.view != nil {
			c.tests = append(c.tests, testsOn(n.name, n.view, slices.Concat(c.servicePaths(), c.editedHere()))...)
		}
	}
}

func (c *Change) testService(ctx context.Context, t serviceTest) error {
	return t.run(ctx, c.s, len(changedNames(c.old[t.node], c.next[t.node])) > 0)
}

func (c *Copy) edited() (paths []string) {
	for _, d := range c.Services.Differences {
		paths = append(paths, d.Path)
	}
	return paths
}

func (c *Copy) tests(ctx context.Context, s *run.Session, node string) []serviceTest {
	if len(c.Services.Differences) == 0 {
		return nil
	}
	v, _ := s.On(node).View(ctx) // A copy needs no daemon.
	return testsOn(node, &v, c.edited())
}

// PreparePeerTest precedes the copy. Its result follows the copy, and restores the files of the services if the peer refuses them.
func (c *Copy) PreparePeerTest(ctx context.Context, s *run.Session) (test func() error, err error) {
	if len(c.tests(ctx, s, c.Peer)) == 0 {
		return func() error { return nil }, nil
	}
	previous, err := s.On(c.Peer).SaveFiles(ctx, c.edited())
	return func() error {
		refusal := c.TestServices(ctx, s, c.Peer)
		if refusal == nil {
			return nil
		}
		if err := s.On(c.Peer).RestoreFiles(context.WithoutCancel(ctx), c.edited(), previous); err != nil {
			return fmt.Errorf("%w\nThe previous files of the services could not be restored on %s: %w", refusal, c.Peer, err)
		}
		return fmt.Errorf("%w\nThe previous files of the services are restored on %s", refusal, c.Peer)
	}, err
}

// TestServices lets the services that heartbeatd runs on a node test the files that the copy changes.
func (c *Copy) TestServices(ctx context.Context, s *run.Session, node string) error {
	for _, t := range c.tests(ctx, s, node) {
		if err := t.run(ctx, s, len(c.Differ) > 0); err != nil {
			return err
		}
	}
	return nil
}

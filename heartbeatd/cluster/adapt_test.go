package cluster

import "testing"

// haresources adds to a group whose stop has failed. Nothing is started into it, and the log says so.
func TestReloadLeavesAStuckGroupAlone(t *testing.T) {
	c := testConfig("node1", "node2", "node3")
	key := c.Groups[0].Key
	saved := Saved{Held: HoldLocal, Groups: []string{key}, Changed: []string{key}, Stuck: []SavedStuck{{Group: key, Time: t0, Reason: "busy"}}}
	k := &talk{t: t, n: New(c, 1, saved), now: t0}
	k.take(k.n.Step(t0, Tick{}))
	k.logged("group " + key + " could not be stopped before the reload")
	if len(k.job) > 0 {
		t.Errorf("it runs %+v", k.job)
	}
}

package check

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
)

// singleFaults lists the single faults that two nodes survive only with a witness. The findings are only advice, because
// an operator may have accepted these risks. The advice about settings comes from package design.
func (s *storage) singleFaults() {
	ha, ext := s.c.HA, s.c.Ext
	if ha == nil || ext == nil || len(ha.Nodes) != 2 || s.found.Refused() || ext.Quorum.Policy != quorum.Ignore && ext.Quorum.Witness != "" {
		return
	}
	advise := func(text string) {
		s.add(config.Info, config.Pos{File: config.FaultsTopic}, text, `set up a witness with "hb witness HOST"`)
	}
	mirrors, _ := s.primariesHere()
	mirrors = slices.DeleteFunc(mirrors, func(m primary) bool { return m.Stacked || m.TwoPrimaries })
	if s.c.Gap() == config.NoFailover {
		advise("if the active node fails, there is no failover until an operator has confirmed that it is off")
		return
	}
	if !ha.FencingConfigured() {
		if len(mirrors) > 0 { // Any other such cluster has a warning about the split brain.
			advise("if a node loses all its links or is paused, both nodes may write to their own copies")
		}
		return
	}
	advise("if the active node loses power together with its fence device, there is no failover")
	if ext.FailoverLease == 0 && slices.ContainsFunc(mirrors, func(m primary) bool { return m.Freezes }) {
		advise("if the standby loses power together with its fence device, writes on the active node stay suspended")
	}
	if len(mirrors) > 0 {
		advise("if only one node returns from a power cut of both, it cannot know whether its copy is current")
	}
}

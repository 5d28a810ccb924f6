package config

import (
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// leaseMargin is the least time that failover_lease must leave for the calls of the fence agent.
const leaseMargin = 5 * time.Second

// AdvisedLease returns a failover_lease that leaves the standby 13 s for the status call and the power-off.
func AdvisedLease(ha *HA, e *Ext) time.Duration {
	return ha.Deadtime + 4*ha.Keepalive + e.StonithDelay + 13*time.Second
}

// checkArbitration checks the settings that only work together with others.
func checkArbitration(e *Ext, ha *HA) (fs Findings) {
	add := func(level Level, name, text, remedy string) {
		if i := slices.IndexFunc(e.Statements, func(s Statement) bool { return s.Name == name }); i >= 0 {
			fs = append(fs, Finding{Level: level, Refuse: level == Fail, Stage: StageExt, Pos: e.Statements[i].Pos, Text: name + ": " + text, Remedy: remedy})
		}
	}
	witness := e.Quorum.Policy != quorum.Ignore && e.Quorum.Witness != ""
	if e.TrackCopies && (len(ha.Nodes) != 2 || !witness && !ha.FencingConfigured() && !e.ManualFailover) {
		add(Warn, "track_copies", "this setting needs two nodes, and a fence device, a witness or no_quorum freeze", "remove the line")
	}
	if e.PauseWithoutQuorum && (!witness || e.Quorum.Policy != quorum.Stop) {
		add(Warn, "no_quorum_pause", "this setting needs a witness and no_quorum stop", "remove the line")
	}
	switch least := ha.Deadtime + 4*ha.Keepalive + e.StonithDelay + leaseMargin; {
	case e.FailoverLease == 0:
	case witness:
		add(Warn, "failover_lease", "this setting is not used, because the witness decides", "remove the line")
	case !e.TrackCopies || !ha.FencingConfigured():
		add(Fail, "failover_lease", "this setting needs track_copies and a fence device", `add "track_copies yes" and the device, or remove the line`)
	case e.FailoverLease < least:
		add(Fail, "failover_lease", "the lease would expire before the standby can fence, so there would be no failover",
			fmt.Sprintf("use at least %ds, or shorten deadtime or stonith_delay", (least+time.Second-1)/time.Second))
	}
	return fs
}

package check

import (
	"fmt"
	"path"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/quorum"
)

// protection is what the configuration of two nodes has against single faults.
type protection struct {
	fenced, witness bool
	mirrored        bool
	suspends        bool // A mirror suspends its writes when it loses its peer.
	consultsDopd    bool // Every mirror does so until dopd answers.
	waitsAtBoot     bool // A mirror has wfc-timeout 0.
}

// singleFaults lists the single faults that would stop the services of two nodes. The findings are only advice,
// because an operator may have accepted these risks.
func (s *storage) singleFaults() {
	ha, ext := s.c.HA, s.c.Ext
	if ha == nil || ext == nil || len(ha.Nodes) != 2 || s.found.Refused() {
		return
	}
	mirrors, _ := s.primariesHere()
	p := protection{
		fenced: ha.FencingConfigured(), witness: ext.Quorum.Policy != quorum.Ignore && ext.Quorum.Witness != "",
		consultsDopd: slices.ContainsFunc(ha.Respawn, func(r config.RespawnSpec) bool { return path.Base(r.Path) == "dopd" }),
	}
	for _, m := range mirrors {
		if !m.Stacked && !m.TwoPrimaries {
			p.mirrored, p.suspends, p.waitsAtBoot = true, p.suspends || m.Freezes, p.waitsAtBoot || !m.BootTimeout
			p.consultsDopd = p.consultsDopd && m.Freezes && m.Outdater
		}
	}
	if !p.fenced && !p.witness && !p.mirrored {
		return // Such a cluster never waits for anything, and has a warning about the split brain.
	}
	s.clusterFaults(p)
	if p.mirrored && (p.fenced || p.witness) {
		s.standbyFaults(p)
		s.powerCutFaults(p)
	}
}

func (s *storage) advise(text, remedy string) {
	s.add(config.Info, config.Pos{File: config.FaultsTopic}, text, remedy)
}

const (
	addWitness     = `set up a witness; add "witness HOST" and "no_quorum stop 20s" to haext.cf, and "watchdog /dev/watchdog" to ha.cf`
	addTrackCopies = `add "track_copies yes" to haext.cf`
)

func (s *storage) clusterFaults(p protection) {
	ext := s.c.Ext
	if len(ext.Monitors) == 0 {
		s.advise("if a service crashes, the cluster neither restarts nor moves it", `add "monitor all" to haext.cf`)
	}
	switch {
	case !p.witness && !p.fenced:
		s.advise("if a node loses all its links or is paused, both nodes may write to their own copies", addWitness)
	case !p.witness:
		s.advise("if the active node loses power together with its fence device, there is no failover", addWitness)
		if !ext.FenceInSteps && mutual(s.c.HA) {
			s.advise("if the network fails and returns, the nodes may power each other off", `add "stonith_sequence status-off-on" to haext.cf`)
		}
	case p.suspends && ext.Quorum.Policy == quorum.Stop && !ext.PauseWithoutQuorum:
		s.advise("if the whole network fails, the active node reboots", `add "no_quorum_pause yes" to haext.cf`)
	}
}

func (s *storage) standbyFaults(p protection) {
	ha, ext := s.c.HA, s.c.Ext
	if !p.consultsDopd {
		s.advise("if the replication link fails, writes do not wait for dopd to record that the standby's copy is stale, which track_copies requires",
			fmt.Sprintf(`write fencing resource-and-stonith and fence-peer "%s/drbd-peer-outdater -t 30" in drbd.conf, and respawn hacluster %[1]s/dopd in ha.cf`, config.BinDir))
	}
	if !p.suspends {
		return
	}
	if !ext.TrackCopies {
		s.advise("if the standby's disk or drbdd hangs, writes on the active node stay suspended", addTrackCopies)
	}
	if !p.witness && ext.FailoverLease == 0 {
		s.advise("if the standby loses power together with its fence device, writes on the active node stay suspended",
			fmt.Sprintf(`set up a witness; or, unless the nodes are virtual machines, use "track_copies yes" and "failover_lease %ds" in haext.cf`, config.AdvisedLease(ha, ext)/time.Second))
	}
}

func (s *storage) powerCutFaults(p protection) {
	const (
		fault      = "if only one node returns from a power cut of both, it "
		addTimeout = `write "wfc-timeout 3;" and "degr-wfc-timeout 3;" in the startup section of drbd.conf`
	)
	switch tracks := s.c.Ext.TrackCopies; {
	case !p.witness:
		s.advise(fault+"cannot know whether its copy is current", "set up a witness, and run hb_check again")
	case !tracks && p.waitsAtBoot:
		s.advise(fault+"waits for its peer", addTrackCopies+", and "+addTimeout)
	case !tracks:
		s.advise(fault+"cannot know whether its copy is current, so wfc-timeout does not help", addTrackCopies)
	case p.waitsAtBoot:
		s.advise(fault+"waits for its peer", addTimeout)
	}
}

package daemon

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/status/timeline"
)

// recentBackup bounds the delay of a peer's report. An older backup is known from before this daemon has started.
const recentBackup = 30 * time.Second

// peerNews finds the outages and the backups that have ended on another node, so that the record of one node is enough
// for hb timeline. The zero value is ready for use.
type peerNews struct {
	outages map[[2]string]int64
	backups map[[2]string]time.Time
}

func (p *peerNews) linesOf(v *cluster.View) (lines []string) {
	if p.outages == nil {
		p.outages, p.backups = map[[2]string]int64{}, map[[2]string]time.Time{}
	}
	for _, g := range v.Groups {
		key := [2]string{g.Home, g.Key}
		if g.OutageMS != p.outages[key] && !v.Recovering(g) {
			if p.outages[key] = g.OutageMS; g.Owner != v.Node && g.State == "running" {
				lines = append(lines, timeline.BackOnPeer(g.Label(), g.Owner, time.Duration(g.OutageMS)*time.Millisecond))
			}
		}
		if b, _ := v.BackupOf(g); b.LastGood.After(p.backups[key]) {
			ended := b.LastGood.Add(time.Duration(b.TookMS) * time.Millisecond)
			if p.backups[key] = b.LastGood; b.LastNode != v.Node && v.Now.Sub(ended) < recentBackup {
				lines = append(lines, timeline.BackupOnPeer(g.Label(), b.LastNode))
			}
		}
	}
	return lines
}

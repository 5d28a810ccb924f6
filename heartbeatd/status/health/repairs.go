package health

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/internal/wording"
)

// EventDiskRepaired reports repairs of this node's disk. They are not part of the verdict, because the data is intact again.
const EventDiskRepaired model.AlertEvent = "disk_repaired"

// repairsEvery is the least time between two alerts about one disk.
const repairsEvery = 10 * time.Minute

// reportedRepairs is the last alert about a disk.
type reportedRepairs struct {
	blocks, corrected uint64
	at                time.Time
}

func (a *Alerter) repairAlerts(now time.Time, v cluster.View) (alerts []cluster.Alert) {
	if a.repairs == nil {
		a.repairs = map[string]reportedRepairs{}
	}
	for _, m := range v.Mirrors {
		b := m.BadBlocks
		switch last, known := a.repairs[m.Name]; {
		case b.Repaired == 0, b.Repaired == last.blocks, now.Sub(last.at) < repairsEvery:
		case !known && now.Sub(b.LastRepair) > repairsEvery: // The previous daemon has reported them.
			a.repairs[m.Name] = reportedRepairs{blocks: b.Repaired, corrected: b.Corrected}
		default:
			a.repairs[m.Name] = reportedRepairs{b.Repaired, b.Corrected, now}
			backups := ""
			if b.Corrected > 0 && (b.Corrected != last.corrected || b.Repaired < last.blocks) {
				backups = "; earlier backups from " + v.Node + " may have the wrong data"
			}
			alerts = append(alerts, cluster.Alert{Event: EventDiskRepaired, Kind: string(EventDiskRepaired), Severity: Warning, Node: v.Node, Group: m.Group, Resource: m.Name,
				Reason: fmt.Sprintf("the disk of mirror %s on %s was repaired from the peer's copy (%s so far)%s; replace the disk if this repeats",
					m.Name, v.Node, wording.Count(int(b.Repaired), "bad block", "bad blocks"), backups)})
		}
	}
	return alerts
}

package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/failedops"
	"example.org/classicha.git/heartbeatd/cluster/internal/lostaddr"
	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/silence"
	"example.org/classicha.git/heartbeatd/cluster/internal/supervise"
)

// This file converts between the released types of this package and their counterparts under internal/. They cannot be
// aliases, because "make apidiff" counts a type that has moved to another package as changed.

// mapList converts each element of a list. A nil list stays nil.
func mapList[From, To any](list []From, convert func(From) To) []To {
	if list == nil {
		return nil
	}
	converted := make([]To, len(list))
	for i, x := range list {
		converted[i] = convert(x)
	}
	return converted
}

func importTrouble(x Trouble) model.Trouble               { return model.Trouble(x) }
func exportTrouble(x model.Trouble) Trouble               { return Trouble(x) }
func importMonitor(x Monitor) model.Monitor               { return model.Monitor(x) }
func exportForgotten(x model.Forgotten) Forgotten         { return Forgotten(x) }
func importMirror(x MirrorView) mirror.MirrorView         { return mirror.MirrorView(x) }
func exportMirror(x mirror.MirrorView) MirrorView         { return MirrorView(x) }
func exportCheck(x supervise.CheckView) CheckView         { return CheckView(x) }
func importService(x SavedService) supervise.SavedService { return supervise.SavedService(x) }
func exportService(x supervise.SavedService) SavedService { return SavedService(x) }
func importFailure(x FailureView) failedops.FailureView   { return failedops.FailureView(x) }
func exportFailure(x failedops.FailureView) FailureView   { return FailureView(x) }
func importStuck(x SavedStuck) failedops.SavedStuck       { return failedops.SavedStuck(x) }
func exportStuck(x failedops.SavedStuck) SavedStuck       { return SavedStuck(x) }
func importWay(x Way) silence.Way                         { return silence.Way(x) }

func importStop(x SavedFailedStop) failedops.SavedFailedStop {
	return failedops.SavedFailedStop{Node: x.Node, SavedStuck: importStuck(x.SavedStuck)}
}

func exportStop(x failedops.SavedFailedStop) SavedFailedStop {
	return SavedFailedStop{Node: x.Node, SavedStuck: exportStuck(x.SavedStuck)}
}

func (l Level) String() string      { return model.Level(l).String() }
func (p Place) String() string      { return lostaddr.Place(p).String() }
func (m MirrorView) String() string { return mirror.MirrorView(m).String() }

// Whole reports whether both nodes have all data. A running verify does not change that.
func (m MirrorView) Whole() bool { return mirror.MirrorView(m).Whole() }

// Failing reports whether the resource does not work, whatever is being done about that.
func (c CheckView) Failing() bool { return supervise.CheckView(c).Failing() }

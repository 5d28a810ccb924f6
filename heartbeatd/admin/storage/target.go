package storage

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// Target is what stands behind a service, in finished names. host.Local asks the daemon's own code for it.
type Target struct {
	Script []string // This is the path and the arguments of a script that does its work itself.
	Unit   string   // With a script, this unit could start the same service beside the cluster.

	Boot                   []string // These patterns match further units that start the service.
	Programs, PlainProgram string   // This pattern must match the same paths on all nodes.
}

// NewTarget adds what is known about a stock service. script and unit may be empty.
func NewTarget(r config.Resource, script, unit string) Target {
	t := Target{Unit: unit}
	if script != "" {
		t.Script = append([]string{script}, r.Args...)
	}
	if known := cmp.Or(services.Find(unit), services.Find(r.Script)); known != nil {
		t.Boot, t.Programs, t.PlainProgram = known.Boot, known.Programs, known.PlainProgram
	}
	return t
}

// Templates returns the template units behind an umbrella unit, which need its drop-ins too.
func Templates(unit string) (units []string) {
	if known := services.Find(unit); known != nil && !strings.Contains(unit, "@") {
		for _, pattern := range known.Boot {
			if strings.Contains(pattern, "@*") {
				units = append(units, strings.Replace(pattern, "@*", "@", 1))
			}
		}
	}
	return units
}

// StandaloneDropIn orders a service that has left the cluster after its mounts and addresses.
const StandaloneDropIn = "standalone.conf"

// Guard keeps a unit from starting without its mounts.
type Guard struct {
	Unit string
	// Without mounts, the guard is removed, unless the service would then start on a stale copy.
	Mounts []string
	// UntilReboot lets the service start again after a power cut.
	UntilReboot bool
}

// Guards returns a guard for each unit of a configuration, with the mirrored mounts that precede it in all groups that
// have it. A service that has left the configuration keeps its guard, because its stale data is still there. mirrors may
// be nil.
func Guards(conf *config.Config, mirrors *drbd.Config, locate func(word string) Target) (list []Guard) {
	if conf.Resources == nil {
		return nil
	}
	needs := map[string][]string{}
	for _, g := range conf.Resources.Groups {
		for i, r := range g.Resources {
			if !r.Spec().RunsProgram() {
				continue
			}
			var points []string
			for _, job := range storageOf(mirrors, g.Resources[:i], []Node{{Name: g.Home}}) {
				points = append(points, job.MountPoints()...)
			}
			unit := locate(r.Raw).Unit
			if _, seen := needs[unit]; seen || slices.Contains(conf.RunsEverywhere, r.Raw) {
				points = slices.DeleteFunc(points, func(p string) bool { return !slices.Contains(needs[unit], p) })
			}
			needs[unit] = points
		}
	}
	delete(needs, "")
	for _, unit := range slices.Sorted(maps.Keys(needs)) {
		list = append(list, Guard{Unit: unit, Mounts: needs[unit]})
	}
	return list
}

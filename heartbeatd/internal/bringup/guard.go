package bringup

import (
	"maps"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/internal/services"
)

// guardFunction writes the drop-in that keeps a unit from starting without its mounts. It uses a condition, not an
// assertion, so that a package upgrade on the standby does not fail. If there are no mounts, it removes the drop-in,
// unless the service would then start on a stale copy.
const guardFunction = `units=/etc/systemd/system
guard() { # UNIT MOUNTPOINT...
	file=$units/$1.d/` + services.GuardName + `
	shift
	if [ $# = 0 ]; then
		[ -e "$file" ] || return 0
		for point in $(sed -n 's/%%/%/g; s/^ConditionPathIsMountPoint=//p' "$file"); do
			if [ -e "$point/` + noteName + `" ] || mountpoint -q "$point"; then return 0; fi
		done
		if [ -n "$list_guards" ]; then echo "$file"; else rm "$file"; fi
		return
	fi
	text="# Written by hb_init. The data of this service is on the mirror. Without the
# mount, the service would run on a stale copy or on an empty directory.
[Unit]
$(printf 'ConditionPathIsMountPoint=%s\n' "$@" | sed 's/%/%%/g')"
	[ "$text" != "$(cat "$file" 2>/dev/null)" ] || return 0
	[ -z "$list_guards" ] || { echo "$file"; return; }
	mkdir -p -m 755 "${file%/*}"
	printf '%s\n' "$text" >"$file.new"
	chmod 644 "$file.new"
	sync "$file.new"
	mv "$file.new" "$file"
}
`

// guardServiceFunction finds the unit of a resource as the daemon does. It asks systemd whether a reload is due, because
// an earlier run may have been killed just before its reload.
const guardServiceFunction = `guard_service() { # SCRIPT UNIT TEMPLATES MOUNTPOINT...
	script=$1 unit=$2 templates=$3
	shift 3
	resolve_alias
	[ ! -x "$hadir/resource.d/$script" ] && [ -n "$unit" ] || return 0
	for name in $templates "$(systemctl show -p Id --value -- "$unit")"; do guard "$name" "$@"; done
	[ -n "$list_guards" ] || [ "$(systemctl show -p NeedDaemonReload --value -- "$unit")" = no ] || { sync -f "$units"; systemctl daemon-reload; }
}
`

// StandaloneDropIn orders a service that has left the cluster after its mounts and addresses.
const StandaloneDropIn = "standalone.conf"

// Templates returns the template units behind an umbrella unit, which need the guard too.
func Templates(word string) (units []string) {
	if known := services.Find(word); known != nil && !strings.Contains(unitOf(splitWord(word)), "@") {
		for _, pattern := range known.Boot {
			if strings.Contains(pattern, "@*") {
				units = append(units, strings.Replace(pattern, "@*", "@", 1))
			}
		}
	}
	return units
}

// ListGuards, before GuardScript, makes it print the files that it would change, and change nothing.
const ListGuards = "list_guards=yes\n"

// GuardScript returns a repeatable script that brings the mount guards of a node in line with a configuration.
// A service that has left the configuration keeps its guard, because its stale data is still there. mirrors may be nil.
func GuardScript(conf *config.Config, mirrors *drbd.Config) string {
	return "if [ -d /run/systemd/system ]; then (\nset -e\nhadir=" + config.HADir + unitFunctions + guardFunction + guardServiceFunction + guardCalls(conf, mirrors) + ") fi\n"
}

// guardCalls guards each service with the mirrored mounts that precede it in all groups that have it.
func guardCalls(conf *config.Config, mirrors *drbd.Config) (script string) {
	if conf.Resources == nil {
		return ""
	}
	needs := map[string][]string{}
	for _, g := range conf.Resources.Groups {
		for i, r := range g.Resources {
			if !r.Spec().RunsProgram() || r.Spec().IsOCF() {
				continue
			}
			var points []string
			for _, job := range storageOf(mirrors, g.Resources[:i], []storage.Node{{Name: g.Home}}) {
				points = append(points, job.MountPoints()...)
			}
			if _, seen := needs[r.Raw]; seen || slices.Contains(conf.RunsEverywhere, r.Raw) {
				points = slices.DeleteFunc(points, func(p string) bool { return !slices.Contains(needs[r.Raw], p) })
			}
			needs[r.Raw] = points
		}
	}
	for _, word := range slices.Sorted(maps.Keys(needs)) {
		name, args := splitWord(word)
		script += "guard_service " + quoteAll(append([]string{name, unitOf(name, args), strings.Join(Templates(word), " ")}, needs[word]...)) + "\n"
	}
	return script
}

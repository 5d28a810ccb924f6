package standalone

import (
	"cmp"
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/internal/catalog"
	"example.org/classicha.git/heartbeatd/remote"
)

// All scripts can be repeated. Tests set $root.
const functions = `set -e
fail() { echo "$*"; exit 1; }
put() { # FILE TEXT
	mkdir -p -m 755 "${1%/*}"
	printf '%s\n' "$2" >"$1.new"
	if [ -e "$1" ]; then chmod --reference="$1" "$1.new"; else chmod 644 "$1.new"; fi
	sync "$1.new"
	mv "$1.new" "$1"
}
add_mount() { # DEVICE DIR QUOTED-DEVICE QUOTED-REST
	source=$3
	case $1 in /dev/[shv]d[a-z]* | /dev/xvd* | /dev/nvme*) # These names can change at a reboot.
		link=/dev/disk/by-uuid/$(blkid -p -s UUID -o value "$1") && [ "$1" -ef "$link" ] && source=$link ;;
	esac
	case $1 in /dev/*) add "ExecStart=timeout 90 sh -c 'until [ -e \"\$\$0\" ]; do sleep 1; done' $source" ;; esac
	add "ExecStart=sh -c 'mountpoint -q \"\$\$2\" || mount \"\$\$@\"' sh $source $4"
	# systemd would wait for the DRBD device of an old entry.
	if table=$(dir=$2 awk '$1 ~ "^/dev/drbd" && ($2 == ENVIRON["dir"] || $2 == ENVIRON["dir"] "/") { printf "#"; found = 1 }
		{ print } END { exit !found }' "$root/etc/fstab" 2>/dev/null); then
		put "$(readlink -f "$root/etc/fstab")" "$table"
	fi
}
find_script() {
	script=$root` + config.HADir + `/resource.d/$1
	[ -x "$script" ] || script=/etc/init.d/$1
}
add() { text="$text
$1"; }
add_address() { # ADDRESS SCRIPT ARGUMENT...: the script chooses the interface and announces the address
	address=$1
	find_script "$2"
	shift 2
	"$script" "$@" start >/dev/null 2>&1 8>&- 9>&- || fail "the address $address cannot be added; try: $script $* start"
	place=$(ip -o addr show to "$address" | awk '{ print $4, "dev", $2 ($3 == "inet6" ? " nodad" : ""); exit }')
	[ -n "$place" ] || fail "no interface has the address $address"
	add "ExecStart=ip address replace $place"
	add "ExecStopPost=-ip address del ${place% nodad}"
}
start() {
	systemctl reset-failed -- "$1" 2>/dev/null || :
	systemctl start -- "$1" && systemctl -q is-active -- "$1" || fail "$1 does not start; see journalctl -u $1"
	for part in $(systemctl show -p ConsistsOf --value -- "$1"); do
		! systemctl -q is-failed -- "$part" || fail "$part does not start; see journalctl -u $part"
	done
}
units=$root/etc/systemd/system
`

// unitHead begins a unit. It mounts the disks itself, because a line of fstab works only on a host that runs udev.
const unitHead = `# Written by hb remove. You may move the mounts to /etc/fstab, and the addresses to the network configuration.
[Unit]
Description=Mounts, addresses and scripts of a former cluster group
Wants=network-online.target%[1]s
After=network-online.target%[1]s

[Install]
WantedBy=multi-user.target

[Service]
Type=oneshot
RemainAfterExit=yes`

type script struct{ strings.Builder }

// call adds a command with quoted arguments.
func (s *script) call(command string, args ...string) {
	s.WriteString(command)
	for _, arg := range args {
		s.WriteString(" " + remote.Quote(arg))
	}
	s.WriteString("\n")
}

// execWords quotes words for a command in a unit file.
func execWords(words ...string) string {
	var quoted []string
	for _, w := range words {
		quoted = append(quoted, `"`+strings.NewReplacer(`\`, `\\`, `"`, `\"`, "%", "%%", "$", "$$").Replace(w)+`"`)
	}
	return strings.Join(quoted, " ")
}

// StartScript starts the group, now and at each boot. Every unit is ordered after the previous one.
func (g *Group) StartScript() string {
	var s script
	var units []string
	previous := ""
	for at := 0; at < len(g.Parts); {
		p, end := g.Parts[at], at+1
		unit := cmp.Or(p.Unit, g.unitName(at))
		switch {
		case p.Unit == "":
			for end < len(g.Parts) && g.Parts[end].Unit == "" {
				end++
			}
			s.writeUnit(unit, previous, g.Parts[at:end])
		case previous != "" && strings.HasSuffix(unit, ".service"): // A socket or timer that waited for a service would make a cycle.
			for _, name := range append(storage.Templates(unit), unit) {
				s.call(`put "$units"/`+remote.Quote(name+".d/"+storage.StandaloneDropIn), "# Written by hb remove.\n[Unit]\nWants="+previous[1:]+"\nAfter="+previous[1:])
			}
		}
		units, previous, at = append(units, unit), " "+unit, end
	}
	for _, unit := range units {
		s.call("systemctl -q --no-reload enable --", unit)
		// A unit without an Install section cannot be enabled.
		s.call(`[ "$(systemctl is-enabled -- `+remote.Quote(unit)+`)" != static ] || systemctl -q --no-reload add-wants multi-user.target --`, unit)
	}
	s.call(`sync -f "$root/etc"; systemctl daemon-reload`)
	for _, unit := range units {
		s.call("start", unit)
	}
	return functions + s.String()
}

// writeUnit writes one unit for parts that have none of their own.
func (s *script) writeUnit(name, previous string, parts []Part) {
	s.call("stops= text=" + remote.Quote(fmt.Sprintf(unitHead, previous)))
	for _, p := range parts {
		switch {
		case p.Mount.Dir != "":
			device := catalog.DevicePath(p.Mount.Device)
			s.call("add_mount", device, p.Mount.Dir, execWords(device), execWords(p.Mount.Dir, "-t", cmp.Or(p.Mount.Type, "auto"), "-o", cmp.Or(p.Mount.Options, "defaults")))
		case p.Address.IsValid():
			s.call("add_address", append([]string{p.Address.String()}, p.Command...)...)
		default:
			args := remote.Quote(execWords(p.Command[1:]...))
			if needs := catalog.DescribeWord(p.Word).Needs; needs != nil { // The script limits its own time.
				s.call("add", "TimeoutStopSec=infinity\n[Unit]\nAfter="+strings.Join(needs, " ")+"\n[Service]")
			}
			s.call("find_script", p.Command[0])
			s.call(`add "ExecStart=$script "` + args + `" start"`)
			s.call("stops=\"\nExecStop=$script \"" + args + `" stop$stops"`)
		}
	}
	s.call(`put "$units"/` + remote.Quote(name) + ` "$text$stops"`)
}

// dissolveFunction erases only the magic number of the metadata. DRBD can then no longer take the disk for a current
// copy, and mount(8) recognizes the file system.
const dissolveFunction = `set -e
dissolve() { # RESOURCE MINOR DISK
	if drbdsetup status "$1" >/dev/null 2>&1; then drbdsetup down "$1"; fi
	if wipefs --no-act --noheadings --output TYPE "$3" 2>/dev/null | grep -qw drbd; then
		wipefs -q --all --types drbd "$3"
		udevadm settle --timeout=10 2>/dev/null || :
	fi
	rm -f "/var/lib/drbd/drbd-minor-$2.lkbd" "/var/lib/drbd/drbd-minor-$2.failed" "/var/lib/drbd/drbd-minor-$2.sums" "/var/lib/drbd/drbd-minor-$2.counter"
}
`

// DissolveScript turns the disks of a node into plain disks. Their file systems stay as they are.
func (g *Group) DissolveScript(node string) string {
	var s script
	for _, v := range g.Volumes {
		if disk := v.Disks[node]; disk != "" {
			s.call("dissolve", v.Resource, fmt.Sprint(v.Minor), disk)
		}
	}
	return dissolveFunction + s.String()
}

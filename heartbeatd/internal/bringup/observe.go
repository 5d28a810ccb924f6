package bringup

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/internal/audit"
	"example.org/classicha.git/heartbeatd/internal/services"
	"example.org/classicha.git/heartbeatd/remote"
)

// Observe collects the facts for a setup, and must run on the first node. It changes nothing.
func (c *Cluster) Observe(ctx context.Context) ([]storage.Facts, error) {
	s, err := c.Examine(ctx)
	if err != nil {
		return nil, err
	}
	if first := &s.Facts[0]; !first.Data.Mirrored && len(first.Data.Obstacles) == 0 {
		host := audit.System(c.Job.Nodes[0].Name, c.Dir, nil)
		for i, service := range c.Job.Services {
			if service.OnMirror && !first.Data.Retired {
				layout := host.Layout(service.Word)
				first.Services[i].Prepare, first.Services[i].PrepareText = layout.Prepare, layout.PrepareText
			}
		}
		first.Data.Demand, err = survey(ctx, c.Job.Dirs())
	}
	return s.Facts, err
}

// Examine collects the facts that any node can get from the others. It changes nothing.
func (c *Cluster) Examine(ctx context.Context) (*storage.State, error) {
	var all []storage.Facts
	var owners []storage.Owner
	for n := range c.Job.Nodes {
		out, err := c.run(ctx, n, c.observeScript(n == 0, owners))
		if err != nil {
			return nil, err
		}
		all = append(all, parseFacts(out, len(c.Job.Services)))
		owners = all[0].Data.Owners
	}
	c.probeNetwork(ctx, all)
	return &storage.State{Job: c.Job, Facts: all}, ctx.Err()
}

// Each fact is a line that starts with "fact", so that the complaints of a command cannot be taken for one.
const observeFunctions = `
fact() { echo "fact $*"; }
facts() { sed "s/^/fact $1 /"; }
`

const observeHost = `
need() { for p; do command -v "$p" >/dev/null || fact missing "$p"; done; }
need_unit() { systemctl -q cat "$1" >/dev/null 2>&1 || fact missing "$1"; }
fact hostname "$(uname -n)"
[ -d /run/systemd/system ] || exit 0
fact systemd
need flock
# A command that an interrupted run has left behind would make the facts out of date.
[ ! -e "${scratch%/*}/step.lock" ] || flock -w 45 "${scratch%/*}/step.lock" true
need_unit heartbeat.service
! systemctl -q is-enabled heartbeat || fact heartbeat-enabled
case $(systemctl is-active heartbeat) in
active | activating | deactivating | reloading) fact heartbeat-running ;;
*) ! heartbeatd -s >/dev/null 2>&1 || fact heartbeat-running ;;
esac
` + observeAddresses

// writableFunction reports each file system once. A directory that does not exist yet is created in its parent.
const writableFunction = `
writable() {
	for d; do
		while [ ! -d "$d" ]; do d=$(dirname "$d"); done
		cause=$(stat -f -c '%b %a %S %c %d' "$d" | awk '$1 > 0 && $2 * $3 < 1048576 { print "space"; exit } $4 > 0 && $5 < 64 { print "inodes" }')
		[ -w "$d" ] || cause=read-only
		[ -z "$cause" ] || echo "$(stat -c %d "$d") $cause $d"
	done | awk '!seen[$1 $2]++' | cut -d' ' -f2- | facts unwritable
}
`

const unitFunctions = `
is_loaded() { [ "$(systemctl show -p LoadState --value -- "$1")" = loaded ]; }
resolve_alias() { # An alias disappears when its unit is disabled.
	is_loaded "$unit" || unit=$(grep -lsE "^Alias=(.* )?$unit( |$)" /etc/systemd/system/*.service /lib/systemd/system/*.service | sed 's,.*/,,; q')
}
`

const serviceFunction = unitFunctions + `
service() { # INDEX SCRIPT UNIT PATTERNS ARGUMENT...
	i=$1 script=$2 unit=$3 patterns=$4
	shift 4
	resolve_alias
	if [ -x "$hadir/resource.d/$script" ]; then
		path=$hadir/resource.d/$script
	elif [ -n "$unit" ] && is_loaded "$unit"; then
		path=
	elif [ -x "/etc/init.d/$script" ] && [ $# -gt 0 ]; then
		path=/etc/init.d/$script
	else
		return
	fi
	if [ -n "$path" ]; then
		fact kind "$i" script
		! timeout 30 "$path" "$@" status 2>/dev/null | grep -iv 'not running' | grep -qE '[Rr]unning|OK|partly active' || fact running "$i" "$script"
		return
	fi
	fact kind "$i" unit
	grep -so '^Wants=standalone-.*' "/etc/systemd/system/$unit.d/` + StandaloneDropIn + `" | cut -d= -f2 | facts "standalone $i"
	for u in $({
		systemctl show -p Id --value -- "$unit"
		systemctl show -p ConsistsOf -p TriggeredBy --value -- "$unit" | tr ' ' '\n'
		echo "$patterns" | tr ' ' '\n' | while read -r p; do
			[ -n "$p" ] || continue
			systemctl list-units --all --plain --no-legend -- "$p" | awk '$2 == "loaded" { print $1 }'
			find /etc/systemd/system -path '*.wants/*' -name "$p" -printf '%f\n'
		done
	} | awk 'NF && !seen[$0]++'); do
		fact unit "$i" "$u"
		case $(systemctl is-active -- "$u") in inactive | failed) ;; *) fact running "$i" "$u" ;; esac
		[ "$(systemctl is-enabled -- "$u" 2>/dev/null)" != enabled ] || fact enabled "$i" "$u"
	done
}
`

const observeStorage = `
need_unit drbdd.service
` + supportsTLS + ` || fact no-tls
need mkfs.ext4 wipefs blkdiscard blockdev fallocate findmnt cmp
{ drbdadm sh-resources | tr ' ' '\n'; drbdsetup events2 --now | sed -n 's/^exists resource name:\([^ ]*\).*/\1/p'; } 2>/dev/null |
	sort -u | grep -vx -e "$res" -e '' | facts other-resource
! drbdsetup status "$res" >/dev/null 2>&1 || fact mirror-up
awk -v d="$device" '$1 == d { print $2 }' /proc/mounts | facts mirror-mounted
` + observeDisk

const observeDisk = `
if [ -b "$disk" ]; then
	size=$(blockdev --getsize64 "$disk") || fail "$disk cannot be read"
	fact disk-size "$size"
	fact disk-id "$size" "$(lsblk -dnro WWN,SERIAL "$disk" 2>/dev/null)"
	real=$(readlink -f "$disk")
	number=$(printf '%d:%d' "0x$(stat -c %t "$real")" "0x$(stat -c %T "$real")")
	sys=/sys/dev/block/$number
	for d in "$sys" "$sys"/*; do # the disk and its partitions
		[ "$d" = "$sys" ] || [ -e "$d/partition" ] || continue
		awk -v n="$(cat "$d/dev" 2>/dev/null || echo "$number")" '$3 == n { print "mounted on", $5 }' /proc/self/mountinfo
		ls "$d/holders" 2>/dev/null | sed 's/^/held by /'
	done | facts disk-user
	{
		awk -v d="$real" '$1 == d || $1 ~ "^" d "p?[0-9]+$" && d !~ /[0-9]$/ { print "active swap space" }' /proc/swaps
		findmnt --fstab --evaluate -rn -o SOURCE | grep -qxF -e "$real" -e "$disk" && echo "listed in /etc/fstab"
		[ "$(blockdev --getro "$disk")" = 0 ] || echo "read-only"
		find /proc/[0-9]*/fd -maxdepth 1 -lname "$real" 2>/dev/null | cut -d/ -f3 | sort -un | sed 's/^/open in PID /'
	} | facts disk-user
	signatures=$(wipefs --no-act --noheadings --output TYPE "$disk") || fail "$disk cannot be examined"
	echo "$signatures" | awk 'NF && !seen[$1]++ { print $1 }' | facts signature
	cmp -s -n 1048576 "$disk" /dev/zero && cmp -s -n 1048576 -i "$((size > 1048576 ? size - 1048576 : 0)):0" "$disk" /dev/zero || fact disk-dirty
	fact superblock "$(od -An -v -tx1 -j1024 -N200 "$disk" | tr -d ' \n')"
fi
`

const observeMountPoint = `
examine=
if awk -v d="$device" -v m="$dir" '$1 == d && $2 == m { found = 1 } END { exit !found }' /proc/mounts; then
	fact data-mirrored
	examine=owners
elif [ "$(readlink -m "$dir")" != "$dir" ]; then
	fact obstacle "$dir leads through a symbolic link to $(readlink -m "$dir")"
elif [ -e "$dir" ] && [ ! -d "$dir" ]; then
	fact obstacle "$dir is not a directory"
elif { cat /proc/mounts; grep -sv '^[[:space:]]*#' /etc/fstab; } | awk -v m="$dir" '$2 == m || index($2, m "/") == 1 { found = 1 } END { exit !found }'; then
	fact obstacle "$dir is or contains the mount point of another file system"
elif [ -d "$dir" ]; then
	[ ! -e "$dir/$note" ] || fact data-retired
	fact data-files "$(find "$dir" -mindepth 1 ! -type d ! -name "$note" | head -n 1000 | wc -l)"
	fact data-bytes "$(du -sxB1 "$dir" | cut -f1)"
	examine=yes
fi
`

// observeOriginal looks at the data that will be copied. Its arguments are all data directories.
const observeOriginal = `
[ -z "$examine" ] || find "$dir" -xdev -printf 'user %u %U\ngroup %g %G\n' | awk '$2 != $3 && !seen[$0]++' | facts owner
if [ "$examine" = yes ]; then
	fact fingerprint "$(fingerprint)"
	find "$dir" -xdev -type l -xtype d | while read -r link; do
		for inside; do
			case $(readlink -f "$link")/ in "$inside"/*) continue 2 ;; esac
		done
		fact outside "$link"
	done | head -n 20
	for pid in $(writers); do
		name=$(tr ' ' _ <"/proc/$pid/comm") cgroup=$(grep -E '^0::|name=systemd' "/proc/$pid/cgroup" | tr '\n' /)
		[ -z "$name" ] || [ -z "$cgroup" ] || fact writer "$pid" "$name" "$cgroup" # It may have ended meanwhile.
	done 2>/dev/null
fi
`

func (c *Cluster) observeScript(first bool, owners []storage.Owner) string {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("%s", observeFunctions+observeHost+writableFunction)
	line("writable %s", quoteAll(c.writtenDirs()))
	line("need %s", quoteAll(c.Job.Agents))
	line(`for p in %s; do [ ! -x "$p" ] || fact mailer; done`, quoteAll(config.MailPrograms))
	if c.Job.Watchdog != "" {
		line("[ -e %s ] || fact missing %[1]s", remote.Quote(c.Job.Watchdog))
	}
	line("%s", c.servicesScript())
	if c.Job.Disk != "" {
		line("%s", observeStorage)
		if len(c.Job.Binds) > 0 {
			line("{ %s } | grep '^fact obstacle'", observeMountPoint)
		}
		script := observeMountPoint
		if first {
			script += observeOriginal
		}
		line("set -- %s\n%s", quoteAll(c.Job.Dirs()), forEach(c.Job.Dirs(), script))
	}
	for _, o := range owners {
		database := map[string]string{"user": "passwd", "group": "group"}[o.Kind]
		line(`fact id %s "$(getent %s %s | cut -d: -f3)"`, quoteAll([]string{o.Kind, o.Name, o.ID}), database, remote.Quote(o.Name))
	}
	line("exit 0")
	return b.String()
}

// writtenDirs returns the directories that the steps, or the daemons that they start, write to.
func (c *Cluster) writtenDirs() []string {
	dirs := []string{c.Dir, "/etc", "/etc/systemd/system", path.Dir(storage.Scratch), config.StateDir}
	if c.Job.Disk != "" {
		dirs = append(c.Job.MountPoints(), append(dirs, "/var/lib/drbd", "/var/lock")...)
	}
	for _, s := range c.Job.Services {
		if known := services.Find(s.Word); known != nil {
			dirs = append(dirs, known.Config...)
		}
	}
	return dirs
}

func (c *Cluster) servicesScript() string {
	script := serviceFunction
	for i, s := range c.Job.Services {
		name, args := splitWord(s.Word)
		var boot []string
		if known := services.Find(s.Word); known != nil {
			boot = known.Boot
			if known.Programs != "" {
				script += "ls -d " + known.Programs + " 2>/dev/null | facts program\n"
			}
		}
		script += fmt.Sprintf("service %d %s\n", i, quoteAll(append([]string{name, unitOf(name, args), strings.Join(boot, " ")}, args...)))
	}
	return script
}

// awaitStops lets systemd finish a stop that an interrupted step has requested.
const awaitStops = `for _ in $(seq 30); do systemctl list-jobs --no-legend | grep -q ' stop ' || break; sleep 0.5; done
`

// LocalServices returns the present state of the services on this node, or nil if it cannot be observed.
func (c *Cluster) LocalServices(ctx context.Context) []storage.ServiceFacts {
	out, err := c.run(ctx, 0, observeFunctions+awaitStops+c.servicesScript()+"exit 0")
	if err != nil {
		return nil
	}
	return parseFacts(out, len(c.Job.Services)).Services
}

// LocalDisk returns the state of the job's disk on this node.
func (c *Cluster) LocalDisk(ctx context.Context) (storage.Disk, error) {
	out, err := c.run(ctx, 0, observeFunctions+observeDisk+"exit 0")
	return parseFacts(out, 0).Disk, err
}

func quoteAll(words []string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = remote.Quote(w)
	}
	return strings.Join(quoted, " ")
}

// splitWord splits a resource of haresources into its script and arguments.
func splitWord(word string) (script string, args []string) {
	parts := strings.Split(word, "::")
	return parts[0], slices.DeleteFunc(parts[1:], func(s string) bool { return s == "" })
}

// unitOf returns the unit that a resource stands for if there is no script of its name.
func unitOf(script string, args []string) string {
	if len(args) > 0 {
		return script + "@" + args[0] + ".service"
	}
	for _, kind := range []string{".service", ".socket", ".timer", ".path", ".mount", ".swap", ".target"} {
		if strings.HasSuffix(script, kind) {
			return script
		}
	}
	return script + ".service"
}

// parseFacts reads the output of observeScript.
func parseFacts(out string, services int) storage.Facts {
	f := storage.Facts{Addresses: map[string][]netip.Prefix{}, IDs: map[storage.Owner]string{}, Services: make([]storage.ServiceFacts, services)}
	flags := map[string]*bool{
		"systemd": &f.Systemd, "mailer": &f.Mailer, "heartbeat-enabled": &f.HeartbeatEnabled, "heartbeat-running": &f.HeartbeatRunning,
		"mirror-up": &f.Mirror.Up, "no-tls": &f.Mirror.NoTLS, "disk-dirty": &f.Disk.Dirty, "data-mirrored": &f.Data.Mirrored, "data-retired": &f.Data.Retired,
	}
	texts := map[string]*string{"hostname": &f.Hostname, "disk-id": &f.Disk.ID}
	lists := map[string]*[]string{
		"missing": &f.Missing, "program": &f.Programs, "other-resource": &f.Mirror.Others, "mirror-mounted": &f.Mirror.MountedOn,
		"disk-user": &f.Disk.Users, "signature": &f.Disk.Signatures, "outside": &f.Data.Outside, "obstacle": &f.Data.Obstacles,
	}
	for line := range strings.Lines(out) {
		rest, ok := strings.CutPrefix(strings.TrimSpace(line), "fact ")
		key, value, _ := strings.Cut(rest, " ")
		switch {
		case !ok:
		case flags[key] != nil:
			*flags[key] = true
		case texts[key] != nil:
			*texts[key] = value
		case lists[key] != nil:
			*lists[key] = append(*lists[key], value)
		case key == "fingerprint":
			f.Data.Fingerprint = strings.TrimSpace(f.Data.Fingerprint + " " + value)
		case key == "unwritable":
			cause, dir, _ := strings.Cut(value, " ")
			f.Unwritable = append(f.Unwritable, storage.Unwritable{Dir: dir, Cause: cause})
		default:
			parseFields(&f, key, append(strings.Fields(value), "", "", "", ""))
		}
	}
	return f
}

// parseFields reads a fact that has structure. w has at least four words, which may be empty.
func parseFields(f *storage.Facts, key string, w []string) {
	number, _ := strconv.ParseInt(w[0], 10, 64)
	service := new(storage.ServiceFacts)
	if number >= 0 && number < int64(len(f.Services)) {
		service = &f.Services[number]
	}
	switch key {
	case "address":
		if p, err := netip.ParsePrefix(w[1]); err == nil {
			f.Addresses[w[0]] = append(f.Addresses[w[0]], p)
		} else if a, err := netip.ParseAddr(w[1]); err == nil { // point-to-point
			f.Addresses[w[0]] = append(f.Addresses[w[0]], netip.PrefixFrom(a, a.BitLen()))
		}
	case "kind":
		service.Kind = w[1]
	case "standalone":
		service.Standalone = w[1]
	case "unit":
		service.Units = append(service.Units, w[1])
	case "running":
		service.Running = append(service.Running, w[1])
	case "enabled":
		service.Enabled = append(service.Enabled, w[1])
	case "disk-size":
		f.Disk.Size = number
	case "data-bytes":
		f.Data.Bytes += number
	case "data-files":
		f.Data.Files += int(number)
	case "superblock":
		parseSuperblock(&f.Disk, w[0])
	case "owner":
		if o := (storage.Owner{Kind: w[0], Name: w[1], ID: w[2]}); (o.Kind == "user" || o.Kind == "group") && !slices.Contains(f.Data.Owners, o) {
			f.Data.Owners = append(f.Data.Owners, o)
		}
	case "id":
		f.IDs[storage.Owner{Kind: w[0], Name: w[1], ID: w[2]}] = w[3]
	case "writer":
		f.Data.Writers = append(f.Data.Writers, storage.Process{PID: w[0], Name: w[1], Cgroup: w[2]})
	}
}

// parseSuperblock reads s_mnt_count, s_uuid and s_last_mounted from the first 200 bytes of an ext4 superblock.
func parseSuperblock(d *storage.Disk, text string) {
	const magic = 0xef53
	b, _ := hex.DecodeString(text)
	if len(b) < 200 || binary.LittleEndian.Uint16(b[56:]) != magic {
		return
	}
	d.Mounts = int(binary.LittleEndian.Uint16(b[52:]))
	d.UUID = formatUUID(b[104:120])
	d.LastMounted, _, _ = strings.Cut(string(b[136:200]), "\x00")
}

func formatUUID(b []byte) string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}

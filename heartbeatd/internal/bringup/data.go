package bringup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/bringup/plan"
	"example.org/classicha.git/heartbeatd/internal/services"
	"example.org/classicha.git/heartbeatd/remote"
)

const noteName = services.StaleNote

// guardName is the drop-in that keeps a unit from starting while the mirror is not mounted.
const guardName = "hb_init.conf"

// guardFunction uses a condition, not an assertion, so that a package upgrade on the standby does not fail.
const guardFunction = `guard() {
	mkdir -p -m 755 "/etc/systemd/system/$1.d"
	file=/etc/systemd/system/$1.d/` + guardName + `
	cat >"$file.new" <<EOF
# Written by hb_init. The data of this service is on the mirror. Without the
# mount, the service would run on a stale copy or on an empty directory.
[Unit]
ConditionPathIsMountPoint=$dir
EOF
	chmod 644 "$file.new"
	mv "$file.new" "$file"
}
`

// stopScript makes sure that the services run on this node neither now nor after a reboot.
func (c *Cluster) stopScript(f *plan.Facts) string {
	var disable, stop []string
	for i, s := range slices.Backward(f.Services) {
		service := c.Job.Services[i]
		if len(s.Units) == 0 {
			if len(s.Running) > 0 {
				script, args := splitWord(service.Word)
				stop = append(stop, fmt.Sprintf(`path=$hadir/resource.d/%s; [ -x "$path" ] || path=/etc/init.d/%[1]s; "$path" %s stop 9>&-`, remote.Quote(script), quoteAll(args)))
			}
			continue
		}
		if len(s.Enabled) > 0 {
			disable = append(disable, "systemctl -q disable -- "+quoteAll(s.Enabled))
		}
		if service.OnMirror {
			for _, unit := range guarded(service.Word, s.Units[0]) {
				disable = append(disable, "guard "+remote.Quote(unit))
			}
		}
		stop = append(stop, "systemctl stop -- "+quoteAll(append(s.Units[:1:1], s.Running...)))
	}
	return guardFunction + strings.Join(slices.Concat(disable, []string{"sync -f /etc", "systemctl daemon-reload"}, stop), "\n")
}

// guarded returns the units that get the guard: the service's own, and the templates behind an umbrella unit.
func guarded(word, unit string) []string {
	units := []string{unit}
	if known := services.Find(word); known != nil && !strings.Contains(unit, "@") {
		for _, pattern := range known.Boot {
			if strings.Contains(pattern, "@*") {
				units = append(units, strings.Replace(pattern, "@*", "@", 1))
			}
		}
	}
	return units
}

const quietScript = `[ -d "$dir" ] || { umask 022; mkdir -p "$dir"; }
for pid in $(writers); do
	fail "$(cat "/proc/$pid/comm") (PID $pid) still has a file in $dir open; stop that process"
done
fingerprint`

// copyScript names xattr because cp -a alone ignores a failure to copy extended attributes.
const copyScript = `mkdir -p "$scratch"
mount -t ext4 "$device" "$scratch"
exec cp -a --preserve=xattr --sparse=auto "$dir/." "$scratch/"`

// remountScript makes the verification read the disk instead of the page cache.
const remountScript = `sync -f "$scratch"
umount "$scratch"
blockdev --flushbufs "$device"
mount -t ext4 -o ro "$device" "$scratch"`

// copyData copies the original data onto the mirror, and returns the fingerprint of what it has copied.
func (c *Cluster) copyData(ctx context.Context) (string, error) {
	before, err := c.change(ctx, 0, quietScript)
	if err != nil {
		return "", err
	}
	for _, script := range []string{copyScript, remountScript} {
		if _, err := c.change(ctx, 0, script); err != nil {
			return "", err
		}
	}
	if err := compareTrees(ctx, c.Job.Mount, plan.Scratch); err != nil {
		return "", fmt.Errorf("the copy differs from the original: %w", err)
	}
	after, err := c.change(ctx, 0, quietScript)
	if err == nil && after != before {
		err = errors.New(c.Job.Mount + " changed during the copy; stop whatever writes to it")
	}
	return lastLine(before), err
}

// retireScript marks what the mount will hide. Mode 000 stops a service that does not run as root, however it is
// started. The note records the mode first, so that it is never lost.
const retireScript = `[ -d "$dir" ] || { umask 022; mkdir -p "$dir"; }
if [ ! -e "$dir/$note" ]; then
	cat >"${scratch%/*}/note" <<EOF
This directory is the mount point of a DRBD mirror, and the mirror is not
mounted here now. Any files beside this note are what $(uname -n) had on
$(date -u '+%Y-%m-%d at %H:%M UTC'), when hb_init set up the cluster. They are STALE.
Do not start a service on them. Delete them when you no longer need them.

hb_init changed the mode of this directory to 000. To go back to these files,
see STARTING OVER in hb_init(8). The original mode is restored by:

chmod $(stat -c %a "$dir") $dir
EOF
	cp "${scratch%/*}/note" "$dir/$note"
	sync "$dir/$note"
fi
chmod 000 "$dir"
sync -f "$dir"`

const reopenScript = `mode=$(sed -n 's/^chmod \([0-7]*\) .*/\1/p' "$dir/$note")
[ -z "$mode" ] || chmod "$mode" "$dir"
rm "$dir/$note"
sync -f "$dir"`

package bringup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/internal/services"
	"example.org/classicha.git/heartbeatd/remote"
)

const noteName = services.StaleNote

// MakeStandby disables, guards and stops the services on a node, and marks its own data as stale.
func (c *Cluster) MakeStandby(ctx context.Context, s *storage.State, n int) error {
	_, err := c.change(ctx, n, c.stopScript(&s.Facts[n])+"\n"+c.retireAll())
	return err
}

func (c *Cluster) prepareServices(ctx context.Context, list []storage.ServiceFacts) error {
	for _, service := range list {
		if _, err := c.change(ctx, 0, service.Prepare); err != nil {
			return err
		}
	}
	return nil
}

// stopScript makes sure that the services run on this node neither now nor after a reboot.
func (c *Cluster) stopScript(f *storage.Facts) string {
	var disable, stop []string
	for i, s := range slices.Backward(f.Services) {
		service := c.Job.Services[i]
		if len(s.Units) == 0 {
			if len(s.Running) > 0 {
				stop = append(stop, scriptCall(service.Word, "stop"))
			}
			continue
		}
		if len(s.Enabled) > 0 {
			disable = append(disable, "systemctl -q disable -- "+quoteAll(s.Enabled))
		}
		if service.OnMirror && c.Job.Mount != "" {
			for _, unit := range append(Templates(service.Word), s.Units[0]) {
				disable = append(disable, "guard "+remote.Quote(unit)+" "+quoteAll(c.Job.MountPoints()))
			}
		}
		stop = append(stop, "systemctl stop -- "+quoteAll(append(s.Units[:1:1], s.Running...)))
	}
	return guardFunction + strings.Join(slices.Concat(disable, []string{"sync -f /etc", "systemctl daemon-reload"}, stop), "\n")
}

// createDir gives a missing directory the owner of its parent, who could have created it.
const createDir = `[ -d "$dir" ] || { umask 022; mkdir -p "$dir"; chown --reference="$dir/.." "$dir"; }`

const quietScript = createDir + `
for pid in $(writers); do
	fail "$(cat "/proc/$pid/comm") (PID $pid) still has a file in $dir open; stop that process"
done
sync -f "$dir" # After a power cut, the original is copied again.
echo "fact fingerprint $(fingerprint)"`

// mountScript closes the top directory, so that a copy below it is no easier to reach than through its bind mount.
// A single data directory replaces that mode with its own.
const mountScript = `mkdir -p "$scratch"
mount -t ext4 "$device" "$scratch"
chmod 700 "$scratch"`

// copyScript ignores a failure to copy an extended attribute. The comparison finds those that matter.
const copyScript = `
mkdir -p "$target"
exec cp -a --sparse=auto "$dir/." "$target/"`

// remountScript makes the verification read the disk instead of the page cache.
const remountScript = `sync -f "$scratch"
umount "$scratch"
blockdev --flushbufs "$device"
mount -t ext4 -o ro "$device" "$scratch"`

// copyData copies the original data onto the mirror, and returns the fingerprint of what it has copied.
func (c *Cluster) copyData(ctx context.Context) (string, error) {
	before, err := c.quietFingerprint(ctx)
	if err != nil {
		return "", err
	}
	list := []string{mountScript}
	for _, dir := range c.Job.Dirs() {
		list = append(list, "dir="+remote.Quote(dir)+" target="+remote.Quote(c.copyOf(dir))+copyScript)
	}
	for _, script := range append(list, remountScript) {
		if _, err := c.change(ctx, 0, script); err != nil {
			return "", err
		}
	}
	for _, dir := range c.Job.Dirs() {
		if err := compareTrees(ctx, dir, c.copyOf(dir)); err != nil {
			return "", fmt.Errorf("the copy differs from the original: %w", err)
		}
	}
	after, err := c.quietFingerprint(ctx)
	if err == nil && after != before {
		err = errors.New(c.Job.DirList() + " changed during the copy; stop whatever writes to it")
	}
	return before, err
}

// quietFingerprint fails if a process has a file of the data open.
func (c *Cluster) quietFingerprint(ctx context.Context) (string, error) {
	out, err := c.change(ctx, 0, forEach(c.Job.Dirs(), quietScript))
	return parseFacts(out, 0).Data.Fingerprint, err
}

// copyOf returns the directory to which a data directory is copied.
func (c *Cluster) copyOf(dir string) string {
	if dir == c.Job.Mount {
		return storage.Scratch
	}
	return storage.Scratch + dir
}

func (c *Cluster) retireAll() string {
	return forEach(c.Job.MountPoints(), createDir) + forEach(c.Job.Dirs(), `! mountpoint -q "$dir" || continue`+"\n"+retireScript)
}

// retireScript marks what the mount will hide. Mode 000 stops a service that does not run as root, however it is
// started. The note records the mode first, so that it is never lost.
const retireScript = createDir + `
if [ ! -e "$dir/$note" ]; then
	cat >"${scratch%/*}/note" <<EOF
This directory is the mount point of a DRBD mirror, and the mirror is not
mounted here now. Any files beside this note are what $(uname -n) had on
$(date -u '+%Y-%m-%d at %H:%M UTC'), when hb_init set up the cluster. They are STALE.
Do not start a service on them. Delete them when you no longer need them.

To leave the cluster with the CURRENT data, run "hb remove". That data is on
$disk of the node that last ran the service.
hb_init changed the mode of this directory to 000. To go back to these files,
see STARTING OVER in hb_init(8). The original mode is restored by:

chmod $(stat -c %a "$dir") $dir
EOF
	cp "${scratch%/*}/note" "$dir/$note"
	sync "$dir/$note"
fi
chmod 000 "$dir"
sync -f "$dir"`

const reopenScript = `if [ -e "$dir/$note" ]; then
	mode=$(sed -n 's/^chmod \([0-7]*\) .*/\1/p' "$dir/$note")
	[ -z "$mode" ] || chmod "$mode" "$dir"
	rm "$dir/$note"
	sync -f "$dir"
fi`

// Revert gives up a setup whose mirror was never in service. The first node runs the services on their original data again.
func (c *Cluster) Revert(ctx context.Context, s *storage.State) error {
	for n := len(s.Facts) - 1; n >= 0; n-- {
		script, start := guardFunction, ""
		if c.Job.Disk != "" && s.Progress.Stage >= storage.Claimed {
			script += downScript + RemoveScrubScript(c.Job.Resource()) + `rm -f "${scratch%/*}/$res.conf"` + "\n" + forEach(c.Job.Dirs(), reopenScript)
			if n < len(s.Progress.Disks) && s.Progress.Disks[n] == s.Facts[n].Disk.ID && s.DiskContents(n) == "" {
				script += `wipefs -q --all "$disk"` + "\n"
			}
		}
		for i, service := range s.Facts[n].Services {
			word := c.Job.Services[i].Word
			if len(service.Units) == 0 {
				start += scriptCall(word, "start") + "\n"
				continue
			}
			for _, unit := range append(Templates(word), service.Units[0]) {
				script += "guard " + remote.Quote(unit) + "\n"
			}
			start += "systemctl -q enable --now -- " + remote.Quote(service.Units[0]) + "\n"
		}
		if script += "systemctl daemon-reload\n"; n == 0 {
			script += start
		}
		if _, err := c.change(ctx, n, script); err != nil {
			return err
		}
	}
	return nil
}

// scriptCall returns the command that runs a resource script.
func scriptCall(word, action string) string {
	script, args := splitWord(word)
	return fmt.Sprintf(`path=$hadir/resource.d/%s; [ -x "$path" ] || path=/etc/init.d/%[1]s; "$path" %s %s 9>&-`, remote.Quote(script), quoteAll(args), action)
}

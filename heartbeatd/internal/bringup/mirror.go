package bringup

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/internal/admin/storage"
)

// scripts are the steps that need nothing but the variables of the prelude.
var scripts = map[storage.Kind]string{
	storage.Hold:    "systemctl -q disable heartbeat\nsync -f /etc",
	storage.Connect: "systemctl start drbdd\n" + `drbdadm adjust "$res"`,
	storage.Demote:  unmountScratch + `drbdadm secondary "$res"; drbdadm adjust "$res"`,
}

// skipSyncScript declares the zeroed disks UpToDate.
func skipSyncScript(nodes int) string {
	if nodes == 1 {
		return `drbdadm primary --force "$res"; drbdadm secondary "$res"`
	}
	return `for _ in $(seq 120); do [ "$(drbdadm cstate "$res")" != Connected ] || break; sleep 0.5; done
[ "$(drbdadm cstate "$res")" = Connected ] || fail "the mirror does not connect; check the replication link and the firewalls, and see journalctl -u drbdd"
drbdadm -- --clear-bitmap new-current-uuid "$res"`
}

// sameDisk guards against a drbd.conf that was edited after the operator agreed to use the disk.
const sameDisk = `[ "$(drbdadm sh-ll-dev "$res") $(drbdadm sh-dev "$res")" = "$disk $device" ] ||
	fail "drbd.conf does not define $device on $disk as the resource $res; correct the file, or --drbd"
`

// createMetadataScript gives all nodes the same activity log, so that equal disks have equal room for data.
func createMetadataScript(s *storage.State) string {
	return sameDisk + EvictionScript + AddScrubScript(s.Job.Resource(), defaultScrub) + s.Job.CreateMetadataCommand(s.MirrorSize(), "--force")
}

const unmountScratch = `if mountpoint -q "$scratch"; then umount "$scratch"; fi
`

// formatScript turns fencing off until the demotion. dopd does not run yet, so the loss of the peer would otherwise
// suspend I/O for ever. No heartbeat runs that could promote the peer.
const formatScript = "\n" + unmountScratch + `drbdsetup disk-options "$device" --fencing=dont-care
drbdadm primary "$res"
[ "$inodes" != 0 ] || inodes=
exec mkfs.ext4 ${inodes:+-N "$inodes"} -q -F -b 4096 -I 256 -e remount-ro -E nodiscard -U "$uuid" "$device"`

const downScript = unmountScratch + `if drbdsetup status "$res" >/dev/null 2>&1; then drbdsetup down "$res"; fi
`

// wipeScript takes the disk out of use. wipefs opens it exclusively, and so fails if the kernel still uses it.
const wipeScript = downScript + `wipefs -q --all "$disk"`

// zeroScript zeroes the disk from $at on for a few seconds, and prints how far it has come. It tries the methods in the
// order of their cost. On a block device, punching a hole succeeds only if the device guarantees zeroes. A discard
// guarantees nothing, so the range is read back. Only the last method allocates space on a thin volume.
const zeroScript = `
until=$(($(date +%s) + 10))
while [ "$at" -lt "$size" ] && [ "$(date +%s)" -lt "$until" ]; do
	length=$((size - at > 268435456 ? 268435456 : size - at))
	fallocate --punch-hole -o "$at" -l "$length" "$disk" 2>/dev/null ||
		{ blkdiscard -o "$at" -l "$length" "$disk" 2>/dev/null && cmp -s -i "$at:0" -n "$length" "$disk" /dev/zero; } ||
		blkdiscard --zeroout -o "$at" -l "$length" "$disk" >&2
	at=$((at + length))
done
sync "$disk"
echo; echo "$at"`

func (c *Cluster) erase(ctx context.Context, n int, size int64) error {
	if _, err := c.change(ctx, n, wipeScript); err != nil {
		return err
	}
	for at, shown := int64(0), int64(0); at < size; {
		out, err := c.change(ctx, n, fmt.Sprintf("at=%d size=%d", at, size)+zeroScript)
		if err != nil {
			return err
		}
		if at, err = strconv.ParseInt(lastLine(out), 10, 64); err != nil {
			return fmt.Errorf("%s: unexpected output while zeroing %s: %q", c.Job.Nodes[n].Name, c.Job.Disk, out)
		}
		if percent := at * 100 / size; percent > shown && at < size {
			shown = percent
			_, _ = fmt.Fprintf(c.Out, "    %s: %d%% zeroed\n", c.Job.Nodes[n].Name, percent)
		}
	}
	return nil
}

func lastLine(out string) string {
	out = strings.TrimSpace(out)
	return out[strings.LastIndexByte(out, '\n')+1:]
}

// awaitSync waits until both disks are UpToDate. The resync after a power cut covers only the activity log.
func (c *Cluster) awaitSync(ctx context.Context) error {
	want := `"Connected UpToDate/UpToDate"`
	if len(c.Job.Nodes) == 1 {
		want = `*" UpToDate/"*`
	}
	return poll(ctx, 5*time.Minute, func() error {
		_, err := c.run(ctx, 0, `state="$(drbdadm cstate "$res") $(drbdadm dstate "$res")"
case $state in `+want+`) exit 0 ;; esac
fail "the mirror is $state; see drbdadm status and journalctl -u drbdd"`)
		return err
	})
}

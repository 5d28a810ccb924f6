package disks

import (
	"fmt"
	"path"
	"slices"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/internal/shell"
)

const disconnect = `drbdadm disconnect "$res" 2>/dev/null || [ "$(drbdadm cstate "$volume")" = StandAlone ]`

// saveScript replaces an earlier file of the same generation, whose blocks the new one also has. That would be wrong if
// the resync of an interrupted run had begun meanwhile. It leaves 64 MiB free for the daemons.
const saveScript = `drbdadm secondary "$res"
` + disconnect + `
case $(drbdadm dstate "$volume"):$(drbdadm get-gi "$volume") in
UpToDate/*:"$generation"?:"$base"* | Outdated/*:"$generation"?:"$base"* | Consistent/*:"$generation"?:"$base"*) ;;
*) echo "$volume has changed meanwhile; repeat the command"; exit 1 ;;
esac
kib=$(drbdsetup events2 --now --statistics "$res" | sed -n "s/^exists peer-device .* volume:$number .* out-of-sync:\([0-9]*\).*/\1/p")
[ "$kib" != 0 ] || exit 0
dir=$(dirname "$file")
mkdir -p "$dir"
rm -f "$file.new"
[ $(($(stat -f -c '%a * %S' "$dir") / 1024)) -gt $((kib + 65536)) ] || { echo "$dir has no room for $kib KiB; choose another directory with --save"; exit 1; }
drbdadm split-brain --save="$file.new" "$volume" >/dev/null
mv "$file.new" "$file"
sync "$dir"`

// discardScript withdraws the permission if the peer does not connect, so that later changes are not discarded unsaved.
const discardScript = `drbdadm connect --discard-my-data "$res"
for _ in $(seq 120); do
	case $(drbdadm cstate "$volume") in Connected | SyncTarget | PausedSyncT) exit 0 ;; StandAlone) break ;; esac
	sleep 0.5
done
` + disconnect + `
echo "$res does not connect; check the replication link, see journalctl -t drbd, and repeat the command"
exit 1`

// Diverged reports whether both copies have changed since they were last connected.
func (m Mirror) Diverged() bool {
	return len(m) == 2 && !m[0].Connected() && m[0].lineage(m[1]) == diverged
}

// Loss returns whether giving up the copies of a node loses acknowledged writes, and the reason for the worst answer.
func Loss(mirrors []Mirror, node string) (risk arbiter.Risk, why string) {
	risk = arbiter.NoLoss
	for _, m := range mirrors {
		victim, keeper, err := m.Split(node)
		if err != nil || !m.Diverged() {
			continue
		}
		var evidence arbiter.Survivor
		switch {
		case victim.OutOfSync > 0, victim.SplitByRevert, keeper.SplitByRevert:
			evidence.Changes = arbiter.Diverged
		case !victim.primary(): // A Primary can still be written to.
			evidence.Changes = arbiter.Unchanged
		}
		if d := evidence.Decide(); d.Verdict.Exceeds(risk) {
			risk, why = d.Verdict, d.Reason.AboutMirror(node, victim.Name())
		}
	}
	return risk, why
}

// Discard returns the steps that save the changes of a node in dir and then give them up. owners run the group.
func Discard(mirrors []Mirror, node, dir, group string, owners []string) ([]Step, error) {
	var saves, connects []Step
	var resources []string
	for _, m := range mirrors {
		victim, keeper, err := m.Split(node)
		if err != nil {
			return nil, err
		}
		if victim.Connected() {
			continue
		}
		if err := mayDiscard(victim, keeper, group, slices.Contains(owners, node)); err != nil {
			return nil, err
		}
		if m.Diverged() {
			saves = append(saves, save(victim, dir))
		}
		if slices.Contains(resources, victim.Resource) {
			continue
		}
		resources = append(resources, victim.Resource)
		last := Reconnect(victim)
		if slices.ContainsFunc(mirrors, func(o Mirror) bool { return o[0].Resource == victim.Resource && o.Diverged() }) {
			last = victim.step(discardScript, "DISCARD the changes of %s to %s.", node, victim.Resource)
		}
		connects = append(connects, Reconnect(keeper), last)
	}
	return append(saves, connects...), nil
}

func mayDiscard(victim, keeper Copy, group string, runs bool) error {
	switch lineage := victim.lineage(keeper); {
	case !slices.Contains([]string{"UpToDate", "Consistent", "Outdated"}, keeper.State):
		return fmt.Errorf("%v, so %s may have the last good copy and is left alone; see hb status", keeper, victim.Node)
	case !victim.Attached():
		return fmt.Errorf("%v; run drbdadm adjust %s there, or hb disk replace if the disk has failed", victim, victim.Resource)
	case lineage == unrelated:
		return errUnrelated(victim, keeper)
	case lineage == newer:
		return fmt.Errorf("%s has no split brain: only %s has changes, so it has the last good copy and is left alone", victim.Name(), victim.Node)
	case runs:
		return fmt.Errorf("%s runs %s; to discard its changes all the same, first run: hb stop %[2]s", victim.Node, group)
	case victim.MountedOn != "":
		return fmt.Errorf("%s is mounted on %s of %s; unmount it, and repeat the command", victim.Volume.DeviceName(), victim.MountedOn, victim.Node)
	}
	return nil
}

// save leaves out the last digit of each UUID, which changes with the role.
func save(victim Copy, dir string) Step {
	generation := fmt.Sprintf("%015X", victim.UUIDs.Current>>4)
	file := path.Join(dir, fmt.Sprintf("discarded-%s-%d-%s", victim.Resource, victim.Volume.Number, generation))
	variables := fmt.Sprintf("file=%s number=%d generation=%s base=%015X\n", shell.Quote(file), victim.Volume.Number, generation, victim.UUIDs.Bitmap>>4)
	return victim.step(variables+saveScript, "Save the changed blocks of %s on %s to %s.", victim.Name(), victim.Node, file)
}

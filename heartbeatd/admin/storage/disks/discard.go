package disks

import (
	"fmt"
	"path"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
)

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
			last = victim.step(DiscardChanges, "DISCARD the changes of %s to %s.", node, victim.Resource)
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

// Generation returns a UUID without its last digit, which changes with the role.
func Generation(uuid uint64) string { return fmt.Sprintf("%015X", uuid>>4) }

func save(victim Copy, dir string) Step {
	file := path.Join(dir, fmt.Sprintf("discarded-%s-%d-%s", victim.Resource, victim.Volume.Number, Generation(victim.UUIDs.Current)))
	step := victim.step(Save, "Save the changed blocks of %s on %s to %s.", victim.Name(), victim.Node, file)
	step.File = file
	return step
}

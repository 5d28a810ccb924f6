package design

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/storage"
)

// Read is Of for a set of files.
func Read(set files.Set, env files.Env) (Cluster, error) {
	conf, err := set.Config(env)
	if err != nil {
		return Cluster{}, err
	}
	mirrors, err := set.DRBD(env, env.Heartbeat.Hostname)
	if err != nil {
		return Cluster{}, err
	}
	return Of(conf, mirrors, set[DrbddCF]), nil
}

// Follow returns the files of after with the settings that follow from what that cluster has gained or lost.
func Follow(before, after Cluster, next files.Set, env files.Env) (files.Set, Difference, error) {
	before.Present = after.Present
	d := Diff(before, after)
	next, err := Apply(next, env, d.Changes)
	return next, d, err
}

// Apply returns a copy of the files with the changes.
func Apply(set files.Set, env files.Env, changes []Change) (files.Set, error) {
	e, drbddCF := set.Edit(env), storage.DrbddSettings(set[DrbddCF])
	for _, c := range changes {
		switch {
		case c.File == DrbddCF:
			key := strings.Fields(c.Statement(""))
			drbddCF = drbddCF.Without(key...).WithDefault(c.Value, key...)
		case c.File == DRBDConf && c.Value == "":
			e.RemoveOption(c.Mirror, c.Section, c.Name)
		case c.File == DRBDConf:
			e.SetOption(c.Mirror, c.Section, c.Name, c.Value)
		case c.Resource != "" && c.Have != "", c.Name == "drill" && c.Have != "":
			e.Rewrite(c.File, c.replaceStatement)
		case c.Value == "":
			e.Remove(c.File, c.Name)
		case c.Have == "":
			e.Add(c.File, c.Line())
		default:
			e.Set(c.File, c.Line())
		}
	}
	next, err := e.Done()
	if err != nil {
		return nil, err
	}
	if drbddCF != "" {
		next[DrbddCF] = string(drbddCF)
	}
	if slices.ContainsFunc(changes, func(c Change) bool { return c.Name == BootWaits[0] }) {
		for name, text := range next {
			next[name] = bootComments.Replace(text)
		}
	}
	if i := slices.IndexFunc(changes, func(c Change) bool { return c.Key == noQuorumKey }); i >= 0 {
		old, now := waitsForOperator, stopsWithoutVote
		if changes[i].Value == "freeze" {
			old, now = now, old
		}
		next[noQuorumKey.File] = strings.Replace(next[noQuorumKey.File], old, now, 1)
	}
	return next, nil
}

// bootComments corrects a comment of hb init that depends on its value.
var bootComments = strings.NewReplacer(
	"3;                # "+waitsAtBoot, "3;                # "+asksAtBoot,
	"0;                # at boot, heartbeat asks the witness whether this copy is current", "0;                # "+waitsAtBoot,
	"0;                # "+asksAtBoot, "0;                # "+waitsAtBoot)

package run

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/witness"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file gives a witness its keys. Where hb has no login, the operator carries a file there, and hb asks the witness
// until it uses that file.

// carryTime is how long the operator may take.
const carryTime = time.Hour

// WitnessFile returns the file that a witness needs for the nodes' authkeys. A node with 0.6.0 derives no keys, so its
// witness needs authkeys itself. A node that cannot be asked does not count, because a key cannot be taken back.
func (s *Session) WitnessFile(ctx context.Context, authkeys string) (string, error) {
	for _, node := range s.Nodes {
		if s.Unreachable(node) != nil {
			continue
		}
		if software, err := s.software(ctx, node); err != nil {
			return "", err
		} else if software.Program == host.Heartbeatd && !software.AtLeast("0.7.0") {
			return authkeys, nil
		}
	}
	keys, _ := config.ParseAuthkeys(config.AuthkeysName, []byte(authkeys), 0o600)
	if keys == nil {
		return "", errors.New(`authkeys has a mistake; "hb check" names it`)
	}
	return witness.KeyFile(keys), nil
}

// NoteWitnessByHand records whether the operator gives the witness its keys. Later verbs then try no login there.
func (s *Session) NoteWitnessByHand(ctx context.Context, q config.QuorumLines, byHand bool) error {
	if byHand {
		return s.Remember(ctx, WitnessLogin, q.WitnessAddr())
	} else if s.NotedByHand(ctx, q) {
		return s.Remember(ctx, WitnessLogin, nil)
	}
	return nil
}

// NotedByHand reads that record.
func (s *Session) NotedByHand(ctx context.Context, q config.QuorumLines) bool {
	var known string
	_, err := s.Recall(ctx, WitnessLogin, &known)
	return err == nil && known == q.WitnessAddr()
}

// ReachWitnessForKeys is ReachWitness, unless the operator must carry the keys.
func (s *Session) ReachWitnessForKeys(ctx context.Context, q config.QuorumLines) (byHand bool, _ error) {
	if s.NotedByHand(ctx, q) {
		return true, nil
	}
	err := s.ReachWitness(ctx, q.Witness)
	if err != nil && q.Port != config.WitnessPort {
		err = fmt.Errorf("%w\nIf that host allows no login, first run: hb witness %s", err, q.WitnessAddr())
	}
	return false, err
}

// CarryKeys returns when the witness works with the authkeys next, and refuses the keys that only old has. old is empty
// for a witness that has yet to be started.
func (s *Session) CarryKeys(ctx context.Context, conf *config.Config, old, next string) error {
	q, name := conf.Ext.Quorum, conf.HA.Cluster+"."+config.AuthkeysName
	file := "/run/" + name
	waiting, err := s.witnessLacks(ctx, conf, old, next)
	if err == nil && waiting != "" {
		var text string
		if text, err = s.WitnessFile(ctx, next); err != nil {
			return err
		}
		if err := s.Here.WriteForOperator(ctx, file, []byte(text)); err != nil {
			return err
		}
		if old == "" {
			s.Printf("    Copy %s, which has the witness's key, and the program /usr/sbin/heartbeatd from %s into one directory on %s.\n"+
				"    Keep the mode 600, allow UDP port %d, and run in that directory, as any user:\n        ./heartbeatd --witness --dir=. %[4]d", file, s.Local, q.Witness, q.Port)
		} else {
			s.Printf("    Copy %s from %s over %s in the directory of the witness on %s. Keep the mode 600. The witness needs no restart.", file, s.Local, name, q.Witness)
		}
		err = s.Await(ctx, carryTime, func() (string, error) { return s.witnessLacks(ctx, conf, old, next) })
	}
	return errors.Join(err, s.Here.RemoveTree(context.WithoutCancel(ctx), file))
}

// witnessLacks returns "" if the witness needs no new file.
func (s *Session) witnessLacks(ctx context.Context, conf *config.Config, old, next string) (string, error) {
	answers := func(keys *message.Keys) (bool, error) {
		with := *conf
		with.Keys = keys
		return s.Here.WitnessAnswers(ctx, &with)
	}
	before, _ := config.ParseAuthkeys(config.AuthkeysName, []byte(old), 0o600)
	after, _ := config.ParseAuthkeys(config.AuthkeysName, []byte(next), 0o600)
	if works, err := answers(after); err != nil || !works {
		return fmt.Sprintf("the witness %s does not answer with that key yet", conf.Ext.Quorum.WitnessAddr()), err
	}
	if before == nil {
		return "", nil
	}
	for i, number := range slices.Sorted(maps.Keys(before.ByNum)) {
		if slices.Contains(plan.Fingerprints(after), plan.Fingerprints(before)[i]) {
			continue
		}
		if works, err := answers(&message.Keys{Current: number, ByNum: before.ByNum}); err != nil || works {
			return fmt.Sprintf("the witness %s still accepts an old key", conf.Ext.Quorum.WitnessAddr()), err
		}
	}
	return "", nil
}

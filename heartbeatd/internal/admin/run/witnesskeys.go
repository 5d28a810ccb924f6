package run

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/plan"
	"example.org/classicha.git/heartbeatd/message"
)

// This file is for a witness on which hb has no login. The operator carries a file there, and hb asks the witness until
// it uses that file.

// carryTime is how long the operator may take.
const carryTime = time.Hour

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
		if err := s.Here.WriteForOperator(ctx, file, []byte(next)); err != nil {
			return err
		}
		if old == "" {
			s.Printf("    Copy %s, which has the cluster's key, and the program /usr/sbin/heartbeatd from %s into one directory on %s.\n"+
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

package health

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// proofLimit is how long a running group counts as BUSY while it lacks a proof. A probe names its own problem earlier.
const proofLimit = 25 * time.Second

// proofs keeps the verdict from being OK while a running group lacks a proof. If a problem is known, that is the
// better explanation.
func (j *judge) proofs() {
	if slices.ContainsFunc(j.found, func(f finding) bool { return f.Severity != Busy }) {
		return
	}
	inTransition := len(j.found) > 0
	for _, g := range j.v.Groups {
		p, lacks := proof.Lacking(g)
		switch text := "group " + g.Label() + " runs, but " + p.Text; {
		case !lacks, inTransition:
		case p.State != proof.Stale && j.history.age(condition{unproved, g.Key}) <= proofLimit:
			j.add(byCount, proof.KindPending, g.Key, j.v.Node, "the proofs of group "+g.Label()+" are being made")
		case p.Name == proof.Failover && p.State == proof.Failed:
			j.add(byText, proof.KindNoFailover, g.Key, j.v.Node, text)
		default:
			j.add(byText, proof.KindMissing, g.Key, j.v.Node, text)
		}
	}
}

// onlyLacksProof reports whether a problem says no more than that a proof is lacking.
func onlyLacksProof(p cluster.Problem) bool {
	return p.Kind == proof.KindPending || p.Kind == proof.KindMissing || p.Kind == proof.KindNoFailover
}

func lacksProof(g cluster.GroupView) bool {
	_, lacks := proof.Lacking(g)
	return lacks
}

// awaitsProof reports whether the problem of a probe may only have vanished because that probe has not run since.
func awaitsProof(p cluster.Problem, v cluster.View) bool {
	return slices.ContainsFunc(v.Groups, func(g cluster.GroupView) bool {
		return slices.ContainsFunc(g.Proofs, func(made cluster.ProofView) bool {
			concerns := slices.Contains(made.Mounts, p.Subject) ||
				g.Key == p.Subject && (onlyLacksProof(p) || made.Name == proof.Storage && (p.Kind == proof.KindUnmirrored || p.Kind == proof.KindMaybeUnmirrored) ||
					made.Name == proof.Reachable && problem.Of(p.Kind).Is(problem.Unreached))
			return concerns && !proof.Holds(made)
		})
	})
}

package tiebreaker

import (
	"fmt"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/heartbeatd/wire/message"
)

const thirdParty = "the witness"

// Request carries out cluster.AskWitness.
func (t *Tiebreaker) Request(a cluster.AskWitness) {
	if t.witness != nil {
		t.witness.Identify(t.host, a.Standing, a.Lease)
		t.witness.SetStateCounter(a.StateCounter)
		t.Loss.Sent(thirdParty)
		t.witness.AskAs(a.ID, a.Do, a.Word)
	} else if t.bucket != nil {
		t.bucket.Ask(a)
	}
}

// SetKeys takes reloaded authkeys.
func (t *Tiebreaker) SetKeys(keys *message.Keys) {
	t.keys = keys
	if t.witness != nil {
		t.witness.SetKeys(keys)
	} else if t.bucket != nil {
		t.bucket.SetKeys(keys)
	}
}

// CheckName returns a report when the witness's name ceases or begins to resolve.
func (t *Tiebreaker) CheckName() (report cluster.HostTroubles, changed bool) {
	problem, host := "", t.witnessHost
	if t.stopClient != nil {
		problem = resolve.Default.Problem(host)
	}
	switch {
	case problem == "":
	case len(resolve.Default.Known("ip", host)) > 0:
		problem += "; known addresses are used until heartbeat stops"
	default:
		problem += "; no address is known, so it cannot be reached"
	}
	if problem == t.unresolved {
		return report, false
	}
	t.unresolved = problem
	report = cluster.HostTroubles{Source: "witness name"}
	if problem != "" {
		text := fmt.Sprintf("%s cannot resolve the witness %s: %s; repair DNS or use /etc/hosts", t.Conf.HA.Node, host, problem)
		t.Log.Warnf("%s", text)
		report.List = []cluster.Trouble{{Kind: "witness_name_unresolved", Subject: t.settings.Witness, Text: text}}
	}
	return report, true
}

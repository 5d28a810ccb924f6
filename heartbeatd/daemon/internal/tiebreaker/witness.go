package tiebreaker

import (
	"fmt"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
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
	failure, host := "", t.witnessHost
	if t.stopClient != nil {
		failure = resolve.Default.Problem(host)
	}
	switch {
	case failure == "":
	case len(resolve.Default.Known("ip", host)) > 0:
		failure += "; known addresses are used until heartbeat stops"
	default:
		failure += "; no address is known, so it cannot be reached"
	}
	if failure == t.unresolved {
		return report, false
	}
	t.unresolved = failure
	report = cluster.HostTroubles{Source: "witness name"}
	if failure != "" {
		text := fmt.Sprintf("%s cannot resolve the witness %s: %s; repair DNS or use /etc/hosts", t.Conf.HA.Node, host, failure)
		t.Log.Warnf("%s", text)
		report.List = []problem.Trouble{{Kind: "witness_name_unresolved", Subject: t.settings.Witness, Text: text}}
	}
	return report, true
}

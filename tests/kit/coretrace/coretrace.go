// Package coretrace adds the steps of heartbeatd's core to a trace of package tracehash.
package coretrace

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/tests/kit/tracehash"
)

// Add records the actions of one step, unless trace is nil. With each heartbeat, job and log line, it also records what
// the node tells the daemon on request, as a text.
func Add(trace *tracehash.Trace, daemon int, now time.Time, node *cluster.Node, actions []cluster.Action) {
	if trace == nil {
		return
	}
	notable := false
	for _, a := range actions {
		effect, text := splitText(a)
		trace.Add(daemon, now, effect, text)
		switch a.(type) {
		case cluster.Alive, cluster.Run, cluster.Log:
			notable = true
		}
	}
	if notable {
		trace.Add(daemon, now, nil, answers(node))
	}
}

func answers(node *cluster.Node) []any {
	v := node.View()
	node.MarkFenced(&v)
	list := []any{v, node.LastConfirmed(), node.HasQuorum(), node.EditState()}
	for g, group := range v.Groups[:min(len(v.Groups), 4)] {
		list = append(list, node.Serving(g), node.StopCanWait([]int{g}))
		if group.State == model.GroupRunning.String() {
			list = append(list, node.Readiness(&v, g))
		}
	}
	return list
}

// splitText separates the effect of an action from its text for people. Either one can be nil.
func splitText(a cluster.Action) (effect, text any) {
	switch a := a.(type) {
	case cluster.Log:
		return nil, a
	case cluster.Emergency:
		return cluster.Emergency{}, a.Reason
	case cluster.Alert:
		text, a.Reason = a.Reason, ""
		return a, text
	case cluster.ByHandDone:
		text, a.Text = a.Text, ""
		return a, text
	case cluster.MaintainDone:
		if a.Refused != "" {
			text, a.Refused = a.Refused, "refused"
		}
		return a, text
	case cluster.Send:
		return hashedSend{a.Type, frameText(a.Datagram), frameText(a.Line)}, nil
	case cluster.Deliver:
		return hashedDelivery(a), nil
	case cluster.RunRC:
		return hashedScript(a), nil
	}
	return a, nil
}

// These types print the messages in an action as text on one line, and without addresses, so that two lists can be compared.
type (
	hashedSend struct {
		Type           string
		Datagram, Line frameText
	}
	frameText      []byte
	hashedDelivery cluster.Deliver
	hashedScript   cluster.RunRC
)

func (f frameText) String() string      { return fmt.Sprintf("%q", []byte(f)) }
func (a hashedDelivery) String() string { return fmt.Sprintf("%q", a.Msg) }
func (a hashedScript) String() string   { return fmt.Sprintf("%s %q", a.Type, a.Msg) }

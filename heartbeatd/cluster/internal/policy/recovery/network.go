package recovery

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/apiclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/ipfail"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// CarrierTimers moves a group whose monitored virtual IP has lost carrier.
func (rr *Rules) CarrierTimers() {
	g, to, due := rr.carriers.NextFailover()
	if due {
		rr.policy.SwitchOver(g, rr.roster.Nodes[to])
	}
}

// IpfailTimers requests the switchover that ipfail wants, once the policy can perform it.
func (rr *Rules) IpfailTimers() {
	scope, due := rr.ipfail.TakeDue()
	if !due {
		return
	}
	class := model.HoldForeign
	if scope == ipfail.All {
		class = model.HoldAll
	}
	holds, now := rr.policy.CanRelease(class)
	if !holds {
		return
	}
	if !now || rr.awaitsRecall() || rr.carriers.Settling(rr.roster.Other().Index, rr.groups.Running()) {
		rr.ipfail.Postpone()
		return
	}
	rr.out.LogAs(ipfail.Name, "giveup() called (timeout worked)")
	rr.out.Send(apiclient.From(ipfail.Name, message.New("t", "ask_resources", "rsc_hold", class.String(), "src", rr.cfg.Node, "info", "me")))
}

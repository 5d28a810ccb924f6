package config

import (
	"math"
	"time"
)

var timingTable = []Directive{
	{Name: "keepalive", Syntax: "TIME", Default: "1000ms", Doc: "interval between heartbeats", recorded: true,
		set: duration(func(h *HA) *time.Duration { return &h.Keepalive }, time.Millisecond)},
	{Name: "deadtime", Syntax: "TIME", Default: "30000ms", Doc: "time without heartbeats after which a node is declared dead; must be more than twice keepalive", recorded: true,
		set: duration(func(h *HA) *time.Duration { return &h.Deadtime }, 0)},
	{Name: "warntime", Syntax: "TIME", Doc: "time without heartbeats after which a warning is logged; the default is half of deadtime", recorded: true, set: setWarntime},
	{Name: "initdead", Syntax: "TIME", Doc: "how long to wait for the peer at startup; the default depends on deadtime", recorded: true,
		set: duration(func(h *HA) *time.Duration { return &h.Initdead }, 0)},
	{Name: "deadping", Syntax: "TIME", Doc: "deadtime for ping nodes; the default is deadtime", recorded: true,
		set: duration(func(h *HA) *time.Duration { return &h.Deadping }, 0)},
	{Name: "hopfudge", Syntax: "NUMBER", Default: "1", Doc: "added to the number of nodes to get the hop limit of a message", recorded: true,
		set: number(func(h *HA) *int { return &h.HopFudge }, 0, 255, nil)},
	{Name: "max_rexmit_delay", Syntax: "MILLISECONDS", Default: "250", Doc: "maximum delay before the retransmission of a lost message is requested", recorded: true,
		set: setMaxRexmitDelay},
}

func setWarntime(p *haParser, d *Directive, a token) {
	v, ok := parseTime(a.text)
	if !ok || v <= 0 {
		p.badTime(d, a, "Warn time ["+a.text+"] is invalid.")
		return
	}
	p.ha.Warntime = v
}

func setMaxRexmitDelay(p *haParser, d *Directive, a token) {
	var ms int
	number(func(*HA) *int { return &ms }, 1, math.MaxInt32, func(w string) []string {
		return []string{"ERROR: Invalid max_rexmit_delay time(" + w + ")"}
	})(p, d, a)
	if ms > 0 {
		p.ha.MaxRexmitDelay = time.Duration(ms) * time.Millisecond
	}
}

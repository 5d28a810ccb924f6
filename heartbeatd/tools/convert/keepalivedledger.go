package convert

import (
	"cmp"
	"slices"
	"strings"
)

// This file is the ledger of keepalived.conf: the parser marks what it has converted in each block, and the rest is reported.

// use marks the first n words of a line as converted, and returns all its words.
func (b *block) use(n int) []string {
	b.used = max(b.used, n)
	return b.words()
}

// useAll marks a line and everything in its braces as converted or reported.
func (b *block) useAll() {
	b.use(len(b.words()))
	for _, x := range b.below {
		x.useAll()
	}
}

// refuseBlock reports a line and everything in its braces as not converted.
func (m *vrrpMachine) refuseBlock(b *block, what, why string) {
	b.useAll()
	m.leave(b.num, what, why)
}

const runsAsRoot = "the program now runs as root; to keep the user, put /usr/sbin/runuser -u USER -- before it in haext.cf"

// keepalivedConsequences explain what is lost with a keyword that is not converted.
var keepalivedConsequences = map[string]string{
	"user": runsAsRoot, "script_user": runsAsRoot,
	"rise":          "one successful check counts as healthy",
	"delay":         "the check fails as soon as the process is gone; to tolerate a restart, add fall=SECONDS to its monitor line",
	"init_fail":     "the check runs only after the group has started",
	"net_namespace": "heartbeatd uses the network namespace in which it is started",
	"smtp_server":   "mail is sent with the local sendmail", "notification_email_from": "mail is sent with the local sendmail, as root",
	"lvs_sync_daemon": balancing,
}

// leftOverBlocks reports what the parser has not marked.
func (m *vrrpMachine) leftOverBlocks(of string, blocks []*block) {
	for _, b := range blocks {
		words := slices.DeleteFunc(b.words(), func(w string) bool { return w == "" })
		switch {
		case b.used == 0 && len(words) > 0:
			what := plain(words[0])
			if keepalivedConsequences[words[0]] == runsAsRoot && len(words) > 1 {
				what += " " + plain(words[1])
			}
			m.leave(b.num, strings.TrimSpace(of+" "+what), cmp.Or(keepalivedConsequences[words[0]], ignored))
			continue
		case b.used < len(words):
			m.leftOver(b.num, guarded(strings.TrimSpace(of+" "+plain(words[0])), words), words[b.used:])
		}
		m.leftOverBlocks(strings.TrimSpace(of+" "+strings.Join(words[:min(len(words), 2)], " ")), b.below)
	}
}

// globalsWithoutEffect are the beginnings of keywords in global_defs that tune VRRP or the keepalived process.
var globalsWithoutEffect = strings.Fields(`vrrp_version vrrp_min_garp vrrp_garp_ vrrp_gna_ vrrp_mcast_ vrrp_skip_ vrrp_check_ vrrp_priority vrrp_no_swap vrrp_rt_
	vrrp_rlimit vrrp_cpu_ vrrp_netlink_ vrrp_rx_ vrrp_lower_ vrrp_higher_ vrrp_iptables vrrp_ipsets nftables checker_ max_auto_priority min_auto_priority
	dynamic_interfaces process_names vrrp_process_name lvs_id smtp_connect_timeout smtp_helo_name no_email_faults`)

func (m *vrrpMachine) globals(b *block) {
	b.use(1)
	for _, x := range b.below {
		switch w := x.words(); {
		case w[0] == "notification_email":
			x.use(1)
			for _, mail := range x.below {
				m.mails = append(m.mails, Alert{Address: mail.use(1)[0], What: "smtp_alert", At: m.at(mail.num)})
			}
		case w[0] == "enable_script_security":
			m.scriptSecurity = x.num
			x.use(1)
		case w[0] == "vrrp_strict":
			m.strict = Setting{Name: x.use(1)[0], Value: "on", At: m.at(x.num)}
		case w[0] == "router_id":
			m.name = cmp.Or(m.name, x.use(2)[1])
		case w[0] == "smtp_alert" || w[0] == "smtp_alert_vrrp":
			m.mailing = x.use(2)[1] == "" || Setting{Value: w[1]}.On()
		case w[0] == "smtp_server" || w[0] == "notification_email_from":
			m.mailServer = append(m.mailServer, x)
		case w[0] == "script_user" && w[1] == "root",
			slices.ContainsFunc(globalsWithoutEffect, func(prefix string) bool { return strings.HasPrefix(w[0], prefix) }):
			x.useAll()
		}
	}
}

// mailsAlerts reports whether keepalived sends mail on this machine.
func (m *vrrpMachine) mailsAlerts() bool {
	return m.mailing || slices.ContainsFunc(m.instances, func(i *vrrpInstance) bool { return i.mailing })
}

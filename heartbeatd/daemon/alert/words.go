package alert

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/wording"
)

// This file is an alert as a program reads it: in variables of ours, and in those of Pacemaker's agents.

// standardNames are the values of HA_alert_type that differ from those of HA_alert_event.
var standardNames = map[model.AlertEvent]string{
	model.AlertWell: "recovered", model.AlertLinkWell: "link_recovered", model.AlertResetDone: "fence_succeeded", model.AlertResetFailed: "fence_failed",
	model.AlertSplit: "partition_ended", model.AlertDrift: "config_drift", LeftOut: "alerts_dropped",
}

func environ(l config.AlertLine, node string, a told) []string {
	env := []string{
		"HA_alert_event=" + string(a.Event), "HA_alert_node=" + a.Node, "HA_alert_group=" + a.Group, "HA_alert_resource=" + a.Resource,
		"HA_alert_from=" + a.From, "HA_alert_to=" + a.To, "HA_alert_reason=" + a.Reason, "HA_alert_time=" + a.At.Format(time.RFC3339),
		"HA_alert_kind=" + a.Kind, "HA_alert_severity=" + a.Severity, "HA_alert_group_name=" + cmp.Or(a.GroupName, a.Group),
		"HA_alert_type=" + cmp.Or(standardNames[a.Event], string(a.Event)),
		"CRM_alert_version=" + pacemaker, "CRM_alert_node_sequence=" + strconv.Itoa(a.number),
		"CRM_alert_timestamp=" + a.At.Format("15:04:05.000000"), "CRM_alert_timestamp_epoch=" + strconv.FormatInt(a.At.Unix(), 10),
		fmt.Sprintf("CRM_alert_timestamp_usec=%06d", a.At.Nanosecond()/1000),
	}
	recipient := l.Address
	if len(l.Args) > 0 {
		recipient = l.Args[0]
	}
	if recipient != "" {
		env = append(env, "CRM_alert_recipient="+recipient)
	}
	if a.Node != "" {
		node = a.Node
	}
	return append(append(env, "CRM_alert_node="+node), crm(a.Alert)...)
}

// pacemaker is the release that introduced these variables: its agents refuse to work without one.
const pacemaker = "1.1.15"

// crm is what depends on the kind of an alert. What does not belong to it must not be set: the agents have words of their own for that.
func crm(a cluster.Alert) []string {
	set := func(pairs ...string) (env []string) {
		for i := 0; i < len(pairs); i += 2 {
			env = append(env, "CRM_alert_"+pairs[i]+"="+pairs[i+1])
		}
		return env
	}
	operation := func(task, rc, desc string) []string {
		rsc := cmp.Or(a.Resource, a.Group)
		return set("kind", "resource", "rsc", rsc, "task", task, "interval", "0", "target_rc", "0", "rc", rc, "status", "0", "desc", desc)
	}
	attribute := func(name, value string) []string {
		return set("kind", "attribute", "attribute_name", name, "attribute_value", value, "desc", a.Reason)
	}
	if a.Kind != "" {
		return attribute(strings.TrimSuffix(a.Kind+"-"+cmp.Or(a.Resource, a.Group), "-"), a.Severity)
	}
	switch a.Event {
	case model.AlertNodeDead:
		return set("kind", "node", "desc", "lost")
	case model.AlertNodeBack, model.AlertSplit:
		return set("kind", "node", "desc", "member")
	case model.AlertResetDone:
		return set("kind", "fencing", "task", "reboot", "rc", "0", "desc", a.Reason)
	case model.AlertResetFailed:
		return set("kind", "fencing", "task", "reboot", "rc", "1", "desc", a.Reason)
	case model.AlertMoved, model.AlertWell:
		return operation("start", "0", "ok")
	case model.AlertFailed:
		if a.Resource == "" {
			return operation("start", "1", a.Reason)
		}
		return operation("monitor", "1", a.Reason)
	}
	name, value, _ := strings.Cut(string(a.Event), "_") // link_faulty, witness_lost, maintenance_on, drift
	if a.Resource != "" {
		name += "-" + a.Resource
	}
	value = cmp.Or(value, a.Reason)
	return attribute(name, value)
}

// mailText is an alert as a mail.
func mailText(node string, a told) (subject, body string) {
	subject = strings.Join(strings.Fields(fmt.Sprintf("heartbeat on %s: %s", node, a.Reason)), " ")
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n", a.Reason)
	for _, f := range [][2]string{{"time", a.At.Format(time.RFC1123Z)}, {"sent by", node}, {"event", string(a.Event)}, {"node", a.Node},
		{"severity", a.Severity}, {"kind", a.Kind}, {"group", cmp.Or(a.GroupName, a.Group)}, {"resource", a.Resource}, {"from", a.From}, {"to", a.To}} {
		if f[1] != "" {
			fmt.Fprintf(&b, "%-9s %s\n", f[0], f[1])
		}
	}
	if a.Kind != "" {
		fmt.Fprintf(&b, "runbook   %s#%s\n", problem.RunbookFile, problem.Of(a.Kind).Runbook)
	}
	b.WriteString("\nRun \"hb status\" to see the current cluster status.\n")
	return subject, b.String()
}

func mailHeader(address, subject string, at time.Time) string {
	folded := strings.ReplaceAll(mime.QEncoding.Encode("utf-8", subject), "?= =?", "?=\n =?")
	return "To: " + address + "\nSubject: " + folded + "\nDate: " + at.Format(time.RFC1123Z) +
		"\nAuto-Submitted: auto-generated\nMIME-Version: 1.0\nContent-Type: text/plain; charset=UTF-8\n"
}

// letter returns the arguments of the program that sends an alert as a mail, and its input.
func letter(program, address, node string, a told) (args []string, input string) {
	subject, body := mailText(node, a)
	if filepath.Base(program) != "sendmail" {
		return []string{"-s", subject, address}, body
	}
	return []string{"-i", address}, mailHeader(address, subject, a.At) + "\n" + body
}

// smtpLetter adds the headers that sendmail would add. It has no long lines, which a server may refuse.
func smtpLetter(address, node string, a told) string {
	const longestSubject = 500
	subject, body := mailText(node, a)
	var b strings.Builder
	b.WriteString(mailHeader(address, wording.Abridge(subject, longestSubject), a.At))
	fmt.Fprintf(&b, "From: heartbeat <%s>\nMessage-ID: <%s@%s>\nContent-Transfer-Encoding: quoted-printable\n\n", address, rand.Text(), node)
	w := quotedprintable.NewWriter(&b)
	_, _ = w.Write([]byte(body)) // A Builder does not fail.
	_ = w.Close()
	return b.String()
}

package convert

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// This file reports the settings of the model that the files do not express. Each place that holds settings has a table
// of those that are converted or have no effect, and everything else is reported.

var (
	metaKnown = valueTable{
		"target-role": "started stopped master promoted", "resource-stickiness": "", "migration-threshold": "", "failure-timeout": "",
		"is-managed": "", "maintenance": "", "description": "", "multiple-active": "stop_start", "allow-migrate": no, "priority": "0",
		"ordered": yes, "collocated": yes, "critical": yes, "requires": "fencing quorum",
	}
	// cloneMetaKnown is for the two kinds of clone that are converted: a mirror and a ping resource.
	cloneMetaKnown = valueTable{
		"master-max": "", "promoted-max": "", "master-node-max": "1", "promoted-node-max": "1", "clone-max": "", "clone-node-max": "1",
		"notify": "", "promotable": "", "interleave": "", "globally-unique": no, "ordered": "",
	}
	operationKnown = valueTable{"timeout": "", "interval": "", "id": "", "description": "", "record-pending": "", "enabled": yes, "depth": "0", "start-delay": "0 0s"}
	// optionsOfOperation has the further options of each operation.
	optionsOfOperation = map[string]valueTable{
		"monitor": {"role": "master promoted slave unpromoted started", "start-delay": "", "enabled": "", "on-fail": "restart ignore block",
			"ocf_check_level": "", "fall": "", "restarts": ""},
		"start": {"on-fail": "restart"}, "promote": {"on-fail": "restart"}, "stop": {"on-fail": "fence"}, "demote": {},
		"notify": {}, "reload": {}, "reload-agent": {}, "methods": {}, "meta-data": {}, "validate-all": {}, "migrate_to": {}, "migrate_from": {},
	}
	operationDefaultsKnown = valueTable{"timeout": "", "record-pending": ""}
	rolesKnown             = strings.Fields("master promoted slave unpromoted started stopped start stop promote demote")
)

// settingConsequences are by NAME=VALUE or by NAME.
var settingConsequences = map[string]string{
	"on-fail=fence":   "a failure causes a failover, but the node is not fenced",
	"on-fail=standby": "a failure causes a failover, but the node is not put in standby and may run resources again",
	"on-fail=stop":    "a failure causes a failover instead of leaving the resource stopped",
	"on-fail":         "a failed start causes a failover, and a failed stop causes the emergency action of haext.cf, by default a reboot",
	"priority":        "groups have no priorities; they start in the order of haresources",
	"multiple-active": "a group that runs twice is reported as CRITICAL",
	"allow-migrate":   "there is no live migration, so a switchover stops the resource and starts it on the peer",
	"ordered":         "the resources of a group always start one after the other",
	"collocated":      "the resources of a group always run on one node",
	"dampen":          "ipfail reacts after deadping of ha.cf",
	"drbdconf":        "drbddisk always reads /etc/drbd.conf",
}

// timeSettings and scoreSettings must have a value that the writer can read.
var (
	timeSettings  = []string{"timeout", "interval", "start-delay", "failure-timeout"}
	scoreSettings = []string{"resource-stickiness", "migration-threshold"}
)

func (w *writer) audit() {
	w.auditSettings("resource defaults", w.c.Defaults, Place{}, metaKnown)
	w.auditSettings("operation defaults", w.c.Operations, Place{}, operationDefaultsKnown)
	w.auditConflicts("cluster property", w.c.Properties, Place{})
	for _, u := range w.units {
		if u.mirror {
			w.auditSettings(u.what, u.meta, u.at, metaKnown, cloneMetaKnown)
		} else {
			w.auditSettings(u.what, u.meta, u.at, metaKnown)
		}
		for _, r := range u.members {
			w.auditResource(r)
		}
	}
	for _, r := range w.c.Resources {
		if r.Class == "stonith" || slices.Contains(w.pings, r) {
			w.auditResource(r)
		}
	}
	for _, c := range w.c.Clones {
		if slices.Contains(w.pings, w.c.resource(c.Of)) {
			w.auditSettings(c.What, c.Meta, c.At, metaKnown, cloneMetaKnown)
		}
	}
	for _, t := range w.c.Together {
		w.auditRoles(t.What, t.Refs, t.At)
	}
	for _, o := range w.c.Orders {
		w.auditRoles(o.What, slices.Concat(o.Steps...), o.At)
	}
	for _, l := range w.c.Levels {
		for _, id := range l.Devices {
			if w.c.resource(id) == nil {
				w.leave(l.At, "fencing level", "there is no fence device "+plain(id))
			}
		}
	}
}

func (w *writer) auditResource(r *Resource) {
	w.auditSettings(r.What, r.Meta, r.At, metaKnown, cloneMetaKnown)
	if known, limited := parametersKnown(r); limited {
		w.auditSettings(r.What, r.Params, r.At, known)
	} else {
		w.auditConflicts(r.What, r.Params, r.At)
	}
	for _, op := range r.Operations {
		if options, ok := optionsOfOperation[op.Name]; ok {
			w.auditSettings(r.What+" "+op.What, op.Options, op.At, operationKnown, options)
		} else {
			w.leave(op.At, r.What+" op "+plain(op.Name), "heartbeatd never calls this operation")
		}
	}
}

// parametersKnown lists the parameters that are converted. If limited is false, the writer passes on or reports each one.
func parametersKnown(r *Resource) (known valueTable, limited bool) {
	switch {
	case r.isMirror():
		return valueTable{"drbd_resource": "", "drbdconf": "/etc/drbd.conf", "adjust_master_score": "", "ignore_missing_notifications": ""}, true
	case r.isPing():
		return valueTable{"host_list": "", "name": "", "multiplier": ""}, true
	case r.Class == "heartbeat":
		return valueTable{"1": "", "2": "", "3": "", "4": "", "5": ""}, true
	}
	return nil, r.Class != "ocf" && r.Class != "stonith"
}

func (w *writer) auditSettings(of string, settings Settings, at Place, known ...valueTable) {
	w.auditConflicts(of, settings, at)
	for _, s := range settings {
		name := strings.ToLower(s.Name)
		dashed := strings.ReplaceAll(name, "_", "-")
		length, isTime := span(s.Value)
		_, isScore := score(s.Value)
		why := ""
		switch {
		case !slices.ContainsFunc(known, func(t valueTable) bool { return t.has(name, s.Value) || t.has(dashed, s.Value) }):
			why = cmp.Or(settingConsequences[dashed+"="+strings.ToLower(s.Value)], settingConsequences[dashed], ignored)
			if dashed == "on-fail" && !strings.HasSuffix(of, "monitor") {
				why = settingConsequences[dashed]
			}
		case slices.Contains(timeSettings, dashed) && !isTime, slices.Contains(scoreSettings, dashed) && !isScore:
			why = "its value cannot be read, so the default applies"
		case dashed == "failure-timeout" && length > 0 && length < time.Minute:
			why = "failures count for at least one minute; the default of within= in haext.cf applies"
		default:
			continue
		}
		w.leave(placeOf(s, at), of+" "+plain(s.Name), why)
	}
}

// auditConflicts reports a setting that repeats an earlier one with another value.
func (w *writer) auditConflicts(of string, settings Settings, at Place) {
	first := map[string]string{}
	for _, s := range settings {
		if value, seen := first[s.Name]; !seen {
			first[s.Name] = s.Value
		} else if value != s.Value {
			w.leave(placeOf(s, at), of+" "+plain(s.Name), "it is set more than once; check which value the result has")
		}
	}
}

func placeOf(s Setting, otherwise Place) Place {
	if s.At.Line > 0 {
		return s.At
	}
	return otherwise
}

func (w *writer) auditRoles(of string, refs []Ref, at Place) {
	for _, r := range refs {
		if r.Role != "" && !slices.Contains(rolesKnown, strings.ToLower(r.Role)) {
			w.leave(at, of+" "+plain(r.Role), "this is not a role or an action, so the constraint applies without it")
		}
	}
}

// unmanaged reports whether Pacemaker neither starts nor stops a resource. heartbeatd would do both.
func (w *writer) unmanaged(r *Resource, u *unit) bool {
	managed := find("is-managed", r.Meta, u.meta, w.c.Defaults)
	return managed.Name != "" && !managed.On() || find("maintenance", r.Meta, u.meta, w.c.Defaults).On()
}

package convert

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/config"
)

// span reads a time of Pacemaker: 30, 30s, 10min, 500ms, 1h.
func span(s string) (time.Duration, bool) {
	s = strings.ToLower(strings.TrimSpace(s))
	number := strings.TrimRight(s, "abcdefghijklmnopqrstuvwxyz ")
	unit, ok := map[string]time.Duration{"": time.Second, "s": time.Second, "sec": time.Second, "ms": time.Millisecond, "msec": time.Millisecond,
		"us": time.Microsecond, "usec": time.Microsecond, "m": time.Minute, "min": time.Minute, "h": time.Hour, "hr": time.Hour}[strings.TrimSpace(s[len(number):])]
	n, err := strconv.ParseFloat(number, 64)
	if !ok || err != nil || n < 0 || n > 1e9 {
		return 0, false
	}
	return time.Duration(n * float64(unit)), true
}

// manyRestarts is the migration-threshold above which a resource that cannot start stays down for long.
const manyRestarts = 10

// watch writes the lines monitor for the resources of a line of haresources. The first one is the home.
func (w *writer) watch(r *row, resources []*Resource) {
	for n, x := range resources {
		if n == 0 {
			continue
		}
		asked := map[string]*Operation{} // one question of a kind; the one that comes most often
		var order []string
		for i := range x.Operations {
			op := &x.Operations[i]
			every, given := span(op.Options.Get("interval"))
			role := strings.ToLower(op.Options.Get("role"))
			switch {
			case op.Name != "monitor" || given && every == 0 && op.Check.Kind == monitor.Status:
				continue
			case valueTable{"enabled": no}.has("enabled", op.Options.Get("enabled")):
				continue
			case x.isMirror() && (role == "slave" || role == "unpromoted"):
				continue // the other side of a mirror is watched by the mirror itself
			case op.Options.Get("OCF_CHECK_LEVEL") != "" && op.Options.Get("OCF_CHECK_LEVEL") != "0":
				w.leave(op.At, x.What+" "+op.What+" OCF_CHECK_LEVEL", "check levels are not supported, so only the basic check runs; for a deeper one, add a program to the monitor line")
			}
			question := questionOf(*op)
			if first := asked[question]; first != nil {
				if before, _ := span(first.Options.Get("interval")); before <= every {
					continue
				}
			} else {
				order = append(order, question)
			}
			asked[question] = op
		}
		for _, question := range order {
			w.monitor(r, n, x, asked[question], question)
		}
	}
}

// questionOf returns the check of a monitor operation as haext.cf has it.
func questionOf(op Operation) string { return config.CheckText(op.Check) }

// monitor writes one of them. Its resource is named when haresources is complete, by name.
func (w *writer) monitor(r *row, n int, x *Resource, op *Operation, question string) {
	var options, notes []string
	add := func(option, note string) {
		options = append(options, option)
		if note != "" {
			notes = append(notes, note)
		}
	}
	at := func(name string) (time.Duration, bool) { return span(op.Options.Get(name)) }
	said := op.What
	if every, ok := at("interval"); ok {
		add("interval="+config.ShortTime(max(every.Round(time.Second), time.Second)), "")
		if question == "" {
			said += " interval=" + op.Options.Get("interval")
		}
	}
	if limit, ok := at("timeout"); ok && limit > 0 {
		add("timeout="+config.ShortTime(max(limit.Round(time.Second), time.Second)), "")
		if question == "" {
			said += " timeout=" + op.Options.Get("timeout")
		}
	} else if limit, ok := span(w.c.Operations.Get("timeout")); ok && limit >= time.Second && !x.agentTimeouts {
		add("timeout="+config.ShortTime(limit.Round(time.Second)), "")
		said += "; default timeout=" + w.c.Operations.Get("timeout")
	}
	notes = append(notes, said)
	for _, name := range []string{"fall", "restarts"} {
		if v := op.Options.Get(name); v != "" {
			add(name+"="+v, "")
		}
	}
	if delay, ok := at("start-delay"); ok && delay > 0 {
		add("grace="+config.ShortTime(delay.Round(time.Second)), "start-delay="+op.Options.Get("start-delay"))
	}
	meta := func(name string) Setting { return find(name, x.Meta, r.metaOf(x), w.c.Defaults) }
	fail := strings.ToLower(op.Options.Get("on-fail"))
	threshold := meta("migration-threshold")
	limited := threshold.Name != ""
	times, _ := score(threshold.Value)
	switch {
	case fail == "ignore" || fail == "block":
		add("action=alert", "on-fail="+fail)
		limited = false
	case fail == "standby" || fail == "fence" || fail == "stop":
		add("restarts=0", "on-fail="+fail)
	case limited && times > 0 && times < infinity:
		add("restarts="+strconv.Itoa(min(times, 1001)-1), threshold.String())
	case limited:
		add("action=restart", threshold.String())
	}
	if limited && !slices.Contains(options, "restarts=0") && (times <= 0 || times > manyRestarts) {
		w.leave(threshold.At, threshold.String(), "Pacemaker fails over as soon as a restart fails, but heartbeatd keeps trying on the same node; to get a failover, give the monitor lines a small restarts= and no action=restart")
	}
	within := meta("failure-timeout")
	period, given := span(within.Value)
	if given = given && period >= time.Minute && limited; !given {
		period = time.Hour // the default of within=
	}
	if needed := timeOfRestarts(options); needed > period {
		add("within="+config.ShortTime(needed), "within= is long enough for the restarts to be used up")
	} else if given {
		add("within="+config.ShortTime(period.Round(time.Second)), within.String())
	}
	if op.Check.Kind == monitor.Program { // For keepalived, every exit code but 0 is a failure, even that of a Nagios plugin.
		options = append(options, "codes=plain")
	}
	if question != "" {
		options = append(options, question)
	} else if url := x.Params.Get("statusurl"); url != "" && x.Type == "apache" && !strings.ContainsAny(url, " #") && !w.runsAgent(n) {
		options = append(options, url)
	}
	w.monitors = append(w.monitors, watched{r, n, line{text: strings.Join(options, " "), note: strings.Join(notes, "; "), what: x.What + " " + op.What, at: op.At}})
}

// timeOfRestarts estimates how long a resource that keeps failing takes to use up the restarts of a monitor line.
// Pacemaker forgets failures only after a time without any, but within= is a sliding window: if it is shorter than this,
// the group never fails over. It returns 0 if the restarts are not limited, or so many that this is reported.
func timeOfRestarts(options []string) time.Duration {
	value := map[string]string{"restarts": "2", "grace": "1m", "interval": "30s", "timeout": "20s"}
	for _, o := range options {
		name, v, _ := strings.Cut(o, "=")
		value[name] = v
	}
	of := func(name string) time.Duration {
		t, _ := span(value[name])
		return t
	}
	restarts, _ := strconv.Atoi(value["restarts"])
	if value["action"] != "" || restarts >= manyRestarts {
		return 0
	}
	const checks, stopAndStart = 3, time.Minute
	round := of("grace") + of("interval") + checks*of("timeout") + stopAndStart
	return (time.Duration(restarts) * round).Round(time.Minute)
}

// runsAgent reports whether word n of the newest line of haresources is an OCF agent, which has its own check.
func (w *writer) runsAgent(n int) bool {
	return strings.HasPrefix(strings.Fields(w.resources[len(w.resources)-1].text)[n], "OCF::")
}

// separateFailover keeps groups of one preferred node failing over on their own, as they did in the source.
func (w *writer) separateFailover() {
	shares := func(node string) bool {
		return len(slices.DeleteFunc(slices.Clone(w.resources), func(l line) bool { return l.row.home != node })) > 1
	}
	if together := w.groupDependences(); !together && len(w.c.Nodes) == 2 && slices.ContainsFunc(w.c.Nodes, shares) {
		w.ext = append(w.ext, line{text: "failover per-group", note: "each group fails over on its own"})
	}
}

// watched is a line monitor whose resource has no name yet.
type watched struct {
	row   *row
	index int // of the word in its line
	line
}

// name writes the lines monitor: each names its resource as shortly as haresources permits.
func (w *writer) name() {
	h, _ := config.ParseHaresources(config.HaresourcesName, file(config.HaresourcesName, w.resources).Data, w.c.Nodes, config.Env{})
	w.groupNames(h)
	for _, m := range w.monitors {
		g := slices.IndexFunc(w.resources, func(l line) bool { return l.row == m.row })
		if g < 0 || g >= len(h.Groups) || m.index > len(h.Groups[g].Resources) {
			continue // the line was refused
		}
		m.text = strings.TrimSpace("monitor " + h.NameOf(g, m.index-1) + " " + m.text)
		w.ext = append(w.ext, m.line)
	}
}

// keepChecks moves the checks of a VRRP instance from an address that is left out to the first one that is written.
func (w *writer) keepChecks(r *row, written []*Resource) {
	for _, x := range r.members {
		if !x.checksGroup || slices.Contains(written, x) {
			continue
		}
		if len(written) > 0 {
			written[0].Operations, x.Operations = slices.Concat(written[0].Operations, x.Operations), nil
			continue
		}
		for _, op := range x.Operations {
			if questionOf(op) != "" {
				w.leave(op.At, op.What, noAddressToCheck)
			}
		}
	}
}

const noAddressToCheck = "no virtual IP of its instance is converted, so the check is not run"

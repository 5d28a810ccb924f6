package config

import (
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// What other programs call the options of a monitor, in lower case with "-" for "_": people
// bring the words along, and get ours with their value.
var optionOf = map[string]string{
	"failure-timeout": "within", "startlimitintervalsec": "within", "startlimitinterval": "within", "window": "within",
	"start-delay": "grace", "startup-delay": "grace", "warmup": "grace", "start-period": "grace", "initialdelayseconds": "grace",
	"check-interval": "interval", "normal-check-interval": "interval", "delay-loop": "interval", "inter": "interval", "every": "interval", "period": "interval", "periodseconds": "interval",
	"connect-timeout": "timeout", "timeoutsec": "timeout", "timeoutseconds": "timeout",
	"alertafter": "fall", "max-check-attempts": "fall", "retry": "fall", "retries": "fall", "failurethreshold": "fall", "failures": "fall", "attempts": "fall",
	"startlimitburst": "restarts", "max-restarts": "restarts",
}

// actionOf are the values of on-fail and its like.
var actionOf = map[string]string{
	"ignore": "alert", "block": "alert", "none": "alert", "nothing": "alert", "log": "alert", "unmonitor": "alert",
	"restart": "restart", "restart-container": "restart",
	"standby": "failover", "fence": "failover", "stop": "failover", "move": "failover", "migrate": "failover", "relocate": "failover",
}

// otherRemedy is for words that have no counterpart.
var otherRemedy = map[string]string{
	"rise": "remove it: one successful check is enough", "successthreshold": "remove it: one successful check is enough",
	"weight": "remove it: a check passes or fails, and has no weight", "priority": "remove it: haresources names the preferred node",
	"resource-stickiness": "remove it: auto_failback in ha.cf decides whether a group fails back",
	"enabled":             "remove it: a resource without a monitor line is not monitored",
	"script":              "put the absolute path of the program at the end of the line", "program": "put the absolute path of the program at the end of the line",
	"command": "put the absolute path of the program at the end of the line", "exec": "put the absolute path of the program at the end of the line",
	"url": "write the URL alone, as in http://127.0.0.1/", "uri": "write the URL alone, as in http://127.0.0.1/",
	"port": "write tcp:HOST:PORT", "host": "write tcp:HOST:PORT", "pidfile": "write pid:FILE",
	"op": "remove op and the word monitor after it: the options follow the resource", "meta": "remove it: the options follow the resource",
	"if": "express the limits as restarts=2 within=1h, and add a check such as tcp:HOST:PORT", "then": "write action=restart or action=alert, or omit the action",
	"cycles": "write within=TIME", "with": "remove it: the options follow the resource",
}

// otherOption says what to write for an option that another program has; empty if none has.
func otherOption(name, value string) (remedy string) {
	name = strings.ReplaceAll(name, "_", "-")
	ours := optionOf[name]
	switch {
	case name == "migration-threshold":
		n, whole := atoi(value)
		switch {
		case strings.HasPrefix(value, "inf") || whole && n == 0:
			return "write action=restart (the group never fails over)"
		case !whole || n < 0 || n > mostRestarts:
			n = 3
		}
		return fmt.Sprintf("write restarts=%d (the number of restarts before a failover, which is one less than the threshold)", n-1)
	case name == "on-fail" || name == "onfail":
		if action := actionOf[value]; action != "" {
			return "write action=" + action
		}
		return "write action=alert, action=restart or action=failover"
	case ours == "":
		return otherRemedy[name]
	}
	if wrong, _ := monitorSet[ours](&monitor.Rule{}, value); wrong != "" {
		value = find(MonitorOptions, ours).Default
	}
	return fmt.Sprintf("write %s=%s", ours, value)
}

// noCheck says what is wrong with a word that is neither an option nor a check.
func noCheck(word string) (text, remedy string) {
	text = fmt.Sprintf("%q is not a valid check", word)
	bare := strings.Trim(word, wrapping+",")
	low := strings.ToLower(bare)
	scheme, behind, hasScheme := strings.Cut(bare, ":")
	behind = strings.TrimLeft(behind, "/")
	host, rest, hasPath := strings.Cut(bare, "/")
	name, port, hasPort := strings.Cut(host, ":")
	option := find(MonitorOptions, strings.ToLower(scheme))
	switch {
	case bare != word && isCheck(bare):
		return text, fmt.Sprintf("write %s, without the surrounding characters", bare)
	case low == "status":
		return text, "remove it: without a check, the resource script's status operation is used"
	case strings.HasPrefix(word, "(") || strings.HasPrefix(word, "-") || strings.HasPrefix(word, ";"):
		return text, "start a comment with #"
	case hasScheme && option != nil:
		return text, fmt.Sprintf("write %s=%s", option.Name, behind)
	case hasScheme && behind != "" && (strings.EqualFold(scheme, "http") || strings.EqualFold(scheme, "https")):
		return text, fmt.Sprintf("write %s://%s", strings.ToLower(scheme), behind)
	case strings.Contains(bare, "://") && behind != "" && Nearest(scheme, []string{"http"}) != "":
		return text, "write http://" + behind
	case strings.Contains(bare, "://"):
		host, _, _ = strings.Cut(behind, "/")
		if _, port, ok := cutPort(host); !ok || port == "" {
			host += ":PORT"
		}
		return text, "write tcp:" + host
	case strings.HasPrefix(low, "check_") || strings.HasSuffix(low, ".monitor") || host == "." || host == ".." || host == "~" || hasPath && !strings.ContainsAny(host, ".:"):
		return text, "write the absolute path of the program"
	case portNumber(bare):
		return text, "write tcp:127.0.0.1:" + bare
	case hasPort && isHost(name) && portNumber(port) && !hasPath:
		return text, "write tcp:" + bare
	case !hasPort && isHost(host) && (strings.Contains(host, ".") || low == "localhost"):
		return text, fmt.Sprintf("write http://%s/%s or tcp:%s:80", host, rest, host)
	}
	return text, "write http://HOST/PATH, tcp:HOST:PORT, pid:FILE or /PROGRAM; each resource needs its own monitor line"
}

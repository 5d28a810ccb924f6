package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// QuorumLines are the lines no_quorum and witness of haext.cf.
type QuorumLines struct {
	Policy     quorum.Policy
	Time       time.Duration // for stop
	Pos        Pos           // of the policy; zero: no line
	Witness    string        // its host; "": none
	Port       int
	WitnessPos Pos
	Bucket     Bucket // If it is set, Witness is its name, s3://BUCKET/PREFIX.
}

const quorumTime = 20 * time.Second

// WitnessPort is that of a witness, if haext.cf names no other.
const WitnessPort = 694

// WitnessAddr is HOST:PORT, or the URL of a bucket's prefix.
func (q *QuorumLines) WitnessAddr() string {
	if q.HasBucket() {
		return q.Bucket.Endpoint + "/" + q.Bucket.Path
	}
	if strings.Contains(q.Witness, ":") {
		return fmt.Sprintf("[%s]:%d", q.Witness, q.Port)
	}
	return fmt.Sprintf("%s:%d", q.Witness, q.Port)
}

// String is the lines as haext.cf has them.
func (q *QuorumLines) String() string {
	s := "no_quorum " + q.Policy.String()
	if q.Policy == quorum.Stop {
		s += fmt.Sprintf(" %dms", q.Time.Milliseconds())
	}
	if q.HasBucket() {
		s += "\nwitness " + strings.Join(q.Bucket.words(), " ")
	} else if q.Witness != "" {
		s += "\nwitness " + q.WitnessAddr()
	}
	return s + "\n"
}

func extFail(pos Pos, text, remedy string) Findings {
	return Findings{{Level: Fail, Refuse: true, Stage: StageExt, Pos: pos, Text: text, Remedy: remedy}}
}

func parseNoQuorum(e *Ext, _, rest token, at func(token) Pos) ([]string, Findings) {
	w := words(rest.text, " \t", rest.col)
	const write = "write no_quorum stop 20s, no_quorum freeze or no_quorum ignore"
	if len(w) == 0 {
		return nil, extFail(at(rest), "no_quorum: the policy is missing", write)
	}
	q := QuorumLines{Time: quorumTime, Pos: at(w[0]), Witness: e.Quorum.Witness, Port: e.Quorum.Port, WitnessPos: e.Quorum.WitnessPos, Bucket: e.Quorum.Bucket}
	word := strings.ToLower(w[0].text)
	for q.Policy = quorum.Ignore; q.Policy.String() != word; q.Policy++ {
		if q.Policy == quorum.Stop {
			remedy := write
			if word == "suicide" || word == "demote" {
				remedy = "write no_quorum stop, which reboots the node if its resources do not stop in time"
			}
			return nil, extFail(q.Pos, fmt.Sprintf("no_quorum: %q is not one of ignore, freeze, stop", w[0].text), remedy)
		}
	}
	args := []string{word}
	if len(w) > 1 {
		d, ok := parseExtTime(strings.ToLower(w[1].text))
		switch {
		case q.Policy != quorum.Stop:
			return nil, extFail(at(w[1]), fmt.Sprintf("no_quorum: the policy %s does not take a time; only stop does", word), "remove "+w[1].text)
		case !ok:
			return nil, extFail(at(w[1]), fmt.Sprintf("no_quorum: %q is not a valid time", w[1].text), "write no_quorum stop 20s")
		case d < 5*time.Second || d > time.Hour:
			return nil, extFail(at(w[1]), fmt.Sprintf("no_quorum: %s is out of range for the time that the services get to stop", w[1].text), "use a time from 5s to 1h, as in no_quorum stop 20s")
		case len(w) > 2:
			return nil, extFail(at(w[2]), "no_quorum: there is unexpected text after the time", "start a comment with #")
		}
		q.Time = d
		args = append(args, strings.ToLower(w[1].text))
	}
	e.Quorum = q
	return args, nil
}

func parseWitness(e *Ext, _, rest token, at func(token) Pos) ([]string, Findings) {
	w := words(rest.text, " \t", rest.col)
	if len(w) > 0 && IsBucket(w[0].text) {
		return parseBucket(e, w, at)
	}
	if len(w) != 1 {
		return nil, extFail(at(rest), "witness: exactly one host is required", "write witness HOST, or witness HOST:PORT")
	}
	if strings.Contains(w[0].text, "://") {
		return nil, extFail(at(w[0]), "witness: a URL is neither a host nor a bucket", bucketSyntax)
	}
	host, port := w[0].text, WitnessPort
	if i := strings.LastIndexByte(host, ':'); i >= 0 && (strings.Count(host, ":") == 1 || host[i-1] == ']') { // else it is IPv6
		h, p := host[:i], host[i+1:]
		n, err := strconv.ParseUint(p, 10, 16)
		if err != nil || n == 0 {
			return nil, extFail(at(w[0]), fmt.Sprintf("witness: %q is not a valid port", p), "use a port from 1 to 65535, or omit it to use 694")
		}
		host, port = h, int(n)
	}
	host = strings.Trim(host, "[]")
	if host == "" || strings.ContainsAny(host, "/@,;") || strings.HasPrefix(host, "-") {
		return nil, extFail(at(w[0]), fmt.Sprintf("witness: %q is not a valid host", w[0].text), "write a host name or IP address, as in witness gw.example.org, or s3://BUCKET/PREFIX")
	}
	e.Quorum.Witness, e.Quorum.Port, e.Quorum.WitnessPos, e.Quorum.Bucket = host, port, at(w[0]), Bucket{}
	return []string{w[0].text}, nil
}

// checkQuorum compares the lines with the nodes of ha.cf.
func checkQuorum(e *Ext, ha *HA) (fs Findings) {
	q, line := &e.Quorum, func(p Pos) Pos { return Pos{File: p.File, Line: p.Line, Col: 1} }
	has := q.Witness != ""
	switch {
	case len(ha.Nodes) == 0:
	case has && slices.ContainsFunc(ha.Nodes, func(n string) bool { return strings.EqualFold(n, q.WitnessHost()) }):
		return extFail(q.WitnessPos, fmt.Sprintf("witness: %s is a node of the cluster, so its vote would be lost when that node fails", q.WitnessHost()), "use a third host")
	case has && len(ha.Nodes) > 2:
		return extFail(line(q.WitnessPos), fmt.Sprintf("witness: %s nodes decide by majority and do not use a witness", inWords(len(ha.Nodes))), "remove the line")
	case q.Policy == quorum.Ignore && has:
		return Findings{{Level: Warn, Stage: StageExt, Pos: line(q.WitnessPos), Text: "witness: the witness is not used while no_quorum is ignore", Remedy: "write no_quorum stop, or remove the line"}}
	case q.Policy == quorum.Ignore:
	case len(ha.Nodes) == 1:
		return extFail(q.Pos, "no_quorum: the cluster has only one node", "remove the line")
	case len(ha.Nodes) == 2 && !has && q.Policy == quorum.Stop:
		return extFail(q.Pos, "no_quorum: two nodes need a witness; without one, the surviving node would lose quorum when its peer fails", `add "witness HOST", or write no_quorum freeze`)
	case ha.AutoFailback == FailbackLegacy:
		return extFail(q.Pos, "no_quorum: quorum is not supported with auto_failback legacy", "write auto_failback on or auto_failback off in ha.cf")
	}
	return nil
}

// resolveQuorum applies what depends on the number of nodes. Three or more use their majority without being told, if a
// watchdog can enforce that.
func resolveQuorum(e *Ext, ha *HA, env Env) {
	switch q := &e.Quorum; {
	case ha.AutoFailback == FailbackLegacy:
	case len(ha.Nodes) == 2 && q.Policy == quorum.Freeze && q.Witness == "":
		q.Policy, e.ManualFailover = quorum.Ignore, true
	case len(ha.Nodes) == 2 && !e.Has("no_quorum") && e.TrackCopies && !ha.FencingConfigured():
		e.ManualFailover = true // The last fence device or witness has been removed by hand.
	case len(ha.Nodes) > 2 && !e.Has("no_quorum") && e.Emergency == "reboot" && ha.Watchdog != "" && env.FileAt(ha.Watchdog, CharDevice).Kind == CharDevice:
		q.Policy, q.Time = quorum.Stop, quorumTime
	}
}

// Has reports whether haext.cf has a line with this directive.
func (e *Ext) Has(name string) bool {
	return slices.ContainsFunc(e.Statements, func(s Statement) bool { return s.Name == name })
}

func inWords(n int) string {
	if names := []string{3: "three", 4: "four", 5: "five"}; n < len(names) && names[n] != "" {
		return names[n]
	}
	return strconv.Itoa(n)
}

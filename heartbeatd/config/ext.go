package config

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/wire/seal"
	"example.org/classicha.git/internal/filetext"
	"example.org/classicha.git/internal/filetext/typed"
)

// Ext is haext.cf: what this program does beyond the original. The classic
// files stay readable for a real peer. The zero times are never left after
// ParseExt.
type Ext struct {
	File         string
	LogJSON      bool          // logformat json
	StartTimeout time.Duration // limit for one start of a resource
	StopTimeout  time.Duration // limit for one stop of a resource
	GroupsAtOnce int           // so many groups are started or stopped side by side
	StonithTime  time.Duration // limit for one run of a STONITH device
	StonithDelay time.Duration // how long the standby waits before fencing, so that the active node wins a fencing race
	StonithCheck time.Duration // the devices are asked for their status this often; 0 never
	StonithAll   bool          // stonith_need all: a node is off when all its devices have said so
	ARPRepeat    time.Duration // announce our addresses again this often; 0 never
	// Emergency is what happens where the original reboots the machine:
	// reboot, exit or log. The environment variable HA_EMERGENCY wins over it.
	Emergency string
	// Monitors are the lines that say how resources are asked for their state.
	Monitors []MonitorLine
	Metrics  string // address of the page for Prometheus; empty: none
	// Alerts are the lines that say who is told of changes.
	Alerts []AlertLine
	// Drills are the lines with the settings of hb_drill --standby.
	Drills []DrillLine
	// Backups are the lines that schedule a backup program.
	Backups []BackupLine

	FailbackDelay time.Duration // a home that is back gets its groups after so long
	WaitForPeer   time.Duration // nothing is taken over from a node that was never heard, for so long after a start
	Prefer        []PreferLine
	PerGroup      bool // failover per-group: two nodes place each group on its own

	RunsEverywhere []Word // resources that are not reported when they run on a node that does not own them

	Proofs        bool     // proofs yes
	ProofsExclude []string // These are the words of proofs_exclude, in their canonical spelling.

	SyncWrites []SyncDir

	AtNode []Word // The clients reach the groups of these resources at the active node's own address.

	Quorum QuorumLines

	FenceInSteps       bool          // stonith_sequence status-off-on
	FenceByReboot      bool          // stonith_sequence reboot
	PauseWithoutQuorum bool          // no_quorum_pause
	ResetClients       string        // never, planned or always
	HoldClients        bool          // hold_clients
	TrackCopies        bool          // track_copies yes
	ManualFailover     bool          // no_quorum freeze with two nodes and no witness; Load then sets the policy in Quorum to ignore
	FailoverLease      time.Duration // failover_lease; 0: the standby's right to take over never expires

	Same    []Word    // files and directories that must be equal on all nodes; they may contain wildcards
	FilesOf []FilesOf // These are the lines of same that name a resource.
	PerNode []Word    // files and directories that are never compared or copied
	Groups  []GroupLine
	Stopped []Word // These groups must not run.

	Announces []AnnounceLine

	Encrypt seal.Mode

	Statements []Statement
}

// ExtDirectives are those of haext.cf. Their setters get the parser of the
// file through extSet; the fields of Directive are shared with ha.cf.
var ExtDirectives = []Directive{
	{Name: "logformat", Once: true, Own: true, Syntax: "classic|json", Default: "classic", Doc: "format of the lines in logfile and debugfile"},
	{Name: "start_timeout", Once: true, Syntax: "TIME", Default: "900", Doc: "time limit for starting one resource; a start that exceeds it is killed and counts as failed"},
	{Name: "stop_timeout", Once: true, Syntax: "TIME", Default: "900", Doc: "time limit for stopping one resource; a stop that exceeds it is killed and counts as failed"},
	{Name: "groups_at_once", Once: true, Syntax: "NUMBER", Default: "1", Doc: "number of groups that are started or stopped in parallel; the groups must not depend on each other"},
	{Name: "stonith_timeout", Once: true, Syntax: "TIME", Default: "60", Doc: "time limit for one call of a fence device; a call that exceeds it is killed and counts as failed"},
	{Name: "stonith_delay", Once: true, Syntax: "TIME", Default: "0", Doc: "how long the standby waits before fencing, so that the active node wins a fencing race"},
	{Name: "stonith_check", Once: true, Syntax: "TIME", Default: "1h", Doc: "interval between status checks of the fence devices; 0 disables them"},
	{Name: "stonith_need", Once: true, Syntax: "one|all", Default: "one", Doc: "whether one or all fence devices of a node must succeed; use all for redundant power supplies"},
	{Name: "stonith_sequence", Once: true, Syntax: "auto|reboot|status-off-on", Default: "auto", Doc: "whether a fence agent is called once, or first for its status and then to power the node off and on"},
	{Name: "track_copies", Once: true, Syntax: "no|yes", Doc: "yes: prove which node has a current copy of each mirror, so that the active node can continue without the standby's DRBD; no: do not even record a stale copy"},
	{Name: "failover_lease", Once: true, Syntax: "TIME", Default: "0", Doc: "without a witness: the standby must fence within this time, and afterwards the active node continues alone; 0 disables that"},
	{Name: "no_quorum_pause", Once: true, Syntax: "no|yes", Default: "no", Doc: "a node that has lost its peer and the witness pauses its groups, if a suspended mirror keeps it from stopping them"},
	{Name: "arp_repeat", Once: true, Syntax: "TIME", Default: "60", Doc: "interval at which the virtual IPs are announced again; 0 disables that"},
	{Name: "reset_clients", Once: true, Syntax: "never|planned|always", Default: "planned", Doc: "when the TCP clients of a virtual IP get a reset: at a planned stop, or also after a failover"},
	{Name: "hold_clients", Once: true, Syntax: "no|yes", Default: "no", Doc: "in a switchover, new TCP connections to a virtual IP wait until the service is ready"},
	{Name: "emergency", Once: true, Syntax: "reboot|exit|log", Default: "reboot", Doc: "what to do when a resource cannot be stopped, or a failfast program ends"},
	{Name: "metrics", Once: true, Own: true, Whole: true, Syntax: "[ADDRESS:]PORT", Doc: "port for Prometheus metrics and the status page, by default on the cluster address"},
	{Name: "drill", Whole: true, Own: true, Syntax: "GROUP|all OPTION=VALUE...", Doc: "test after changes or on a schedule that the standby can start a group, as hb drill --standby does"},
	{Name: "backup", Whole: true, Syntax: "GROUP every=TIME [timeout=TIME] /PROGRAM [ARGUMENT...]", Doc: "run a backup program on a snapshot of the group's mirror, on one node"},
	{Name: "failover", Once: true, Own: true, Syntax: "per-node|per-group", Default: "per-node", Doc: "with two nodes: whether all groups of a preferred node move together, or each group on its own"},
	{Name: "failback_delay", Once: true, Syntax: "TIME", Default: "0", Doc: "with auto_failback on: how long a node must be active before its groups fail back; their DRBD disks must also be UpToDate"},
	{Name: "wait_for_peer", Once: true, Syntax: "TIME|forever", Default: "0", Doc: "how long to wait after startup for a peer that has not been seen, before taking over its groups"},
	{Name: "prefer", Whole: true, Syntax: "GROUP NODE... [only]", Doc: "with three or more nodes: the order of failover targets after the group's preferred node"},
	{Name: "stopped", Whole: true, Syntax: "GROUP", Doc: "stop a group, and keep it stopped on all nodes"},
	{Name: "no_quorum", Once: true, Whole: true, Syntax: "ignore|freeze|stop [TIME]", Default: "ignore", Doc: "what a node does when it has lost quorum"},
	{Name: "witness", Once: true, Whole: true, Syntax: "HOST[:PORT]|BUCKET...", Doc: "the tie-breaker between two nodes: a third host that runs heartbeatd --witness, or a bucket of an object store"},
	{Name: "monitor", Whole: true, Syntax: "RESOURCE|all [OPTION=VALUE...] [CHECK]", Doc: "check a resource regularly, restart it when it fails, and fail its group over if that does not help"},
	{Name: "proofs", Once: true, Syntax: "no|yes", Default: "no", Doc: "OK needs recent proof that clients reach each group, that it can store data, and that a failover would work"},
	{Name: "proofs_exclude", Whole: true, Syntax: "PORT|ADDRESS[:PORT]|PATH|WORD...", Doc: "leave these out of the proofs"},
	{Name: SyncWrites, Whole: true, Syntax: "yes|no DIRECTORY", Doc: "make the writes in a directory on a mirror synchronous, for a service that answers before it syncs"},
	{Name: AtNode, Whole: true, Syntax: "RESOURCE...", Doc: "the groups of these resources have no virtual IP, so the proofs use the active node's own address"},
	{Name: "runs_everywhere", Whole: true, Syntax: "RESOURCE...", Doc: "these resources may also run on a node that does not own their group"},
	{Name: "alert", Whole: true, Syntax: "ADDRESS [smtp=HOST[:PORT]] | /PROGRAM [ARGUMENT...]", Doc: "notify operators of changes in the cluster, by mail or through a program"},
	// The nodes announce this setting in a field of its own.
	{Name: "encrypt", Once: true, Own: true, Syntax: "no|yes|require", Default: "no", Doc: "encrypt the heartbeats and the requests to the witness"},
	// Shared compares only a part of these lines.
	{Name: "announce", Whole: true, Own: true, Syntax: "ADDRESS route|dns|/PROGRAM ...", Doc: "make the traffic for an address follow its group through a route, a DNS record or a program"},
	// Older releases refuse the next three, so they are not part of Shared: a rolling upgrade would show a difference.
	{Name: "same", Whole: true, Own: true, Syntax: "[for=RESOURCE] PATH...", Doc: "warn when these files or directories differ between the nodes, and copy them with hb apply"},
	{Name: "per_node", Whole: true, Own: true, Syntax: "PATH...", Doc: "never compare or copy these files or directories"},
	{Name: "group", Whole: true, Own: true, Syntax: "NAME KEY", Doc: "give a name to the group whose first resource is KEY"},
}

// extSynonyms are other names of directives. A statement has the name of the table, so the spelling is no difference between nodes.
var extSynonyms = map[string]string{
	"parallel_groups": "groups_at_once", "no_quorum_policy": "no_quorum",
	"fence_timeout": "stonith_timeout", "fence_delay": "stonith_delay", "fence_check_interval": "stonith_check", "fence_devices_required": "stonith_need",
}

// extSet applies one directive of a single value; it returns what is wrong with it, empty if nothing.
var extSet = map[string]func(e *Ext, v string) string{
	"logformat":        extWord(func(e *Ext, v string) { e.LogJSON = v == "json" }, "classic", "json"),
	"start_timeout":    extTime(func(e *Ext) *time.Duration { return &e.StartTimeout }, time.Second),
	"stop_timeout":     extTime(func(e *Ext) *time.Duration { return &e.StopTimeout }, time.Second),
	"groups_at_once":   groupsAtOnce,
	"stonith_timeout":  extTime(func(e *Ext) *time.Duration { return &e.StonithTime }, time.Second),
	"stonith_delay":    extTime(func(e *Ext) *time.Duration { return &e.StonithDelay }, 0),
	"stonith_check":    extCheck,
	"stonith_need":     extWord(func(e *Ext, v string) { e.StonithAll = v == "all" }, "one", "all"),
	"stonith_sequence": extWord(func(e *Ext, v string) { e.FenceInSteps, e.FenceByReboot = v == "status-off-on", v == "reboot" }, "auto", "reboot", "status-off-on"),
	"track_copies":     extWord(func(e *Ext, v string) { e.TrackCopies = v == "yes" }, "no", "yes"),
	"proofs":           extWord(func(e *Ext, v string) { e.Proofs = v == "yes" }, "no", "yes"),
	"failover_lease":   extTime(func(e *Ext) *time.Duration { return &e.FailoverLease }, 0),
	"no_quorum_pause":  extWord(func(e *Ext, v string) { e.PauseWithoutQuorum = v == "yes" }, "no", "yes"),
	"reset_clients":    extWord(func(e *Ext, v string) { e.ResetClients = v }, "never", "planned", "always"),
	"hold_clients":     extWord(func(e *Ext, v string) { e.HoldClients = v == "yes" }, "no", "yes"),
	"arp_repeat":       extTime(func(e *Ext) *time.Duration { return &e.ARPRepeat }, 0),
	"failback_delay":   extTime(func(e *Ext) *time.Duration { return &e.FailbackDelay }, 0),
	"wait_for_peer":    waitForPeer,
	"failover":         extWord(func(e *Ext, v string) { e.PerGroup = v == "per-group" }, "per-node", "per-group"),
	"encrypt":          extWord(func(e *Ext, v string) { e.Encrypt = seal.Mode(v) }, "no", "yes", "require"),
	"emergency":        extWord(func(e *Ext, v string) { e.Emergency = v }, "reboot", "exit", "log"),
}

// extLines reads the directives that take more than one value: each says what it read, as Statement has it, or nothing,
// and what is wrong with it. at tells the place of a token in the file.
var extLines = map[string]func(e *Ext, word, rest token, at func(token) Pos) (args []string, fs Findings){
	"announce":  parseAnnounce,
	"prefer":    parsePrefer,
	"stopped":   parseStopped,
	"drill":     parseDrill,
	"backup":    parseBackup,
	"same":      parseSame,
	"per_node":  parsePerNode,
	"group":     parseGroup,
	"no_quorum": parseNoQuorum,
	"witness":   parseWitness,
	"monitor": func(e *Ext, word, rest token, at func(token) Pos) ([]string, Findings) {
		m, fs := parseMonitor(word, rest, at)
		if m == nil {
			return nil, fs
		}
		e.Monitors = append(e.Monitors, *m)
		return m.words(), fs
	},
	SyncWrites:        parseSyncWrites,
	"metrics":         parseMetrics,
	"proofs_exclude":  parseProofsExclude,
	"runs_everywhere": resourceList("runs_everywhere", func(e *Ext) *[]Word { return &e.RunsEverywhere }),
	AtNode:            resourceList(AtNode, func(e *Ext) *[]Word { return &e.AtNode }),
	"alert": func(e *Ext, word, rest token, at func(token) Pos) ([]string, Findings) {
		l, fs := parseAlert(word, rest, at)
		if l == nil {
			return nil, fs
		}
		e.Alerts = append(e.Alerts, *l)
		return l.words(), fs
	},
}

// extWord takes a word out of a few.
func extWord(set func(e *Ext, v string), allowed ...string) func(*Ext, string) string {
	return func(e *Ext, v string) string {
		if !slices.Contains(allowed, v) {
			return fmt.Sprintf("%q is not one of %s", v, strings.Join(allowed, ", "))
		}
		set(e, v)
		return ""
	}
}

// mostGroupsAtOnce bounds the scripts that run at a time.
const mostGroupsAtOnce = 64

func groupsAtOnce(e *Ext, v string) string {
	n, err := strconv.ParseUint(v, 10, 16)
	if err != nil || n < 1 || n > mostGroupsAtOnce {
		return fmt.Sprintf("%q is not a number from 1 to %d", v, mostGroupsAtOnce)
	}
	e.GroupsAtOnce = int(n)
	return ""
}

// extTime reads a time.
func extTime(field func(*Ext) *time.Duration, least time.Duration) func(*Ext, string) string {
	return func(e *Ext, v string) string {
		d, ok := parseExtTime(v)
		switch {
		case !ok:
			return fmt.Sprintf("%q is not a valid time (examples: 30, 30s, 500ms, 15m)", v)
		case d < least:
			return fmt.Sprintf("%q is too short; the minimum is %s", v, least)
		}
		*field(e) = d
		return ""
	}
}

// parseExtTime reads a time as ha.cf has it, or one with a unit.
func parseExtTime(v string) (time.Duration, bool) {
	if d, ok := parseTime(v); ok {
		return d, true
	}
	d, ok := typed.Time(v)
	return d.Round(time.Millisecond), ok
}

// Time returns what ha.cf or haext.cf makes of a word that stands for a time.
func Time(word string) (time.Duration, bool) {
	if whole, part, ok := decimalComma(word); ok {
		word = whole + "." + part
	}
	return parseExtTime(word)
}

// DefaultExt is the meaning of an absent haext.cf.
func DefaultExt() *Ext {
	e := &Ext{}
	for _, d := range ExtDirectives {
		if set := extSet[d.Name]; set != nil {
			set(e, d.Default)
		}
	}
	return e
}

// ParseExt reads haext.cf: one directive and its value on a line, # begins a
// comment. Mistakes refuse the start.
func ParseExt(name string, data []byte) (*Ext, Findings) {
	e := DefaultExt()
	e.File = plainName(name)
	first := map[string]Pos{}
	lines, fs := readLines(e.File, data, filetext.Words, StageExt, 0)
	for _, l := range lines {
		word, rest, ok := directiveLine(l.text)
		if !ok {
			continue
		}
		at := func(t token) Pos { return Pos{File: e.File, Line: l.Num, Col: l.column(t.col)} }
		fail := func(t token, text, remedy string) {
			fs = append(fs, Finding{Level: Fail, Refuse: true, Stage: StageExt, Pos: at(t), Text: text, Remedy: remedy})
		}
		d := find(ExtDirectives, cmp.Or(extSynonyms[strings.ToLower(word.text)], strings.ToLower(word.text)))
		prev, again := Pos{}, false
		if d != nil && d.Once {
			prev, again = first[d.Name]
		}
		switch {
		case d == nil && find(Directives, strings.ToLower(word.text)) != nil:
			fail(word, fmt.Sprintf("%q is a directive of ha.cf", word.text), "move the line to ha.cf")
		case d == nil:
			remedy := "the directives are " + strings.Join(tableNames(ExtDirectives), ", ")
			if near := Nearest(word.text, tableNames(ExtDirectives)); near != "" {
				remedy = fmt.Sprintf("did you mean %q?", near)
			}
			if strange := strangeName(ExtDirectives, word.text, rest.text); strange != "" {
				remedy = strange
			}
			fail(word, fmt.Sprintf("unknown directive %q", word.text), remedy)
		case again:
			fail(word, fmt.Sprintf("%s is already set in line %d", d.Name, prev.Line), "remove one of them")
		case extLines[d.Name] != nil:
			first[d.Name] = at(word)
			fs = append(fs, cutCommand(d.Name, l.text, at)...)
			args, found := extLines[d.Name](e, word, rest, at)
			if fs = append(fs, found...); args != nil {
				e.Statements = append(e.Statements, Statement{Name: d.Name, Args: args, Pos: at(word)})
			}
		default:
			first[d.Name] = at(word)
			v := strings.ToLower(rest.text)
			if wrong := extSet[d.Name](e, v); wrong != "" {
				remedy := valueRemedy(d, v)
				if words := strings.Fields(rest.text); len(words) > 0 && unwrap(d, words[0], true) != "" {
					remedy = unwrap(d, words[0], true)
				} else if len(words) > 1 {
					remedy = "write only one value, and start a comment with #"
				}
				fail(rest, d.Name+": "+wrong, remedy)
				continue
			}
			e.Statements = append(e.Statements, Statement{Name: d.Name, Args: []string{v}, Pos: at(word), Value: at(rest)})
		}
	}
	return e, fs
}

package hbservice

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/service/audit"
)

// A title is "postgres: ", perhaps the cluster_name and a colon, and then the kind of process or "USER DATABASE HOST".
var (
	clientTitle = regexp.MustCompile(` (\[local\]|\S+\(\d+\))( |$)`)
	syncTitle   = regexp.MustCompile(` waiting for [0-9A-F]+/[0-9A-F]+`) // A commit waits for a replica to confirm this position.
	workerTitle = regexp.MustCompile(`^postgres: (?:.*?: )??(startup|checkpointer|walwriter|background writer|archiver|logger)\b`)
)

// postmaster is a running instance of PostgreSQL.
type postmaster struct {
	process
	unit        string // It is empty without systemd.
	endpoints   []sockets.Endpoint
	family      []process          // These are the postmaster and its children.
	workers     map[string]process // The keys are those of workerTitle.
	clients     int
	unconfirmed []string // These are the matches of syncTitle.

	code int
	text string
}

// checkPostgres checks each running instance of a resource. A restart hits all of them, so the failure of a further
// instance is only a warning.
func checkPostgres(ctx context.Context, host *audit.Host, in audit.Instance, all []process, memoFile string, busyAfter time.Duration) (int, string) {
	list, err := postmasters(host, in, all)
	switch {
	case err != nil:
		return unknown, "cannot be checked: " + err.Error()
	case len(list) == 0:
		return failed, "is not running"
	}
	old, memos := readMemo[map[int]postgresMemo](memoFile), map[int]*postgresMemo{}
	var checks sync.WaitGroup
	for _, s := range list {
		memo := new(old[s.pid])
		memos[s.pid] = memo
		checks.Go(func() { s.code, s.text = s.check(ctx, host, memo, busyAfter) })
	}
	checks.Wait()
	writeMemo(memoFile, memos)
	return combine(list)
}

var bestFirst = []int{healthy, degraded, recovering, failed}

// combine returns the worst verdict.
func combine(list []*postmaster) (int, string) {
	if len(list) == 1 {
		return list[0].code, list[0].text
	}
	isMain := func(s *postmaster) bool {
		return slices.ContainsFunc(s.endpoints, func(e sockets.Endpoint) bool {
			return strings.HasSuffix(e.Address, ".5432") || strings.HasSuffix(e.Address, ":5432")
		})
	}
	if !slices.ContainsFunc(list, isMain) {
		isMain = func(s *postmaster) bool { return services.IsMainInstance(s.unit) }
	}
	code, text := healthy, fmt.Sprintf("answers in all %d instances", len(list))
	for _, s := range list {
		own, name := s.code, s.unit
		if own == unknown || (own == failed || own == recovering) && !isMain(s) && slices.ContainsFunc(list, isMain) {
			own = degraded
		}
		if name == "" {
			name = fmt.Sprint("PID ", s.pid)
		}
		if slices.Index(bestFirst, own) > slices.Index(bestFirst, code) {
			code, text = own, fmt.Sprintf("(%s) %s", name, s.text)
			if s.code == failed && own == degraded && s.unit != "" { // The cluster will not restart it.
				text = fmt.Sprintf(`has an instance that %s; run "systemctl restart %s"`, s.text, s.unit)
			}
		}
	}
	return code, text
}

// postmasters finds the instances by their cgroups, because a unit has no main PID while it starts.
func postmasters(host *audit.Host, in audit.Instance, all []process) (list []*postmaster, err error) {
	if host.Show != nil && in.Unit == nil {
		return nil, errNoUnit
	}
	units := strings.Fields(in.Unit["Id"] + " " + in.Unit["ConsistsOf"])
	for _, p := range mainProcesses(all, in.Row.Process) {
		s := &postmaster{process: p, workers: map[string]process{}}
		cgroups := strings.FieldsFunc(p.read("cgroup"), func(c rune) bool { return c == '/' || c == '\n' })
		switch i := slices.IndexFunc(units, func(unit string) bool { return slices.Contains(cgroups, unit) }); {
		case strings.HasPrefix(p.title(), "postgres: "): // This child has outlived its postmaster.
			continue
		case i >= 0:
			s.unit = units[i]
		case in.Unit["MainPID"] == fmt.Sprint(p.pid):
		case in.Unit != nil, in.Name != "" && !strings.Contains(p.title(), "/"+strings.Replace(in.Name, "-", "/", 1)+"/"):
			continue
		}
		if s.endpoints, err = sockets.Endpoints(p.pid); err != nil && readProcess(p.pid).name != "" {
			return nil, err
		}
		s.family = family(all, p.pid)
		for _, child := range s.family {
			title := child.title()
			if clientTitle.MatchString(title) && !strings.Contains(title, ": walsender ") {
				s.clients++
				s.unconfirmed = append(s.unconfirmed, syncTitle.FindAllString(title, 1)...)
			} else if m := workerTitle.FindStringSubmatch(title); m != nil {
				s.workers[m[1]] = child
			}
		}
		list = append(list, s)
	}
	return list, nil
}

// postgresMemo is what the checks of one postmaster pass on to each other.
type postgresMemo struct {
	Slots       int      // This is the number of connections for ordinary users, or 0 before the first login.
	Refused     uint32   // This is the checksum of the pg_hba.conf with which a login was refused.
	Closed      progress // It is zero while the server accepts clients.
	Unconfirmed []string
	LocalesWork bool
}

// closedError says why a server rejects every client.
type closedError string

func (e closedError) Error() string { return string(e) }

const errStopping closedError = "is shutting down"

func (s *postmaster) check(ctx context.Context, host *audit.Host, memo *postgresMemo, busyAfter time.Duration) (int, string) {
	if s.suspended() {
		return failed, fmt.Sprintf("is suspended (PID %d)", s.pid)
	}
	for _, kind := range []string{"startup", "checkpointer", "walwriter", "background writer", "logger"} {
		if p := s.workers[kind]; p.suspended() {
			return failed, fmt.Sprintf("has a suspended %s process (PID %d)", kind, p.pid)
		}
	}
	err := s.phase()
	if err == nil {
		err = s.ask(ctx, host, memo, busyAfter)
	}
	if reason, ok := errors.AsType[closedError](err); ok {
		if idle, stalled := memo.Closed.add(uptime(), s.work(reason)); stalled {
			return failed, fmt.Sprintf("%s, and has made no progress for %v", reason, idle.Round(time.Second))
		}
		if inDrill() { // A drill accepts a warning, but no database has been tested yet.
			return unknown, string(reason)
		}
		return recovering, string(reason)
	}
	if err == nil || inDrill() && exitCode(err) == degraded {
		if code, err := s.databases(ctx, memo); err != nil {
			return code, err.Error()
		}
	}
	stillWaits := slices.ContainsFunc(s.unconfirmed, func(position string) bool { return slices.Contains(memo.Unconfirmed, position) })
	memo.Closed, memo.Unconfirmed = progress{}, s.unconfirmed
	switch i := slices.IndexFunc(s.family, process.halted); {
	case err != nil:
		return exitCode(err), err.Error()
	case s.workers["startup"].pid != 0:
		return degraded, "is read-only, because its data directory has standby.signal or recovery.signal"
	case stillWaits:
		return degraded, "has commits that wait for a synchronous replica; check synchronous_standby_names"
	case i >= 0:
		return degraded, fmt.Sprintf("has a suspended process (PID %d)", s.family[i].pid)
	}
	return healthy, "answers at " + s.endpoints[0].Address
}

// phase returns an error if the postmaster has published that it rejects clients. It would log an attempt to connect.
func (s *postmaster) phase() error {
	const statusLine = 7
	status := ""
	if lines := strings.Split(s.readData("postmaster.pid"), "\n"); len(lines) > statusLine {
		status = strings.TrimSpace(lines[statusLine])
	}
	switch {
	case status == "stopping":
		return errStopping
	case status == "standby" && s.has("cwd/standby.signal"):
		return errors.New("rejects all clients, because its data directory has standby.signal and hot_standby is off")
	case status == "starting", status == "standby":
		return closedError("is starting or recovering")
	case s.workers["checkpointer"].pid == 0 && s.workers["walwriter"].pid == 0 && status == "ready", // The status stays after the crash of a child.
		s.workers["startup"].pid != 0 && !s.has("cwd/standby.signal") && !s.has("cwd/recovery.signal"):
		return closedError("is recovering from a crash")
	case len(s.endpoints) == 0:
		return closedError("does not listen for connections")
	}
	return nil
}

// work samples what brings a server that rejects clients closer to the end of that state.
func (s *postmaster) work(reason closedError) (w work) {
	switch startup := s.workers["startup"]; {
	case reason == errStopping && s.clients > 0: // A smart shutdown waits for the sessions, however much they write.
		return work{Done: fmt.Sprint(s.clients)}
	case reason != errStopping && startup.pid == 0:
		return work{Worker: s.pid}
	default:
		w.Worker = startup.pid
	}
	all := processes()
	for _, kind := range []string{"startup", "checkpointer", "archiver"} {
		if p, ok := s.workers[kind]; ok {
			w.Done += p.read("io")
			w.Busy = w.Busy || p.busy()
			w.Command = w.Command || len(family(all, p.pid)) > 1
		}
	}
	return w
}

// ask waits half of busyAfter for an idle server, and longer for one that is working.
func (s *postmaster) ask(ctx context.Context, host *audit.Host, memo *postgresMemo, busyAfter time.Duration) error {
	const errBusy warningError = "is too busy to answer, or waits for its disk"
	isBusy := func() bool {
		return !hasSuspendedProcess(s.pid) && slices.ContainsFunc(family(processes(), s.pid), process.busy)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, busyAfter*3/2, errBusy)
	defer cancel()
	defer time.AfterFunc(busyAfter/2, func() {
		if !isBusy() {
			cancel()
		}
	}).Stop()
	err := s.connect(ctx, host, memo)
	switch {
	case err == nil, isAnswer(err):
		return err
	case isHangUp(err):
		return errHangsUp
	case errors.Is(context.Cause(ctx), errBusy), ctx.Err() == nil && isBusy():
		return errBusy
	case ctx.Err() != nil:
		return errors.New("does not answer at " + s.endpoints[0].Address)
	}
	return fmt.Errorf("does not answer: %w", err)
}

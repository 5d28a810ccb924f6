package hbservice

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/service/audit"
)

// quietTime is how often a check sends a request that the service logs.
const quietTime = 5 * time.Minute

// busyTime is how long a check waits before it looks for signs of load. It is shorter than the timeout of the monitor.
const busyTime = 6 * time.Second

// memoOf returns the file in which the checks of a resource leave a note for the next one. Further memos add a suffix.
func memoOf(runDir, word string) string {
	return filepath.Join(runDir, "hb_service."+url.PathEscape(word))
}

const loginMemo = ".login"

// check returns a result, and the rest of a sentence about the service.
func check(ctx context.Context, host *audit.Host, word, runDir string, busyAfter time.Duration) (int, string) {
	memo, all := memoOf(runDir, word), sync.OnceValue(processes)
	if row := services.Find(word); row != nil && row.Instances {
		host = rememberUnits(*host, memo+".units", mainProcesses(all(), row.Process))
	}
	in := host.Instance(word)
	if in.Row != nil && in.Row.Instances {
		return checkPostgres(ctx, host, in, all(), memo, busyAfter)
	}
	if in.Row == nil || protocols[in.Row.Name].dialogs == nil {
		return unknown, "cannot be checked: its protocol is unknown"
	}
	pid, err := mainPID(host, in)
	switch {
	case err != nil:
		return unknown, "cannot be checked: " + err.Error()
	case pid == 0:
		return failed, "is not running"
	case readProcess(pid).suspended(), in.Unit["FreezerState"] == "frozen":
		return failed, fmt.Sprintf("is suspended (PID %d)", pid)
	case in.Unit["ActiveState"] == "activating":
		return recovering, "is starting or recovering"
	}
	list, err := sockets.Endpoints(pid)
	if err != nil {
		return unknown, "cannot be checked: " + err.Error()
	}
	if len(list) == 0 { // Cyrus opens its sockets after it has recovered its databases.
		return recovering, "does not listen for connections yet"
	}
	p := protocols[in.Row.Name]
	if in.Row.Name == "mariadb" {
		if p.dialogs, list, err = harmlessForMySQL(readProcess(pid), list, memo+loginMemo); err != nil {
			return degraded, err.Error()
		}
	}
	first, cancel := context.WithTimeout(ctx, busyAfter)
	defer cancel()
	answer, err := p.ask(first, list, tlsConfig(in), memo)
	if err != nil && exitCode(err) == failed && !errors.Is(err, errUnexpected) {
		if reason := p.busyReason(pid, list); reason != "" {
			return degraded, reason
		}
		answer, err = p.ask(ctx, list, tlsConfig(in), memo)
	}
	if err == nil && in.Row.Name == "redis" {
		values, _ := in.Settings()
		answer.talk = askRedisState(pid, values["requirepass"], memo+loginMemo)
		if state := answer.run(first, tlsConfig(in)); isAnswer(state) {
			return exitCode(state), state.Error()
		}
	}
	if err == nil {
		return healthy, "answers " + answer.String()
	}
	if isAnswer(err) {
		return exitCode(err), err.Error()
	}
	return exitCode(err), fmt.Sprintf("does not answer %s: %v", answer, err)
}

// isAnswer reports whether an error is what a running server has said about itself.
func isAnswer(err error) bool { return exitCode(err) == degraded || exitCode(err) == recovering }

// exitCode classifies the error of an attempt. A lack of resources in the check itself says nothing about the service.
func exitCode(err error) int {
	if _, ok := errors.AsType[warningError](err); ok {
		return degraded
	}
	if _, ok := errors.AsType[closedError](err); ok {
		return recovering
	}
	if errno, _ := errors.AsType[syscall.Errno](err); slices.Contains([]syscall.Errno{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.EACCES}, errno) {
		return unknown
	}
	return failed
}

// tlsConfig does not verify the server, which is a known local process. Redis demands a client certificate by default, and
// gets its own.
func tlsConfig(in audit.Instance) *tls.Config {
	return &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS10, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		v, _ := in.Settings()
		cert, _ := tls.LoadX509KeyPair(cmp.Or(v["tls-client-cert-file"], v["tls-cert-file"]), cmp.Or(v["tls-client-key-file"], v["tls-key-file"]))
		return &cert, nil
	}}
}

// attempt is one way to get an answer.
type attempt struct {
	sockets.Endpoint
	dialog
}

func (a attempt) String() string { return a.name + " at " + a.Address }

func (a attempt) dial(ctx context.Context, conf *tls.Config) (net.Conn, error) {
	if a.tls {
		return (&tls.Dialer{Config: conf}).DialContext(ctx, a.Network, a.Address)
	}
	return (&net.Dialer{}).DialContext(ctx, a.Network, a.Address)
}

func (a attempt) run(ctx context.Context, conf *tls.Config) error {
	c, err := a.dial(ctx, conf)
	if err == nil {
		err = converse(ctx, c, a.talk)
	}
	// A TLS alert is an answer too: the server may demand a client certificate or a host name.
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		return nil
	}
	return err
}

// converse closes the connection when the dialog or the context ends.
func converse(ctx context.Context, c net.Conn, talk func(io.ReadWriter) error) error {
	defer func() { _ = c.Close() }()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	return talk(c)
}

// errHangsUp is a warning, because only a running process can accept and close a connection.
const errHangsUp warningError = "closes new connections from this host at once; check its limit of clients and its access rules"

func isHangUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

func (p protocol) attempts(list []sockets.Endpoint) (all []attempt) {
	for _, wanted := range p.prefer {
		if some := slices.DeleteFunc(slices.Clone(list), func(e sockets.Endpoint) bool {
			return !slices.ContainsFunc(strings.Fields(wanted), func(w string) bool { return e.Network == w || strings.HasSuffix(e.Address, ":"+w) })
		}); len(some) > 0 {
			list = some
			break
		}
	}
	for _, d := range p.dialogs {
		for _, e := range list {
			all = append(all, attempt{e, d})
		}
	}
	return all
}

// ask passes if any attempt does. The file memo names the attempt that passed last. It goes first, so that the others
// do not fill the log of the service.
func (p protocol) ask(ctx context.Context, list []sockets.Endpoint, conf *tls.Config, memo string) (attempt, error) {
	all := p.attempts(list)
	last, _ := os.ReadFile(memo)
	quiet := false
	if i := slices.IndexFunc(all, func(a attempt) bool { return a.String() == string(last) }); i >= 0 {
		info, err := os.Stat(memo)
		recent := err == nil && time.Since(info.ModTime()).Abs() < quietTime
		switch quiet = recent && p.logged; {
		case quiet:
			all = slices.Insert(all, 0, attempt{all[i].Endpoint, knocking})
		case all[i].name != knocking.name:
			all = slices.Concat(all[i:i+1], all[:i], all[i+1:])
		}
	}
	i, err := firstAnswer(ctx, all, conf)
	if err == nil && (!quiet || i > 0) {
		_ = os.WriteFile(memo, []byte(all[i].String()), 0o600) // Without it, the check is only noisier.
	}
	return all[i], err
}

// firstAnswer returns the first attempt that ends without an error or with a warning, or else the error of attempt 0.
// Silence can mean the wrong dialog or a busy server, so a slow attempt continues while the next ones begin.
func firstAnswer(ctx context.Context, all []attempt, conf *tls.Config) (int, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs, done := make([]error, len(all)), make(chan int, len(all))
	for begun, ended := 0, 0; ended < len(all); {
		var slow <-chan time.Time
		if i := begun; i < len(all) {
			go func() {
				errs[i] = all[i].run(ctx, conf)
				done <- i
			}()
			begun, slow = begun+1, time.After(4*time.Second/time.Duration(len(all)))
		}
		select {
		case i := <-done:
			if errs[i] == nil || isAnswer(errs[i]) {
				return i, errs[i]
			}
			ended++
		case <-slow:
		}
	}
	// A wrong dialog causes a hang-up too, so it counts only if no other attempt has met silence or an error message.
	if slices.ContainsFunc(errs, isHangUp) && ctx.Err() == nil && !errors.Is(errs[0], errUnexpected) {
		return 0, errHangsUp
	}
	if errors.Is(errs[0], net.ErrClosed) {
		return 0, os.ErrDeadlineExceeded
	}
	return 0, errs[0]
}

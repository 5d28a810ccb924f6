package hbservice

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/netip"
	"os/user"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/service/audit"
)

var errRefused = errors.New("the login was refused")

// connect logs in if that will succeed, and otherwise only knocks. The files may not be loaded yet, so they can cause a
// warning but never a failure.
func (s *postmaster) connect(ctx context.Context, host *audit.Host, memo *postgresMemo) error {
	conf := host.PostgresAccess(s.link("cwd"), strings.Split(s.read("cmdline"), "\x00"))
	rules, sum, at := parseHBA(conf.HBA), crc32.ChecksumIEEE([]byte(conf.HBA)), s.endpoints[0]
	isFull := func() bool {
		if memo.Slots > 0 {
			return s.clients >= memo.Slots
		}
		return s.clients >= conf.Connections-conf.Reserved && s.clients <= conf.Connections
	}
	err := errRefused
	if uid, name := s.owner(); at.Network == "unix" && name != "" && rules.trusts(name) && memo.Refused != sum && !isFull() {
		if c, dialErr := dialAs(ctx, uid, at.Address); dialErr == nil {
			err = converse(ctx, c, func(c io.ReadWriter) error { return loginPostgres(c, name, &memo.Slots) })
			if errors.Is(err, errRefused) {
				memo.Refused = sum
			}
		}
	}
	if errors.Is(err, errRefused) {
		err = attempt{at, dialog{talk: knockPostgres}}.run(ctx, nil)
	}
	switch {
	case err != nil:
		return err
	case isFull():
		return warningError(fmt.Sprintf("refuses new clients: its %d sessions use up max_connections", s.clients))
	case rules.rejectsNetwork() && s.listensOnNetwork():
		return warningError("rejects all clients on the network; check pg_hba.conf")
	}
	return nil
}

func (s *postmaster) listensOnNetwork() bool {
	inodes, _ := sockets.Inodes(s.pid) // A process that has ended has none.
	return slices.ContainsFunc(sockets.TCP(inodes), func(at netip.AddrPort) bool { return !at.Addr().IsLoopback() })
}

// owner returns the user that runs the server. The name is empty if it is unknown.
func (s *postmaster) owner() (uid uint32, name string) {
	var st syscall.Stat_t
	if syscall.Stat(s.path(""), &st) == nil {
		if u, err := user.LookupId(fmt.Sprint(st.Uid)); err == nil {
			name = u.Username
		}
	}
	return st.Uid, name
}

// dialAs connects to a Unix socket whose server then sees uid as its peer. The raw system call changes only this thread.
func dialAs(ctx context.Context, uid uint32, address string) (net.Conn, error) {
	const unchanged = ^uintptr(0)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	own := syscall.Geteuid()
	if _, _, errno := syscall.RawSyscall(syscall.SYS_SETRESUID, unchanged, uintptr(uid), unchanged); errno != 0 {
		return nil, errno
	}
	defer func() { _, _, _ = syscall.RawSyscall(syscall.SYS_SETRESUID, unchanged, uintptr(own), unchanged) }()
	return (&net.Dialer{}).DialContext(ctx, "unix", address)
}

// knockPostgres makes the postmaster start a backend. It sends something only if it cannot.
func knockPostgres(c io.ReadWriter) error {
	closeWrite(c)
	answer, err := io.ReadAll(io.LimitReader(c, maxAnswer))
	if len(answer) > 0 {
		return warningError(fmt.Sprintf("refuses clients: %.100q", answer[1:]))
	}
	return err
}

func postgresMessage(kind, body string) string {
	return string(binary.BigEndian.AppendUint32([]byte(kind), uint32(len(body)+4))) + body //nolint:gosec // The messages are short.
}

// postgresExchange returns the type and the body of the next message.
func postgresExchange(c io.ReadWriter, request string) (kind byte, body string, err error) {
	head, err := exchange(c, request, 5)
	size := binary.BigEndian.Uint32([]byte(head[1:])) - 4
	switch {
	case err != nil:
		return 0, "", err
	case size > maxAnswer && head[0] == 'E': // The postmaster sends this one in the format of protocol 2.
		return 0, "", warningError("refuses clients: it cannot start another process")
	case size > maxAnswer:
		return 0, "", unexpected(head)
	}
	body, err = exchange(c, "", int(size))
	return head[0], body, err
}

const slotsQuery = `SELECT sum(CASE name WHEN 'max_connections' THEN 1 ELSE -1 END * setting::int) FROM pg_settings ` +
	`WHERE name IN ('max_connections', 'superuser_reserved_connections', 'reserved_connections')`

// rowHeader is the size of what precedes the first column of a row.
const rowHeader = 6

func postgresStartup(user, database string) string {
	const version = "\x00\x03\x00\x00"
	return postgresMessage("", version+"user\x00"+user+"\x00database\x00"+database+"\x00application_name\x00hb_service\x00search_path\x00pg_catalog\x00\x00")
}

// loginPostgres opens and ends a session. It fills in slots if that is 0; only a restart changes the number.
func loginPostgres(c io.ReadWriter, name string, slots *int) error {
	query := ""
	if *slots <= 0 {
		query = slotsQuery
	}
	rows, readOnly, err := postgresSession(c, postgresStartup(name, "postgres"), query, postgresError)
	if len(rows) > 0 {
		*slots, _ = strconv.Atoi(rows[0])
	}
	if err == nil && readOnly {
		return warningError("is read-only, because default_transaction_read_only is on")
	}
	return err
}

// postgresSession logs in, runs the query unless that is empty, and logs out. classify gets the body of an ErrorResponse.
func postgresSession(c io.ReadWriter, startup, query string, classify func(string) error) (rows []string, readOnly bool, _ error) {
	for request := startup; ; {
		kind, body, err := postgresExchange(c, request)
		switch request = ""; {
		case err != nil:
			return nil, false, err
		case kind == 'E':
			return nil, false, classify(body)
		case kind == 'R' && body != zeros(4): // The server does not log a client that leaves when it is asked for a password.
			return nil, false, errRefused
		case kind == 'S' && body == "default_transaction_read_only\x00on\x00":
			readOnly = true
		case kind == 'D' && len(body) > rowHeader:
			rows = append(rows, body[rowHeader:])
		case kind == 'Z' && query != "":
			request, query = postgresMessage("Q", query+"\x00"), ""
		case kind == 'Z':
			_, _ = io.WriteString(c, postgresMessage("X", ""))
			return rows, readOnly, drain(c)
		}
	}
}

func errorFields(body string) map[byte]string {
	fields := map[byte]string{}
	for field := range strings.SplitSeq(body, "\x00") {
		if field != "" {
			fields[field[0]] = field[1:]
		}
	}
	return fields
}

// postgresError classifies an ErrorResponse by its SQLSTATE, because the text may be translated.
func postgresError(body string) error {
	fields := errorFields(body)
	const cannotConnectNow, noResources, intervention, systemError, internalError = "57P03", "53", "57", "58", "XX"
	text := fmt.Sprintf("refuses clients: %.100q", fields['M'])
	switch class := fmt.Sprintf("%.2s", fields['C']); {
	case fields['C'] == cannotConnectNow, class != noResources && strings.Contains(fields['M'], "global/"): // All databases need these files.
		return closedError(text)
	case class == noResources, class == intervention, class == systemError, class == internalError:
		return warningError(text)
	}
	return errRefused
}

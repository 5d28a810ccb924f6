package hbservice

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/service/audit"
)

// The first byte of a packet from the server.
const (
	mysqlOK       = 0
	mysqlGreeting = 10
	mysqlSwitch   = 0xfe
	mysqlEOF      = 0xfe
	mysqlError    = 0xff
)

func mysqlPacket(sequence byte, payload string) string {
	return string([]byte{byte(len(payload)), 0, 0, sequence}) + payload
}

// mysqlExchange returns the payload of the answer, which is not empty.
func mysqlExchange(c io.ReadWriter, request string) (string, error) {
	head, err := exchange(c, request, 4)
	size := int(head[0]) | int(head[1])<<8
	if err != nil || size == 0 || head[2] != 0 {
		return "", cmp.Or(err, unexpected(head))
	}
	return exchange(c, "", size)
}

// loginPause says until which uptime the checks do not log in to a server.
type loginPause struct {
	PID   int
	Until time.Duration
}

// errCounted is the verdict on a server that delays each connection without a login, and keeps its thread meanwhile.
const errCounted warningError = "runs, but is not asked, because connection_control would count each check as a failed login; see hb_service(8)"

// exemptForMySQL returns the sockets whose clients max_connect_errors never blocks.
func exemptForMySQL(list []sockets.Endpoint) []sockets.Endpoint {
	return slices.DeleteFunc(list, func(e sockets.Endpoint) bool {
		exempt := e.Network == "unix" || strings.HasPrefix(e.Address, "127.0.0.1:") || strings.HasPrefix(e.Address, "[::1]:")
		return !exempt || strings.HasSuffix(e.Address, "/mysqlx.sock") || strings.HasSuffix(e.Address, ":33060")
	})
}

// mayLogIn reports whether root can be identified by the socket and has not been refused, and whether the server counts a
// connection without a login as a failed one.
func mayLogIn(server process, at sockets.Endpoint, memoFile string) (may, counts bool) {
	libraries, pause := server.read("maps"), readMemo[loginPause](memoFile)
	knowsPeer := at.Network == "unix" && (strings.Contains(libraries, "/mariadbd") || strings.Contains(libraries, "/auth_socket.so"))
	return knowsPeer && (pause.PID != server.pid || uptime() > pause.Until), strings.Contains(libraries, "connection_control.so")
}

// harmlessForMySQL chooses the dialog and the sockets with which a check does not look like an attempt to guess a password.
func harmlessForMySQL(server process, list []sockets.Endpoint, memoFile string) ([]dialog, []sockets.Endpoint, error) {
	if list = exemptForMySQL(list); len(list) == 0 {
		return nil, nil, warningError("runs, but is not asked, because its Unix socket is gone and each check would count towards max_connect_errors")
	}
	logsIn, counts := mayLogIn(server, list[0], memoFile)
	switch {
	case logsIn:
	case counts:
		return nil, nil, errCounted
	default:
		return protocols["mariadb"].dialogs, list, nil
	}
	return []dialog{{name: "a login", talk: func(c io.ReadWriter) error {
		if _, err := readMySQLGreeting(c); err != nil {
			return err
		}
		err := loginMySQL(c, plainMySQL)
		switch {
		case errors.Is(err, errRefused):
			writeMemo(memoFile, loginPause{server.pid, math.MaxInt64})
			return nil
		case counts && err != nil && exitCode(err) == failed: // The failed logins of others delay a correct one too.
			writeMemo(memoFile, loginPause{server.pid, uptime() + quietTime})
			return errCounted
		}
		return err
	}}}, list, nil
}

func mysqlRefusal(packet string) error {
	return warningError(fmt.Sprintf("refuses clients: %.100q", packet[min(3, len(packet)):]))
}

func readMySQLGreeting(c io.ReadWriter) (string, error) {
	greeting, err := mysqlExchange(c, "")
	switch {
	case err != nil:
	case greeting[0] == mysqlError: // For example, it has too many connections.
		err = mysqlRefusal(greeting)
	case greeting[0] != mysqlGreeting:
		err = unexpected(greeting)
	}
	return greeting, err
}

// mysqlStream is what differs in a login after a change to TLS.
type mysqlStream struct {
	sequence     byte // This is the number of the client's first packet.
	capabilities byte // These are added to the second byte.
}

var plainMySQL, secureMySQL = mysqlStream{sequence: 1}, mysqlStream{sequence: 2, capabilities: 0x08}

// loginHead has the capabilities LONG_PASSWORD, PROTOCOL_41, SECURE_CONNECTION and PLUGIN_AUTH.
func (s mysqlStream) loginHead() string {
	const maxPacket, utf8 = "\x00\x00\x01\x00", "\x21"
	return string([]byte{0x01, 0x82 | s.capabilities, 0x08, 0x00}) + maxPacket + utf8 + zeros(23)
}

// offerUnknownPlugin answers the greeting as root. The server then admits root by its socket, or asks for another plugin.
func offerUnknownPlugin(c io.ReadWriter, s mysqlStream) (string, error) {
	return mysqlExchange(c, mysqlPacket(s.sequence, s.loginHead()+"root\x00\x00hb_service\x00"))
}

// loginMySQL works if root is identified by the Unix socket, as the packages set it up. MariaDB asks for a password first.
// It skips a reply that is too short to be one, and does not take it for a wrong password.
func loginMySQL(c io.ReadWriter, s mysqlStream) error {
	answer, err := offerUnknownPlugin(c, s)
	if err == nil && answer[0] == mysqlSwitch {
		answer, err = mysqlExchange(c, mysqlPacket(s.sequence+2, "\x00"))
	}
	const tooManyConnections, quit = "\xff\x10\x04", "\x01"
	switch {
	case err != nil:
		return err
	case strings.HasPrefix(answer, tooManyConnections):
		return mysqlRefusal(answer)
	case answer[0] != mysqlOK:
		return errRefused
	}
	err = askMySQLForRoom(c)
	_, _ = io.WriteString(c, mysqlPacket(0, quit))
	_ = drain(c)
	return err
}

// askMySQLForRoom warns if this session has the extra connection that is reserved for administrators.
func askMySQLForRoom(c io.ReadWriter) (warning error) {
	request := mysqlPacket(0, "\x03SHOW GLOBAL STATUS WHERE Variable_name = 'Threads_connected' AND Value > @@max_connections")
	for ends := 0; ends < 2; request = "" { // One EOF packet ends the columns, and one the rows.
		switch packet, err := mysqlExchange(c, request); {
		case err != nil || packet[0] == mysqlError:
			return err
		case packet[0] == mysqlEOF:
			ends++
		case ends == 1:
			warning = warningError("refuses new clients: its sessions use up max_connections")
		}
	}
	return warning
}

// greetMySQL leaves where the server neither logs nor counts it. For MySQL, that is before an account is named, which
// FAILED_LOGIN_ATTEMPTS could lock. MariaDB would log such a connection, but not one that ends at a change of the plugin.
func greetMySQL(c io.ReadWriter) error {
	greeting, err := readMySQLGreeting(c)
	if err == nil && strings.Contains(greeting, "MariaDB") {
		_, err = offerUnknownPlugin(c, plainMySQL)
	}
	return err
}

const ignoreLostFound = `
# The data directory is on a mirror, where lost+found would be taken for a database.
[mariadb]
` + audit.IgnoresLostFound + "\n"

// prepareMySQL prefers a file of its own to an edit of one that belongs to the package.
func prepareMySQL(root string, in audit.Instance) error {
	for _, dir := range []string{"/etc/mysql/conf.d", "/etc/mysql/mariadb.conf.d", "/etc/my.cnf.d"} {
		file := root + dir + "/heartbeat-mirror.cnf"
		if _, err := os.Lstat(file); err == nil {
			continue
		}
		switch err := editFile(file, func(string) string { return ignoreLostFound[1:] }); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil || in.Preparation() == "":
			return err
		default: // The server does not read this directory.
			_ = os.Remove(file)
		}
	}
	return errors.New("the server reads none of the usual directories; add " + audit.IgnoresLostFound + " to the group [mariadb] of its configuration")
}

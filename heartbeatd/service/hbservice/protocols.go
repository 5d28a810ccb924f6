package hbservice

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// protocol says how to check one row of package services.
type protocol struct {
	// prefer holds sets of networks and ports. The first set in which the service has sockets hides all other sockets.
	prefer  []string
	dialogs []dialog
	// logged is set if the service logs each request, but not a knock.
	logged bool
	// silentWhenFull is set if a client gets no answer while all workers are in use.
	silentWhenFull bool
}

// dialog is a conversation that needs no password and changes nothing.
type dialog struct {
	name string
	talk func(io.ReadWriter) error
	tls  bool
}

// warningError is the answer of a server that cannot serve now, for a reason that a restart does not remove.
type warningError string

func (w warningError) Error() string { return string(w) }

var (
	knocking = dialog{name: "an empty connection", talk: waitAndKnock}
	// Both servers answer plain HTTP on a TLS port. Only a knock works with the PROXY protocol or a TCP proxy.
	web         = protocol{prefer: []string{"80 443"}, dialogs: []dialog{{name: "HTTP", talk: askHTTP}, knocking}, logged: true, silentWhenFull: true}
	mailPorts   = []string{"143 993", "tcp"}
	mailDialogs = []dialog{{name: "a mail client", talk: askMail}, {name: "a mail client with TLS", talk: askMail, tls: true}}
)

var protocols = map[string]protocol{
	"mariadb": {prefer: []string{"unix"}, dialogs: []dialog{{name: "a handshake", talk: greetMySQL}}},
	"redis":   {dialogs: []dialog{{name: "PING", talk: pingRedis}, {name: "PING with TLS", talk: pingRedis, tls: true}}},
	"cyrus":   {silentWhenFull: true, prefer: mailPorts, dialogs: mailDialogs},
	"dovecot": {silentWhenFull: true, prefer: mailPorts, dialogs: append(slices.Clone(mailDialogs), dialog{name: knocking.name, talk: knockDovecot})},
	"samba":   {silentWhenFull: true, prefer: []string{"445", "tcp"}, dialogs: []dialog{{name: "SMB", talk: askSMB}}},
	"php-fpm": {silentWhenFull: true, dialogs: []dialog{{name: knocking.name, talk: knock}}},
	"apache":  web,
	"nginx":   web,
}

// maxAnswer bounds what is read from a service.
const maxAnswer = 64 << 10

var errUnexpected = errors.New("unexpected answer")

func unexpected(answer string) error { return fmt.Errorf("%w %.60q", errUnexpected, answer) }

// exchange sends a request and returns the first n bytes of the answer.
func exchange(c io.ReadWriter, request string, n int) (string, error) {
	if request != "" {
		_, _ = io.WriteString(c, request) // A server that has closed the connection may have sent its reason.
	}
	answer := make([]byte, n)
	_, err := io.ReadFull(c, answer)
	return string(answer), err
}

// drain waits until the server closes the connection, so that it has no reset to log.
func drain(c io.Reader) error {
	_, err := io.Copy(io.Discard, io.LimitReader(c, maxAnswer))
	return err
}

// knock ends a connection without a request. Only a running worker closes its own side; the kernel does not.
func knock(c io.ReadWriter) error {
	closeWrite(c)
	return drain(c)
}

// waitAndKnock notices a server that closes the connection first, as nginx does when worker_connections are used up.
func waitAndKnock(c io.ReadWriter) error {
	if conn, ok := c.(net.Conn); ok {
		_ = conn.SetReadDeadline(time.Now().Add(25 * time.Millisecond))
		if _, err := conn.Read(make([]byte, 1)); isHangUp(err) {
			return err
		}
		_ = conn.SetReadDeadline(time.Time{})
	}
	return knock(c)
}

func closeWrite(c io.Writer) {
	if half, ok := c.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	}
}

// knockDovecot is for a listener with "haproxy = yes", which rejects all other clients.
func knockDovecot(c io.ReadWriter) error {
	return cmp.Or[error](knock(c), warningError("accepts connections, but sends no greeting"))
}

// askHTTP sends a request that reaches no application and no backend. Any status passes.
func askHTTP(c io.ReadWriter) error {
	answer, err := exchange(c, "OPTIONS * HTTP/1.0\r\nUser-Agent: hb_service\r\n\r\n", len("HTTP/"))
	if err == nil && answer != "HTTP/" {
		return unexpected(answer)
	}
	return err
}

// askMail reads the greeting of IMAP, POP3, LMTP or ManageSieve, and logs out.
func askMail(c io.ReadWriter) error {
	lines := bufio.NewReader(io.LimitReader(c, maxAnswer))
	line, err := lines.ReadString('\n')
	for strings.HasPrefix(line, "* OK Waiting for authentication process") { // Dovecot cannot log anybody in yet.
		line, err = lines.ReadString('\n')
	}
	if err != nil {
		return err
	}
	if g, known := services.FindGreeting(line); known && g.Goodbye != services.SSHGoodbye {
		_, _ = io.WriteString(c, g.Goodbye+"\r\n")
		_ = drain(c)
		return nil
	}
	if strings.HasPrefix(line, "* BYE") && !strings.Contains(line, "Fatal error") && !strings.Contains(line, "Auth process") {
		return warningError(fmt.Sprintf("refuses clients: %.100q", strings.TrimSpace(line)))
	}
	return unexpected(line)
}

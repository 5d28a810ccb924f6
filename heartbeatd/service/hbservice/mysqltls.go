package hbservice

import (
	"cmp"
	"crypto/tls"
	"errors"
	"io"
	"math"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/service/audit"
)

// mysqlHandshake uses a socket on which a connection without a login cannot block the host. It presents the same certificate
// as the ports. The connection then ends as that of the health check does, whose memo it shares.
func mysqlHandshake(host *audit.Host, in audit.Instance, listeners []netip.AddrPort, conf *tls.Config, memoFile string) []handshake {
	pid, _ := mainPID(host, in)
	server := readProcess(pid)
	list, _ := sockets.Endpoints(pid) // A server that does not run has none.
	if list = exemptForMySQL(list); len(list) == 0 || len(listeners) == 0 {
		return nil
	}
	logsIn, counts := mayLogIn(server, list[0], memoFile)
	if counts && !logsIn {
		return nil
	}
	greeting := ""
	leave := func(c io.ReadWriter, s mysqlStream) error {
		switch {
		case logsIn && errors.Is(loginMySQL(c, s), errRefused):
			writeMemo(memoFile, loginPause{pid, math.MaxInt64})
		case !logsIn && strings.Contains(greeting, "MariaDB"):
			_, _ = offerUnknownPlugin(c, s)
		}
		return nil
	}
	before := func(c io.ReadWriter) (err error) {
		if greeting, err = readMySQLGreeting(c); err != nil {
			return err
		}
		if !offersMySQLTLS(greeting) {
			return cmp.Or(leave(c, plainMySQL), errNoTLS)
		}
		_, err = io.WriteString(c, mysqlPacket(1, secureMySQL.loginHead()))
		return err
	}
	port := slices.MinFunc(listeners, func(a, b netip.AddrPort) int { return cmp.Compare(a.Port(), b.Port()) }).Port()
	return []handshake{{list[0], port, conf, before, func(c io.ReadWriter) error { return leave(c, secureMySQL) }}}
}

// offersMySQLTLS reads the capabilities, which follow the version, the connection ID, eight bytes of the challenge and a filler.
func offersMySQLTLS(greeting string) bool {
	const secondByte = 4 + 8 + 1 + 1
	_, rest, _ := strings.Cut(greeting, "\x00")
	return len(rest) > secondByte && rest[secondByte]&secureMySQL.capabilities != 0
}

package probe

import (
	"bufio"
	"io"
	"net"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

func TestGreeting(t *testing.T) {
	for _, c := range []struct {
		greeting, expect string
		answer           monitor.Answer
		reason, goodbye  string
	}{
		{"220 mail ESMTP\r\n", "220", monitor.Good, "", "QUIT\r\n"},
		{"* OK ready\r\n", "* OK", monitor.Good, "", "a LOGOUT\r\n"},
		{"SSH-2.0-OpenSSH_10.0\r\n", "SSH-2.0", monitor.Good, "", "SSH-2.0-heartbeat_check\r\n"},
		{"welcome> ", "welcome", monitor.Good, "", ""},
		{"421 too many connections\r\n", "220", monitor.Degraded, "refuses clients", ""},
		{"554 no service\r\n", "220", monitor.Bad, `greets with "554 no service" instead of "220"`, ""},
		{"", "220", monitor.Bad, "sends no greeting", ""},
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		received := make(chan string, 1)
		go func() {
			var line string
			if conn, err := l.Accept(); err == nil {
				if _, _ = io.WriteString(conn, c.greeting); c.greeting != "" {
					line, _ = bufio.NewReader(conn).ReadString('\n')
				}
				_ = conn.Close()
			}
			received <- line
		}()
		b := newBench(t, t.TempDir())
		b.want(c.greeting, b.ask(monitor.Check{Kind: monitor.TCP, Target: l.Addr().String(), Expect: c.expect}, ample), c.answer, c.reason)
		if _, got := l.Close(), <-received; got != c.goodbye {
			t.Errorf("after %q, the server has received %q, want %q", c.greeting, got, c.goodbye)
		}
	}
}

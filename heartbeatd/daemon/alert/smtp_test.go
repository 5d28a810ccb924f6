package alert

import (
	"io"
	"net"
	"net/textproto"
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/tests/kit/testkit"
)

var peerIsDead = cluster.Alert{Event: model.AlertNodeDead, Node: "serv-a", Reason: "serv-a is dead"}

// mailServer takes mail for localhost, and relays none.
func mailServer(t *testing.T) (address string, mails *lines) {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	mails = &lines{}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			c := textproto.NewConn(conn)
			_ = c.PrintfLine("220 ready")
			for line, err := c.ReadLine(); err == nil; line, err = c.ReadLine() {
				answer := "250 OK"
				switch {
				case line == "QUIT":
					answer = "221 Bye"
				case strings.HasPrefix(line, "RCPT") && !strings.HasSuffix(line, "@localhost>"):
					answer = "554 Relay access denied"
				case line == "DATA":
					_ = c.PrintfLine("354 go on")
					text, _ := io.ReadAll(c.DotReader())
					mails.Log(hlog.Warn, string(text))
				}
				_ = c.PrintfLine("%s", answer)
			}
			_ = c.Close()
		}
	}()
	return l.Addr().String(), mails
}

func TestMailToAnSMTPServer(t *testing.T) {
	server, mails := mailServer(t)
	ext, found := config.ParseExt("haext.cf", []byte("alert root@localhost smtp="+server+"\nalert root@example.org smtp="+server+"\n"))
	if len(found) > 0 {
		t.Fatal(found)
	}
	q := New(Options{Lines: ext.Alerts, Node: "serv-b", Env: []string{"PATH=" + os.Getenv("PATH")}, Log: &lines{}, Start: start})
	t.Cleanup(q.Close)
	q.Tell(peerIsDead)
	if awaitEmpty(t, q, false); !mails.has("Subject: heartbeat on serv-b: serv-a is dead\n") || !mails.has("\n\nserv-a is dead\n") {
		t.Errorf("the server has got %q", mails.all)
	}
	testkit.Eventually(t, "the refusal", func() bool { return strings.Contains(q.Unsent()[1].Failure, "Relay access denied") })
}

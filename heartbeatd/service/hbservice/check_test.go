package hbservice

import (
	"context"
	"io"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/tests/kit/testkit"
)

// canned is a server that sends a fixed text.
func canned(text string) io.ReadWriter {
	return struct {
		io.Reader
		io.Writer
	}{strings.NewReader(text), io.Discard}
}

var answers = []struct {
	service, text string
	want          int
}{
	{"mariadb", mysqlPacket(0, "\x0a10.11-MariaDB") + mysqlPacket(2, "\x00"), healthy},
	{"mariadb", mysqlPacket(0, "\x0a10.11-MariaDB") + mysqlPacket(2, "\xff\x15\x04Access denied"), healthy},
	{"mariadb", mysqlPacket(0, "\xff\x10\x04Too many connections"), degraded},
	{"mariadb", mysqlPacket(0, "\x0a10.11-MariaDB") + mysqlPacket(2, "\xff\x10\x04Too many connections"), healthy},
	{"mariadb", mysqlPacket(0, "\x0a10.11-MariaDB"), failed},
	{"redis", "+PONG\r\n", healthy},
	{"redis", "-NOAUTH Authentication required.\r\n", healthy},
	{"redis", "-LOADING Redis is loading the dataset in memory\r\n", recovering},
	{"redis", "\n", failed},
	{"cyrus", "* OK server ready\r\n", healthy},
	{"cyrus", "* BYE [ALERT] maintenance\r\n", degraded},
	{"cyrus", "* BYE Fatal error: cannot open the database\r\n", failed},
	{"dovecot", "+OK Dovecot ready.\r\n", healthy},
	{"dovecot", "* OK Waiting for authentication process to respond..\r\n", degraded},
	{"samba", "\x00\x00\x00\x04\xfeSMB", healthy},
	{"samba", "\x83\x00\x00\x01\x81", healthy},
	{"samba", "\x00\x00\x00\x04HTTP", failed},
	{"nginx", "HTTP/1.1 401 Unauthorized\r\n", healthy},
}

func verdict(p protocol, text string) int {
	for _, d := range p.dialogs {
		if err := d.talk(canned(text)); err == nil {
			return healthy
		} else if code := exitCode(err); code != failed {
			return code
		}
	}
	return failed
}

func TestAnswers(t *testing.T) {
	for _, a := range answers {
		if got := verdict(protocols[a.service], a.text); got != a.want {
			t.Errorf("%s sends %q: got the code %d, want %d", a.service, a.text, got, a.want)
		}
	}
}

func FuzzAnswers(f *testing.F) {
	for _, a := range answers {
		f.Add(a.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for name, p := range protocols {
			if verdict(p, text) == unknown {
				t.Errorf("%s has no verdict", name)
			}
		}
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// server is an idle main process that holds a listener. The test plays its workers.
type server struct {
	*net.TCPListener
	host    *audit.Host
	process *os.Process
}

func newServer(t *testing.T) server {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(t, err)
	file, err := l.File()
	must(t, err)
	cmd := exec.CommandContext(t.Context(), "sleep", "600")
	cmd.ExtraFiles = []*os.File{file}
	must(t, cmd.Start())
	t.Cleanup(func() { _, _, _ = l.Close(), file.Close(), cmd.Wait() })
	must(t, syscall.SetNonblock(int(file.Fd()), true))
	testkit.Eventually(t, "an idle process", func() bool { return readProcess(cmd.Process.Pid).state == "S" })
	return server{l, &audit.Host{Root: t.TempDir(), Show: func(string) audit.Unit {
		return audit.Unit{"LoadState": "loaded", "ActiveState": "active", "MainPID": strconv.Itoa(cmd.Process.Pid)}
	}}, cmd.Process}
}

func (s server) serve(worker func(net.Conn)) {
	for c, err := s.Accept(); err == nil; c, err = s.Accept() {
		go func() {
			worker(c)
			_ = c.Close()
		}()
	}
}

func (s server) expect(t *testing.T, word string, timeout time.Duration, want int, reason string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	if code, text := check(ctx, s.host, word, s.host.Root, timeout/2); code != want || !strings.Contains(text, reason) {
		t.Errorf("%s %s: got the code %d, want %d and %q", word, text, code, want, reason)
	}
}

// brief is the timeout for a server that never answers.
const brief = 20 * time.Millisecond

func TestAnOpenPortIsNotEnough(t *testing.T) {
	s := newServer(t)
	for _, word := range strings.Fields("mysql redis cyrus-imapd dovecot smbd apache2 nginx") {
		s.expect(t, word, brief, failed, "does not answer")
	}
	s.expect(t, "app", brief, unknown, "protocol is unknown")
}

func TestFullServerFailsOnlyIfItIsSuspended(t *testing.T) {
	s := newServer(t)
	client, err := net.Dial("tcp", s.Addr().String())
	must(t, err)
	s.expect(t, "cyrus-imapd", brief, failed, "does not answer")
	worker, err := s.Accept()
	must(t, err)
	defer func() { _, _ = client.Close(), worker.Close() }()
	s.expect(t, "cyrus-imapd", brief, degraded, "limit of workers")
	s.expect(t, "mariadb", brief, failed, "does not answer") // A full MariaDB says so.
	must(t, s.process.Signal(syscall.SIGSTOP))
	testkit.Eventually(t, "the suspension", func() bool { return hasSuspendedProcess(s.process.Pid) })
	s.expect(t, "cyrus-imapd", brief, failed, "is suspended")
}

func TestWebServerGetsFewRequests(t *testing.T) {
	s := newServer(t)
	go s.serve(func(c net.Conn) {
		_, _ = c.Read(make([]byte, 512))
		_, _ = io.WriteString(c, "HTTP/1.1 400 Bad Request\r\n")
	})
	s.expect(t, "nginx", time.Minute, healthy, "HTTP")
	s.expect(t, "nginx", time.Minute, healthy, knocking.name)
}

func TestInvalidCommandLineIsNotAFailureOfTheService(t *testing.T) {
	for _, args := range [][]string{nil, {"check"}, {"check", ""}, {"stop", "nginx"}} {
		if code := Main(args, "", "", io.Discard, io.Discard); code != unknown {
			t.Errorf("%q exits with %d", args, code)
		}
	}
}

func TestServerThatHangsUpIsNotHung(t *testing.T) {
	s := newServer(t)
	go s.serve(func(net.Conn) {})
	for _, word := range strings.Fields("mysql redis cyrus-imapd smbd") {
		s.expect(t, word, time.Minute, degraded, "closes new connections")
	}
}

func TestMySQLIsGivenNoAccountToLock(t *testing.T) {
	s, sent := newServer(t), make(chan []byte, 9)
	go s.serve(func(c net.Conn) {
		_, _ = io.WriteString(c, mysqlPacket(0, "\x0a8.4.0")+mysqlPacket(2, "\xff"))
		request, _ := io.ReadAll(c)
		sent <- request
	})
	s.expect(t, "mysql", time.Minute, healthy, "answers")
	if request := <-sent; len(request) > 0 {
		t.Errorf("the check has sent %q", request)
	}
}

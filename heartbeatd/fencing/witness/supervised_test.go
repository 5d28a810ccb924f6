package witness

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/internal/sdnotify"
)

func TestIdleWitnessFeedsSystemd(t *testing.T) {
	name := fmt.Sprint("@witness-test-", os.Getpid())
	systemd, err := net.ListenPacket("unixgram", name)
	conn, err2 := net.ListenPacket("udp", "127.0.0.1:0")
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	c := &supervisedConn{PacketConn: conn, systemd: sdnotify.Socket(name), feedAt: time.Now().Add(50 * time.Millisecond)}
	_, _ = conn.SetReadDeadline(c.feedAt), systemd.SetReadDeadline(time.Now().Add(time.Minute))
	ended := make(chan error)
	go func() { _, _, err := c.ReadFrom(make([]byte, 1)); ended <- err }()
	message := make([]byte, 100)
	if n, _, err := systemd.ReadFrom(message); !strings.Contains(string(message[:n]), "WATCHDOG") {
		t.Errorf("systemd got %q, %v", message[:n], err)
	}
	_, _ = conn.Close(), systemd.Close()
	if err := <-ended; !errors.Is(err, net.ErrClosed) {
		t.Errorf("the read ended with %v", err)
	}
}

package probe

import (
	"context"
	"io"
	"net"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// goodbyeTime is how long a server that has greeted may take to close the connection.
const goodbyeTime = time.Second

// Greet returns the first line that a server sends, or as much of it as enough accepts. It then ends the session in the
// server's protocol, and closes the connection.
func Greet(ctx context.Context, c net.Conn, enough func(text string) bool) (text string, err error) {
	defer func() { _ = c.Close() }()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	for buffer := make([]byte, 512); err == nil && len(text) < len(buffer) && !strings.Contains(text, "\n") && (text == "" || !enough(text)); {
		var n int
		n, err = c.Read(buffer)
		text += string(buffer[:n])
	}
	if text == "" {
		return "", err
	}
	if g, known := services.FindGreeting(text); known {
		_ = c.SetDeadline(time.Now().Add(goodbyeTime))
		_, _ = io.WriteString(c, g.Goodbye+"\r\n")
		if tcp, ok := c.(*net.TCPConn); ok && g.Goodbye == services.SSHGoodbye {
			_ = tcp.CloseWrite()
		}
		_, _ = io.Copy(io.Discard, io.LimitReader(c, bodyMax)) // Unread data would turn the close into a reset.
	}
	text, _, _ = strings.Cut(text, "\n")
	return strings.TrimSuffix(text, "\r"), nil
}

// greeting judges the beginning of a connection. A restart would not help a server that has too many clients.
func greeting(ctx context.Context, c net.Conn, check monitor.Check) Result {
	text, err := Greet(ctx, c, func(text string) bool { return strings.HasPrefix(text, check.Expect) })
	switch g, known := services.FindGreeting(check.Expect); {
	case err != nil:
		return bad("%s sends no greeting: %v", check.Target, plain(err))
	case strings.HasPrefix(text, check.Expect):
		return Result{}
	case known && strings.HasPrefix(text, g.Busy):
		return says(monitor.Degraded, "%s refuses clients: %.100q", check.Target, text)
	}
	return bad("%s greets with %.100q instead of %q", check.Target, text, check.Expect)
}

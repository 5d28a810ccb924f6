package services

import (
	"slices"
	"strings"
)

// Greeting is how the servers of some protocols begin a connection.
type Greeting struct {
	Begins  string
	Goodbye string // This request ends the session without a login, so the server logs no error.
	Busy    string // A server that runs, but has no room for another client, begins with this.
}

// greetings are those of SMTP, LMTP and FTP; IMAP; POP3; NNTP; ManageSieve; and ssh.
var greetings = []Greeting{
	{"220", "QUIT", "421"}, {"* OK", "a LOGOUT", "* BYE"}, {"* PREAUTH", "a LOGOUT", "* BYE"}, {"+OK", "QUIT", "-ERR"}, {"200 ", "QUIT", "400"},
	{`"IMPLEMENTATION"`, "LOGOUT", "BYE"}, {"SSH-2.0", SSHGoodbye, "Exceeded MaxStartups"},
}

// SSHGoodbye is only the client's version. The client must then close its side, or sshd waits for a key exchange.
const SSHGoodbye = "SSH-2.0-heartbeat_check"

// FindGreeting returns the row for what a server has sent first, or for a part of that.
func FindGreeting(text string) (g Greeting, found bool) {
	if i := slices.IndexFunc(greetings, func(g Greeting) bool { return strings.HasPrefix(text, g.Begins[:min(len(g.Begins), 4)]) }); i >= 0 {
		return greetings[i], true
	}
	return g, false
}

// IsRandomPort reports whether a port is in the range from which Linux picks one for a program that names none.
func IsRandomPort(port uint16) bool { return port >= 32768 && port <= 60999 }

// GreetingOptions are those of the monitor that the verbs write for a greeting. Servers log each connection, so it is rare.
const GreetingOptions = "interval=1m timeout=10s kill=10s"

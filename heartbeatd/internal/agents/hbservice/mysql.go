package hbservice

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/audit"
)

// The first byte of a packet from the server.
const (
	mysqlOK       = 0
	mysqlGreeting = 10
	mysqlSwitch   = 0xfe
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

// mysqlHandshake answers the greeting as root without a password, and returns the server's reply.
func mysqlHandshake(c io.ReadWriter, plugin string) (string, error) {
	switch greeting, err := mysqlExchange(c, ""); {
	case err != nil:
		return "", err
	case greeting[0] == mysqlError: // For example, it has too many connections.
		return "", warningError(fmt.Sprintf("refuses clients: %.100q", greeting[min(3, len(greeting)):]))
	case greeting[0] != mysqlGreeting:
		return "", unexpected(greeting)
	}
	// The capabilities are LONG_PASSWORD, PROTOCOL_41, SECURE_CONNECTION and PLUGIN_AUTH.
	const capabilities, maxPacket, utf8 = "\x01\x82\x08\x00", "\x00\x00\x01\x00", "\x21"
	return mysqlExchange(c, mysqlPacket(1, capabilities+maxPacket+utf8+strings.Repeat("\x00", 23)+"root\x00\x00"+plugin+"\x00"))
}

// loginMySQL works if root is identified by the Unix socket, as the packages set it up. It leaves no trace.
func loginMySQL(c io.ReadWriter) error {
	answer, err := mysqlHandshake(c, "mysql_native_password")
	if err == nil && answer[0] == mysqlSwitch {
		answer, err = mysqlExchange(c, mysqlPacket(3, ""))
	}
	if err != nil || answer[0] != mysqlOK {
		return cmp.Or(err, unexpected(answer))
	}
	const quit = "\x01"
	_, err = io.WriteString(c, mysqlPacket(0, quit))
	return err
}

// greetMySQL offers an unknown plugin, and leaves when the server asks for another. Unlike a wrong password or a
// connection without a handshake, that is not logged.
func greetMySQL(c io.ReadWriter) error {
	_, err := mysqlHandshake(c, "hb_service")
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

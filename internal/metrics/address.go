package metrics

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// Address reads ADDRESS:PORT of a configuration file. If it is wrong, it says so, and what to write; port is the usual
// one of the program.
func Address(value string, port int) (address, wrong, write string) {
	if _, rest, ok := strings.Cut(value, "://"); ok {
		host, _, _ := strings.Cut(rest, "/")
		return "", fmt.Sprintf("%q is more than an address and a port", value), corrected(host, port)
	}
	var host, digits string
	if i := strings.LastIndexByte(value, ':'); i >= 0 && !isHost(strings.Trim(value, "[]")) {
		host, digits = value[:i], value[i+1:]
	} else if _, err := strconv.ParseUint(value, 10, 16); err == nil {
		return "", fmt.Sprintf("%q has no address", value), corrected("127.0.0.1:"+value, port)
	} else {
		return "", fmt.Sprintf("%q has no port", value), together(value, port)
	}
	if n, err := strconv.ParseUint(digits, 10, 16); err != nil || n == 0 {
		return "", fmt.Sprintf("%q is not a port from 1 to 65535", digits), together(host, port)
	} else if port = int(n); host == "" || host == "*" {
		return together("", port), "", ""
	}
	if bare := strings.TrimSuffix(strings.TrimPrefix(host, "["), "]"); !isHost(bare) || strings.Contains(bare, ":") != (len(bare)+2 == len(host)) {
		return "", fmt.Sprintf("%q is not a valid address", host), together(host, port)
	}
	return value, "", ""
}

// corrected is a value with its own mistakes taken out.
func corrected(value string, port int) string {
	if _, wrong, write := Address(value, port); wrong != "" {
		return write
	}
	return value
}

// together is an address with a port; what is none becomes that of the machine itself.
func together(host string, port int) string {
	host = strings.Trim(host, "[]")
	switch {
	case host != "" && !isHost(host):
		host = "127.0.0.1"
	case strings.Contains(host, ":"):
		host = "[" + host + "]"
	}
	return host + ":" + strconv.Itoa(port)
}

// isHost: an IP address, or what could be the name of a machine; whether it is one is seen when it is used.
func isHost(s string) bool {
	const letters, others = "abcdefghijklmnopqrstuvwxyz", "0123456789.-_"
	name, zone, _ := strings.Cut(s, "%")
	if strings.Trim(strings.ToLower(zone), letters+others) != "" {
		return false
	}
	if _, err := netip.ParseAddr(s); err == nil {
		return true
	}
	return name == s && strings.ContainsAny(strings.ToLower(s), letters) && strings.Trim(strings.ToLower(s), letters+others) == ""
}

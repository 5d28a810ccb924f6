package redact

import (
	"slices"
	"strings"
)

// kind says what the name of a parameter tells about its value.
type kind uint8

const (
	public kind = iota
	secret      // the value is a secret
	key         // the value is a secret unless it is the path of a file
	login       // the value may be USER:PASSWORD or USER%PASSWORD
)

var (
	// secretWords make a name secret wherever they stand in it.
	secretWords = []string{"password", "passwd", "passwort", "passphrase", "passcode", "secret", "token", "community"}
	// secretEndings and keyEndings count only at the end of a name: passno and keymap are public.
	secretEndings = []string{"pass", "pw", "psk", "pswd", "phrase"}
	keyEndings    = []string{"key", "keys", "pwd", "credential", "credentials", "creds", "private", "signature"}
	// publicEndings are names that say where a secret is or how it is used, and words that only look like an ending above.
	publicEndings = []string{
		"file", "path", "dir", "script", "cmd", "command", "prompt", "env", "type", "method", "timeout", "ttl", "length", "url",
		"bypass", "proxypass", "cgipass", "wsgipass", "compass", "monkey", "hotkey", "pubkey", "publickey", "hostkey",
	}
	secretNames = []string{"pin", "sig", "jwt", "bearer"}
	loginNames  = []string{"user", "username", "u", "auth", "authorization", "login", "userpwd", "proxyuser"}
)

// kindOf classifies a name. Letter case, separators and digits make no difference: API-Key2 is apikey.
func kindOf(name string) kind {
	name = strings.Map(func(r rune) rune {
		if r |= 'a' - 'A'; r < 'a' || r > 'z' {
			return -1
		}
		return r
	}, name)
	ends := func(s string) bool { return strings.HasSuffix(name, s) }
	switch {
	case slices.Contains(loginNames, name):
		return login
	case slices.ContainsFunc(publicEndings, ends):
		return public
	case name == "secrets": // The witness line of haext.cf names a file with it.
		return key
	case slices.ContainsFunc(secretWords, func(s string) bool { return strings.Contains(name, s) }),
		slices.ContainsFunc(secretEndings, ends), slices.Contains(secretNames, name):
		return secret
	case slices.ContainsFunc(keyEndings, ends):
		return key
	}
	return public
}

// switches are values that turn something on or off, as in use_token=yes, and the placeholder of examples.
var switches = []string{"yes", "no", "true", "false", "on", "off", "none", "..."}

// IsSecret reports whether the parameter NAME=VALUE is a secret or contains one.
func IsSecret(name, value string) bool {
	return len(Values(name, value)) > 0
}

// Values returns the secrets of the parameter NAME=VALUE: the whole value, or those inside it.
func Values(name, value string) []string {
	if kindOf(name).hides(value) {
		return []string{value}
	}
	return Find(name + "=" + value)
}

// hides reports whether all of a value is secret.
func (k kind) hides(value string) bool {
	if value == "" || slices.Contains(switches, value) {
		return false
	}
	return k == secret || k == key && !isPath(value)
}

// isPath tells a file name from a key in Base64, which can begin with a slash too.
func isPath(s string) bool {
	return strings.HasPrefix(s, "/") && !strings.ContainsAny(s, "+=")
}

package config

import (
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/internal/redact"
)

// SecretSuffix ends the name of a file that has only secrets. Such files are part of the configuration in drbd.d,
// and beside ha.cf if their name begins with fence.
const SecretSuffix = ".secret"

// IsSecretFile reports whether a file has that suffix.
func IsSecretFile(name string) bool { return strings.HasSuffix(name, SecretSuffix) }

// Secrets returns the secrets of this configuration, for redacting what is logged, shown or sent.
func (c *Config) Secrets() *redact.Set {
	var names, secrets []string
	if c.HA != nil {
		names = append(names, c.HA.Nodes...)
		for _, m := range c.HA.Media {
			names = append(names, m.Link)
		}
		for _, s := range c.HA.Stonith {
			secrets = append(secrets, s.Device.Secrets()...)
		}
		for _, kv := range c.HA.Env {
			secrets = append(secrets, redact.Values(kv.Name, kv.Value)...)
			secrets = append(secrets, redact.URLTokens(kv.Value)...)
		}
	}
	if c.Resources != nil {
		for _, g := range c.Resources.Groups {
			names = append(names, g.Name)
			for _, r := range g.Resources {
				names = append(names, r.Raw)
			}
		}
	}
	if c.Keys != nil {
		for _, k := range c.Keys.ByNum {
			// No script is given the key. If it is an ordinary word, replacing that word would only give it away.
			if redact.IsDistinctive(string(k.Secret)) {
				secrets = append(secrets, string(k.Secret))
			}
		}
	}
	for _, m := range c.Monitors {
		secrets = append(secrets, commandSecrets(CheckText(m.Check))...)
	}
	if c.Ext != nil {
		for _, a := range c.Ext.Alerts {
			secrets = append(secrets, commandSecrets(strings.Join(a.words(), " "))...)
		}
		for _, b := range c.Ext.Backups {
			secrets = append(secrets, b.secrets()...)
		}
		for _, a := range c.Ext.Announces {
			secrets = append(secrets, commandSecrets(strings.Join(a.Program, " "))...)
		}
	}
	return redact.New(names, secrets)
}

// redacted removes secrets from findings, which quote the words that they are about.
func (fs Findings) redacted(c *Config) Findings {
	if len(fs) == 0 {
		return fs
	}
	secrets := c.Secrets()
	for i := range fs {
		f := &fs[i]
		f.Text, f.Remedy, f.Original = secrets.Text(f.Text), secrets.Text(f.Remedy), slices.Clone(f.Original)
		for j, line := range f.Original {
			f.Original[j] = secrets.Text(line)
		}
	}
	return fs
}

// passwordOption matches the short options with which Nagios plugins and database clients take a password. They take
// port numbers and paths too, which are not matched.
var passwordOption = regexp.MustCompile(`(\s-[pP]\s*|\s-[ab]\s*'?[^\s:]+:)('[^']*'|"[^"]*"|\d*[^\s\d/-]\S*)`)

// commandSecrets returns the secrets on the command line of a check or an alert program.
func commandSecrets(line string) []string {
	secrets := append(redact.Find(line), redact.URLTokens(line)...)
	for _, m := range passwordOption.FindAllStringSubmatch(line, -1) {
		secrets = append(secrets, strings.Trim(m[2], `'"`))
	}
	return secrets
}

// quotedAssignment matches an argument such as 'PASSPHRASE=two words'.
var quotedAssignment = regexp.MustCompile(`'[\w-]+=[^']*'|"[\w-]+=[^"]*"`)

func redactQuotedAssignment(arg string) string {
	quote := arg[:1]
	if name, value, _ := strings.Cut(arg[1:len(arg)-1], "="); slices.Contains(redact.Values(name, value), value) {
		return quote + name + "=" + redact.Mark + quote
	}
	return arg
}

// sharedSecret matches the option of drbd.conf. Comments and line breaks may stand before its value.
var sharedSecret = regexp.MustCompile(`(shared-secret(?:\s|#[^\n]*\n)*)("(?:[^"\\\n]|\\.)*"?|[^\s;#]+)`)

// secretLine is a line of a file that has only secrets. Only an expected name is shown, because the name may be missing.
var secretLine = regexp.MustCompile(`(?m)^(passw(?:or)?d=|shared-secret )?.+$`)

// RedactFile returns the text of a configuration file without its secrets, line for line. name is ha.cf, haresources,
// authkeys, haext.cf, a name that begins with drbd, or one with SecretSuffix.
func RedactFile(name, text string) string {
	if IsSecretFile(name) {
		return secretLine.ReplaceAllString(text, "${1}"+redact.Mark)
	}
	if strings.HasPrefix(name, "drbd") {
		text = sharedSecret.ReplaceAllString(text, `${1}"`+redact.Mark+`"`)
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		switch name {
		case AuthkeysName:
			line = redactAuthWords(line, 0)
		case HACfName:
			line = redactStonithLine(line)
		case ExtName:
			line = quotedAssignment.ReplaceAllStringFunc(line, redactQuotedAssignment)
			line = passwordOption.ReplaceAllString(line, "${1}"+redact.Mark)
		}
		lines[i] = redact.Word(line)
	}
	return strings.Join(lines, "\n")
}

// HasSecrets reports whether RedactFile would hide something.
func HasSecrets(name, text string) bool { return RedactFile(name, text) != text }

// stonithHead is a stonith_host line up to the device's parameters, also one that is commented out.
var stonithHead = regexp.MustCompile(`(?i)^[\s#]*stonith_host\s+\S+\s+\S+`)

// redactStonithLine hides the secret parameters of a fence device. It also hides all values without a name, because only
// the plugin knows which of them is the password.
func redactStonithLine(line string) string {
	head := stonithHead.FindString(line)
	if head == "" {
		return line
	}
	params := line[len(head):]
	var b strings.Builder
	done, unclosed := 0, false
	for _, w := range fence.Words(params) {
		if w.Text[0] == '#' && !unclosed {
			break
		}
		b.WriteString(params[done:w.Offset])
		done = w.Offset + len(w.Text)
		switch p, named := w.Param(""); {
		case !named, unclosed, strings.Trim(p.Value, "=") == "" && len(p.Name) > 12: // Base64 ends with =
			b.WriteString(redact.Mark)
		case redact.IsSecret(p.Name, strings.Trim(p.Value, `'"`)):
			b.WriteString(p.Name + "=" + redact.Mark)
			unclosed = !w.Quoted && strings.IndexAny(p.Value, `'"`) == 0 // the rest of the line may belong to it
		default:
			b.WriteString(w.Text)
		}
	}
	return head + b.String() + params[done:]
}

var (
	authWord   = regexp.MustCompile(`\S+`)
	authSyntax = regexp.MustCompile(`^(?i)(auth)?[-+]?\d{0,2}((hmac-?)?(sha|md|crc)-?\d{0,3})?$`)
)

// minKey is the length below which a word is taken for a typing error. A key that short can be guessed from one packet.
const minKey = 6

// redactAuthLine hides what may be the key in a line of authkeys that has a mistake. Other words stay, so that the
// messages for them remain those of Heartbeat.
func redactAuthLine(line string) string { return redactAuthWords(line, minKey) }

// redactAuthWords hides all words from the given length on that are not part of the file's syntax.
func redactAuthWords(line string, from int) string {
	return authWord.ReplaceAllStringFunc(line, func(word string) string {
		if len(word) < from || authSyntax.MatchString(word) {
			return word
		}
		return redact.Mark
	})
}

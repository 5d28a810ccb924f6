package report

import (
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/filetext"
	"example.org/classicha.git/internal/redact"
)

// An archive leaves the site, so this file hides more than the status and the logs do.
var (
	comment = regexp.MustCompile(`#.*`)
	// Any part of a URL except its host can be a token, as in the address of a webhook.
	urlUser = regexp.MustCompile(`(://)[^\s/"'@]+@`)
	urlPath = regexp.MustCompile(`(://[^\s/?"'\\]+[/?])(?:[^\s"'\\]|\\u00)+`)
	// longWord is a possible token among the arguments of an unknown program.
	longWord = regexp.MustCompile(`[A-Za-z0-9]{20,}`)
	groupKey = regexp.MustCompile(`("home":"[^"]*",)"key"(:)|"key"(:"[^"]*","home":)`)
	keyLine  = regexp.MustCompile(`(?m)^[# \t]*\d+[ \t]*[A-Za-z]\S*[ \t]+(.*\S)`)
)

// Mask hides the secrets that their context reveals. It applies the rules of every file, because a log can quote any
// of them, and a command line can stand in any of them.
func Mask(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if at := strings.Index(line, "stonith_host"); at > 0 {
			lines[i] = line[:at] + config.RedactFile(config.HACfName, line[at:])
		}
	}
	text = strings.Join(lines, "\n")
	for _, syntax := range []string{config.HACfName, "drbd.conf", config.ExtName} {
		text = config.RedactFile(syntax, text)
	}
	return urlPath.ReplaceAllString(urlUser.ReplaceAllString(text, "${1}"+redact.Mark+"@"), "${1}"+redact.Mark)
}

// hidden returns what Mask has replaced in a line.
func hidden(line, masked string) []string {
	if line == masked {
		return nil
	}
	pattern := strings.NewReplacer(`"`+redact.Mark+`"`, "(.*?)", redact.Mark, "(.*?)").Replace(regexp.QuoteMeta(masked))
	if re, err := regexp.Compile("^" + pattern + "$"); err == nil {
		if m := re.FindStringSubmatch(line); m != nil {
			return m[1:]
		}
	}
	return strings.Fields(line)
}

// secretsOfConfig returns the secrets of a configuration file, including those of lines that are commented out.
func secretsOfConfig(text string) []string {
	found, masked := redact.Find(text), strings.Split(Mask(text), "\n")
	for i, line := range strings.Split(text, "\n") {
		values := hidden(line, masked[min(i, len(masked)-1)])
		if strings.Contains(line, "://") {
			values = append(values, distinctiveWords(strings.Join(values, " "), "/?&=:")...)
		}
		// The words of a comment or of a URL's path are mostly ordinary ones, which the logs must keep.
		if strings.HasPrefix(strings.TrimSpace(line), "#") || strings.Contains(line, "://") {
			values = slices.DeleteFunc(values, func(v string) bool { return !redact.IsDistinctive(v) })
		}
		for _, value := range values {
			found = append(found, strings.Trim(value, `"'`))
		}
	}
	return append(found, longWord.FindAllString(text, -1)...)
}

func distinctiveWords(text, separators string) []string {
	words := strings.FieldsFunc(text, func(r rune) bool { return r <= ' ' || strings.ContainsRune(separators, r) })
	return slices.DeleteFunc(words, func(w string) bool { return !redact.IsDistinctive(w) })
}

func secretsOf(class, name, text string) (found []string) {
	switch base := path.Base(name); {
	case class == "text":
		return nil
	case strings.Contains(base, config.AuthkeysName):
		for _, m := range keyLine.FindAllStringSubmatch(text, -1) {
			found = append(append(found, m[1]), distinctiveWords(m[1], "")...)
		}
		return found
	case class == "config", strings.Contains(name, "/changes/"), strings.Contains(base, ".cf"), strings.HasPrefix(base, config.HaresourcesName):
		return secretsOfConfig(text)
	}
	// This is a file with a token, a key or the parameters of a fence device.
	return slices.Concat(redact.Find(text), distinctiveWords(text, `"';`), []string{strings.TrimSpace(text)})
}

// learn returns the secrets of all nodes.
func learn(nodes []Node) *redact.Set {
	var names, secrets []string
	for _, n := range nodes {
		names = append(names, n.Name)
		for _, p := range n.Parts {
			secrets = append(secrets, secretsOf(p.Class, p.Name, validText(p.Text))...)
		}
	}
	return redact.New(names, slices.DeleteFunc(secrets, func(s string) bool {
		_, err := netip.ParseAddr(s) // The parameters of a fence device include its address.
		return err == nil
	}))
}

// validText lets the rules see the secrets in a file from another editor, also in one that the parsers refuse.
func validText(text string) string {
	text = strings.NewReplacer("\ufeff", "", "\x00", "", "\u00a0", " ").Replace(string(filetext.Decode([]byte(text))))
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.ToValidUTF8(text, "?"))
}

// clean returns a text without secrets. A configuration file loses the text of its comments, in which no rule can
// recognise a password, but keeps its line numbers.
func clean(secrets *redact.Set, class, text string) string {
	text = validText(text)
	if class == "config" {
		return comment.ReplaceAllString(secrets.Output(Mask(text)), "#")
	}
	// The key of a group is its first resource, and no secret. It has another name while the rules are applied.
	lines := strings.Split(secrets.Output(groupKey.ReplaceAllString(text, `${1}"first resource"${2}${3}`)), "\n")
	for i, line := range lines {
		lines[i] = strings.ReplaceAll(Mask(line), `"first resource":`, `"key":`)
	}
	return strings.Join(lines, "\n")
}

package redact

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Set knows the secrets of one configuration. It does not change after New. A nil Set knows none, and still redacts
// what Text does.
type Set struct {
	private map[string]string // resource by its public name
	// inText replaces resources and distinctive secrets. inOutput also replaces secrets that are ordinary words.
	inText, inOutput literals
}

// minSecret is the length below which a secret is only recognised by its context: it would match by accident.
const minSecret = 4

// New returns the Set for a configuration. names are the words by which nodes and resources are known, in the order of
// their files; secrets are further values, such as keys. The Set is nil if there is no secret.
//
// Resources that differ only in a secret get a number (REDACTED, REDACTED-2). A hash would tell them apart too, but would
// let a reader test guesses.
func New(names, secrets []string) *Set {
	s := &Set{private: map[string]string{}}
	public := map[string]string{}
	twins := map[string]int{}
	var shown strings.Builder
	secrets = slices.Clone(secrets)
	for _, name := range names {
		spans := scanner{name, false}.spans()
		redacted := replace(name, spans, Mark)
		shown.WriteString(redacted + "\n")
		if len(spans) == 0 || len(name) < minSecret || public[name] != "" {
			continue
		}
		if twins[redacted]++; twins[redacted] > 1 {
			redacted = replace(name, spans, Mark+"-"+strconv.Itoa(twins[redacted]))
		}
		public[name], s.private[redacted] = redacted, name
		s.inText.add(name, redacted)
		s.inOutput.add(name, redacted)
		secrets = append(secrets, Find(name)...)
	}
	for _, secret := range spellings(secrets) {
		// Replacing a password that is also a public name would damage the name and give the password away.
		if len(secret) < minSecret || strings.Contains(shown.String(), secret) || strings.Contains(Mark, secret) {
			continue
		}
		s.inOutput.add(secret, Mark)
		if IsDistinctive(secret) {
			s.inText.add(secret, Mark)
		}
	}
	if len(s.inOutput) == 0 {
		return nil
	}
	s.inText.sort()
	s.inOutput.sort()
	return s
}

// spellings adds the forms in which a program may print a secret.
func spellings(secrets []string) (all []string) {
	for _, s := range secrets {
		first, _, _ := strings.Cut(s, ",") // the rest may be mount options without values
		decoded, _ := url.PathUnescape(s)
		quoted := strconv.Quote(s)
		all = append(all, s, first, decoded, quoted[1:len(quoted)-1])
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// IsDistinctive reports whether a secret is unlikely to be a word or number of our own messages.
func IsDistinctive(s string) bool {
	return len(s) >= 14 || len(s) >= 6 && strings.Trim(s[1:], "abcdefghijklmnopqrstuvwxyz") != ""
}

// Text redacts a name, or a message of our own.
func (s *Set) Text(text string) string {
	if s != nil {
		text = s.inText.replace(text)
	}
	return Text(text)
}

// Output redacts what another program has printed. Unlike Text it also replaces a secret that is an ordinary word.
func (s *Set) Output(text string) string {
	if s != nil {
		text = s.inOutput.replace(text)
	}
	return Text(text)
}

// Resolve returns the resource that has this public name. Any other name is returned as it is.
func (s *Set) Resolve(name string) string {
	if s == nil {
		return name
	}
	return cmp.Or(s.private[name], name)
}

// literals are strings with their replacements, grouped by their first minSecret bytes, the longest first.
type literals map[string][][2]string

func (l *literals) add(old, with string) {
	if *l == nil {
		*l = literals{}
	}
	head := old[:minSecret]
	(*l)[head] = append((*l)[head], [2]string{old, with})
}

func (l literals) sort() {
	for _, list := range l {
		slices.SortStableFunc(list, func(a, b [2]string) int { return len(b[0]) - len(a[0]) })
	}
}

// embedded is the length from which a secret is also replaced inside a longer word, as in -pSECRET.
const embedded = 7

func (l literals) replace(s string) string {
	if len(l) == 0 {
		return s
	}
	var b strings.Builder
	done := 0
	for i := 0; i+minSecret <= len(s); i++ {
		for _, pair := range l[s[i:i+minSecret]] {
			end := i + len(pair[0])
			if !strings.HasPrefix(s[i:], pair[0]) {
				continue
			}
			// A password such as "secret" must not erase the name by which another secret is recognised.
			if strings.HasPrefix(s[end:], "=") && !IsDistinctive(pair[0]) {
				continue
			}
			if inWord := i > 0 && isAlnum(s[i-1]) || end < len(s) && isAlnum(s[end]); inWord && end-i < embedded {
				continue
			}
			b.WriteString(s[done:i] + pair[1])
			done, i = end, end-1
			break
		}
	}
	if done == 0 {
		return s
	}
	return b.String() + s[done:]
}

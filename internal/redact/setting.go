package redact

import (
	"regexp"
	"strings"
)

var (
	settingName = regexp.MustCompile(`([A-Za-z_][\w.-]*)['"\]]*[\s:=,>(]+['"]?`)
	// These have no name of a secret that Word would accept: a command that prints one, and USER:PASSWORD@ without a scheme.
	secretCommand = regexp.MustCompile(`(?i)(pass(?:word|phrase)_?(?:command|cmd)[\s:=]+).*`)
	bareLogin     = regexp.MustCompile(`((?:^|[\s='"])[\w.-]+:)[^\s:/@][^\s@]*@`)
	longWord      = regexp.MustCompile(`[A-Za-z0-9+]{20,}`)
)

// Setting is Word for a line of any program's configuration, whose syntax is unknown. It hides all that follows the name
// of a secret, and each word that may be a token.
func Setting(line string) string {
	for _, at := range settingName.FindAllStringSubmatchIndex(line, -1) {
		value, _, _ := strings.Cut(line[at[1]:], " ")
		if kindOf(line[at[2]:at[3]]).hides(strings.TrimRight(value, `;"'`)) {
			line = line[:at[1]] + Mark
			break
		}
	}
	line = bareLogin.ReplaceAllString(secretCommand.ReplaceAllString(line, "${1}"+Mark), "${1}"+Mark+"@")
	for _, token := range URLTokens(line) {
		line = strings.ReplaceAll(line, token, Mark)
	}
	return longWord.ReplaceAllStringFunc(Word(line), func(word string) string {
		if strings.ContainsAny(word, "0123456789") {
			return Mark
		}
		return word
	})
}

package drbdadm

import (
	"strings"

	"example.org/classicha.git/drbdd/status"
)

// quoteLine is a command line for -d and -v.
func quoteLine(argv []string) string {
	words := make([]string, len(argv))
	for i, a := range argv {
		words[i] = status.ShellWord(a)
	}
	return strings.Join(words, " ")
}

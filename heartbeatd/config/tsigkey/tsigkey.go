// Package tsigkey parses a TSIG key in the format of named.conf, as BIND's tsig-keygen writes it:
//
//	key "cluster" {
//		algorithm hmac-sha256;
//		secret "BASE64";
//	};
//
// No error quotes the file, because any word of a damaged file may be the secret. The package is pure.
package tsigkey

import (
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Key is a TSIG key. Name and Algorithm are in lower case and end with a dot.
type Key struct {
	Name, Algorithm string
	Secret          string // in Base64
}

var algorithms = []string{"hmac-sha1", "hmac-sha224", "hmac-sha256", "hmac-sha384", "hmac-sha512"}

// token matches, in this order, a string, the three kinds of comments, a punctuation mark and a word.
var token = regexp.MustCompile(`"[^"]*"|#.*|//.*|/\*(?s:.*?)\*/|[{};"]|[^\s{};"]+`)

const validName = `^([a-z0-9_-]{1,63}\.)+$`

const longestName = 254

var errSyntax = errors.New(`it does not contain exactly one statement key "NAME" { algorithm ALGORITHM; secret "SECRET"; };`)

// Parse reads a file that contains one key.
func Parse(data []byte) (Key, error) {
	words := slices.DeleteFunc(token.FindAllString(string(data), -1), func(w string) bool {
		return strings.HasPrefix(w, "#") || strings.HasPrefix(w, "//") || strings.HasPrefix(w, "/*")
	})
	shape := []string{"key", "", "{", "", "", ";", "", "", ";", "}", ";"}
	if !slices.EqualFunc(words, shape, func(w, want string) bool { return want == "" || strings.EqualFold(w, want) }) {
		return Key{}, errSyntax
	}
	value := func(i int) string { return strings.Trim(words[i], `"`) }
	fields := map[string]string{strings.ToLower(words[3]): value(4), strings.ToLower(words[6]): value(7)}
	name := strings.TrimSuffix(strings.ToLower(value(1)), ".") + "."
	algorithm, secret := strings.ToLower(fields["algorithm"]), strings.Join(strings.Fields(fields["secret"]), "")
	if algorithm == "" || secret == "" {
		return Key{}, errSyntax
	}
	if !regexp.MustCompile(validName).MatchString(name) || len(name) > longestName {
		return Key{}, errors.New("the key's name is not a valid DNS name")
	}
	if !slices.Contains(algorithms, algorithm) {
		return Key{}, fmt.Errorf("the algorithm is not one of %s", strings.Join(algorithms, ", "))
	}
	if _, err := base64.StdEncoding.DecodeString(secret); err != nil {
		return Key{}, errors.New("the secret is not valid Base64")
	}
	return Key{Name: name, Algorithm: algorithm + ".", Secret: secret}, nil
}

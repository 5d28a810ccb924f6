package config

import (
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"strconv"
	"strings"
)

// This file is the directive proofs_exclude of haext.cf.

func parseProofsExclude(e *Ext, _, rest token, at func(token) Pos) (args []string, fs Findings) {
	const remedy = `write a port, a virtual IP, ADDRESS:PORT, [IPV6-ADDRESS]:PORT, an absolute path, bond:INTERFACE, tls:PORT, fsck:DIRECTORY, status:RESOURCE, "route", "owners" or "failover"`
	var excluded []string
	for _, w := range exclusionWords(rest) {
		word, ok := canonicalExclusion(w.text)
		if !ok {
			return nil, extFail(at(w), fmt.Sprintf("proofs_exclude: %q is not a port, an address or a path", w.text), remedy)
		}
		if why := doubtfulExclusion(w.text); why != "" { // Such a line has been accepted before, and must not prevent a start.
			fs = append(fs, Finding{Level: Warn, Stage: StageExt, Pos: at(w), Text: fmt.Sprintf("proofs_exclude: %q %s", w.text, why), Remedy: "name each path or address, with blanks between them"})
		}
		args, excluded = append(args, exclusionArgument(word)), append(excluded, word)
	}
	if args == nil {
		return nil, extFail(at(rest), "proofs_exclude: the value is missing", remedy)
	}
	e.ProofsExclude = append(e.ProofsExclude, excluded...)
	return args, fs
}

// exclusionWord has quotes only if it begins with one. Elsewhere they have always been a part of the path.
var (
	exclusionWord = regexp.MustCompile(`((?:'[^']*'|"[^"]*")+)(?:[ \t]|$)|[^ \t]+`)
	quotedPart    = regexp.MustCompile(`'([^']*)'|"([^"]*)"`)
)

func exclusionWords(rest token) (list []token) {
	for _, m := range exclusionWord.FindAllStringSubmatchIndex(rest.text, -1) {
		w := words(rest.text[m[0]:m[1]], " \t", rest.col+m[0])[0]
		if m[2] >= 0 {
			w.text = quotedPart.ReplaceAllString(rest.text[m[2]:m[3]], "$1$2")
		}
		list = append(list, w)
	}
	return list
}

func exclusionArgument(word string) string {
	if strings.ContainsAny(word, " \t#") {
		return pathArgument(word)
	}
	return word
}

// ExcludeLine returns the line of haext.cf that lists these words under proofs_exclude.
func ExcludeLine(words ...string) string {
	return writeLine("proofs_exclude", words, exclusionArgument)
}

func doubtfulExclusion(word string) string {
	if p, err := netip.ParsePrefix(word); err == nil && p == p.Masked() && p.Bits() < p.Addr().BitLen()-1 {
		return "is a network, and excludes none of its hosts"
	}
	if strings.ContainsAny(word, ",;{") {
		return "is taken as one name, and not as a list"
	}
	return ""
}

// canonicalExclusion spells a word as the status prints it, so that exclusions can be compared as text.
func canonicalExclusion(word string) (string, bool) {
	if port, err := strconv.ParseUint(word, 10, 16); err == nil {
		return strconv.FormatUint(port, 10), port > 0
	}
	if at, err := netip.ParseAddrPort(word); err == nil {
		return at.String(), at.Port() > 0
	}
	if ip, err := netip.ParseAddr(word); err == nil {
		return ip.String(), true
	}
	if prefix, err := netip.ParsePrefix(word); err == nil { // This is how haresources has a virtual IP.
		return prefix.Addr().String(), true
	}
	keyword, value, hasValue := strings.Cut(word, ":")
	switch keyword = strings.ToLower(keyword); keyword {
	case "bond", "status":
		return keyword + ":" + value, value != ""
	case "tls":
		port, err := strconv.ParseUint(value, 10, 16)
		return "tls:" + strconv.FormatUint(port, 10), err == nil && port > 0
	case "fsck":
		return "fsck:" + path.Clean(value), path.IsAbs(value)
	case "failover", "route", "owners":
		return keyword, !hasValue
	}
	return path.Clean(word), path.IsAbs(word)
}

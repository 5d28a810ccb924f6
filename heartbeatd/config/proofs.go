package config

import (
	"fmt"
	"net/netip"
	"path"
	"strconv"
	"strings"
)

// This file is the directive proofs_exclude of haext.cf.

func parseProofsExclude(e *Ext, _, rest token, at func(token) Pos) (args []string, fs Findings) {
	const remedy = `write a port, a virtual IP, ADDRESS:PORT, [IPV6-ADDRESS]:PORT, an absolute path, bond:INTERFACE, tls:PORT, fsck:DIRECTORY, "route" or "failover"`
	for _, w := range words(rest.text, " \t", rest.col) {
		word, ok := canonicalExclusion(w.text)
		if !ok {
			return nil, extFail(at(w), fmt.Sprintf("proofs_exclude: %q is not a port, an address or a path", w.text), remedy)
		}
		if why := doubtfulExclusion(w.text); why != "" { // Such a line has been accepted before, and must not prevent a start.
			fs = append(fs, Finding{Level: Warn, Stage: StageExt, Pos: at(w), Text: fmt.Sprintf("proofs_exclude: %q %s", w.text, why), Remedy: "name each path or address, with blanks between them"})
		}
		args = append(args, word)
	}
	if args == nil {
		return nil, extFail(at(rest), "proofs_exclude: the value is missing", remedy)
	}
	e.ProofsExclude = append(e.ProofsExclude, args...)
	return args, fs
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
	if name, ok := strings.CutPrefix(word, "bond:"); ok {
		return word, name != ""
	}
	if number, ok := strings.CutPrefix(word, "tls:"); ok {
		port, err := strconv.ParseUint(number, 10, 16)
		return "tls:" + strconv.FormatUint(port, 10), err == nil && port > 0
	}
	if dir, ok := strings.CutPrefix(word, "fsck:"); ok {
		return "fsck:" + path.Clean(dir), path.IsAbs(dir)
	}
	return path.Clean(word), path.IsAbs(word) || word == "failover" || word == "route"
}

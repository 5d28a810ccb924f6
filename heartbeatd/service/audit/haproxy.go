package audit

import (
	"maps"
	"path"
	"strings"
)

// This file finds the certificates and keys of HAProxy, whose names may be relative to a base directory.

// haproxyBases has the setting that completes a relative path, for each keyword that names a file.
var haproxyBases = map[string]string{
	"crt": "crt-base", "default-crt": "crt-base", "issuer": "crt-base", "key": "key-base", "ca-file": "ca-base", "ca-verify-file": "ca-base",
}

// haproxyTLS is what the configuration says about certificates.
type haproxyTLS struct {
	files []string // These are PEM files, directories of them, and lists.
	names []string // These are the SNI filters of the lists.
}

func (a *audit) haproxyTLS(s service, configuration []string) (h haproxyTLS) {
	global := map[string]string{}
	var store map[string]string // These are the bases of the last crt-store, until a global section follows.
	for _, file := range a.configFiles(configuration) {
		for line := range strings.Lines(a.readFor(s, file)) {
			words := splitWords(line)
			switch {
			case len(words) == 0:
			case words[0] == "global":
				store = nil
			case words[0] == "crt-store":
				store = maps.Clone(global)
			case len(words) == 2 && strings.HasSuffix(words[0], "-base") && store == nil:
				global[words[0]] = words[1]
			case len(words) == 2 && strings.HasSuffix(words[0], "-base"):
				store[words[0]] = below(global[words[0]], words[1])
			case words[0] == "load":
				h.files = append(h.files, a.haproxyFiles(words, store)...)
			default:
				h.files = append(h.files, a.haproxyFiles(words, global)...)
				for i, word := range words[1:] {
					if words[i] == "crt-list" && path.IsAbs(word) {
						a.readCrtList(s, path.Clean(word), global, &h)
					}
				}
			}
		}
	}
	return h
}

// readCrtList reads lines of the form FILE [OPTIONS] FILTER..., in which the options have brackets.
func (a *audit) readCrtList(s service, file string, bases map[string]string, h *haproxyTLS) {
	h.files = append(h.files, file)
	for line := range strings.Lines(a.readFor(s, file)) {
		before, rest, _ := strings.Cut(line, "[")
		options, after, _ := strings.Cut(rest, "]")
		if words := splitWords(before + " " + after); len(words) > 0 {
			h.files = append(h.files, a.haproxyFiles(append([]string{"crt", words[0]}, splitWords(options)...), bases)...)
			h.names = append(h.names, words[1:]...)
		}
	}
}

// haproxyFiles returns the files that the words of a line name, and those that HAProxy looks for beside a certificate.
// A reference to a crt-store names none.
func (a *audit) haproxyFiles(words []string, bases map[string]string) (files []string) {
	for i := 1; i < len(words); i++ {
		setting, namesFile := haproxyBases[words[i-1]]
		if !namesFile {
			continue
		}
		switch name := below(bases[setting], words[i]); {
		case !path.IsAbs(name):
		case setting == "crt-base" && a.isDir(name):
			files = append(files, name)
		case setting == "crt-base":
			files = append(files, a.onlyPEM(name, name+".key", strings.TrimSuffix(name, ".crt")+".key", name+".issuer",
				name+".rsa", name+".rsa.key", name+".ecdsa", name+".ecdsa.key")...)
		default:
			files = append(files, a.onlyPEM(name)...)
		}
	}
	return files
}

// below completes a relative path.
func below(base, name string) string {
	if path.IsAbs(name) {
		return path.Clean(name)
	}
	return path.Join(base, name)
}

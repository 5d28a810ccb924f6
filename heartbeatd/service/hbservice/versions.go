package hbservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/internal/proc"
)

// This file finds the versions of the installed databases, and of the libraries with which PostgreSQL sorts text.

// programDirs are where packages and the vendors' archives put a server. The first one has the usual program.
var programDirs = []string{"/usr/sbin", "/usr/libexec", "/usr/bin", "/usr/lib/postgresql/*/bin", "/usr/pgsql-*/bin", "/usr/local/sbin", "/usr/local/bin", "/usr/local/*/bin"}

// Installation is what a node has for some resources.
type Installation struct {
	Stamp    string // It changes with the programs and the libraries.
	Versions []services.Version
	Error    string
}

// Installed runs the programs below root only if something has changed since last. root is "/".
func Installed(ctx context.Context, root string, words []string, last Installation) (found Installation) {
	programs := map[string][]string{}
	found.Stamp = stampOf(filepath.Join(root, "etc/ld.so.cache"))
	for _, word := range words {
		programs[word] = programsOf(root, services.Find(word))
		found.Stamp += stampOf(programs[word]...)
	}
	clusters := clustersOf(root, words)
	found.Stamp += fmt.Sprint(clusters)
	if found.Stamp == last.Stamp && last.Error == "" {
		return last
	}
	for _, word := range words {
		for _, program := range programs[word] {
			versions, err := versionsOf(ctx, services.Find(word), program)
			if err != nil {
				found.Error = err.Error()
			}
			found.Versions = appendNew(found.Versions, versions...)
		}
	}
	if len(found.Versions) > 0 {
		found.Versions = append(found.Versions, clusters...)
	}
	return found
}

func appendNew[T comparable](list []T, more ...T) []T {
	for _, item := range more {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}

func stampOf(files ...string) (stamp string) {
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			stamp += fmt.Sprintln(file, info.Size(), info.ModTime().UnixNano())
		}
	}
	return stamp
}

// programsOf returns all servers of PostgreSQL, whose versions are installed side by side, and otherwise the usual one.
func programsOf(root string, row *services.Service) (list []string) {
	for name := range strings.SplitSeq(row.Process, "|") {
		for _, dir := range programDirs {
			found, _ := filepath.Glob(filepath.Join(root, dir, name))
			list = append(list, found...)
		}
		if len(list) > 0 && row.Instances {
			return list
		} else if len(list) > 0 {
			return list[:1]
		}
	}
	return nil
}

var icuLibrary = regexp.MustCompile(`libicui18n\.so\.(\d{1,4})`)

func versionsOf(ctx context.Context, row *services.Service, program string) ([]services.Version, error) {
	const limit = 10 * time.Second
	printed, err := proc.Output(ctx, limit, program, "--version")
	major := row.MajorIn(printed)
	if major == "" {
		return nil, fmt.Errorf("%s --version: %w", program, cmp.Or(err, errors.New("it prints no version")))
	}
	list := []services.Version{{Name: filepath.Base(program), Number: major}}
	if !row.Instances {
		return list, nil
	}
	if printed, err := proc.Output(ctx, limit, "getconf", "GNU_LIBC_VERSION"); err == nil { // Another C library has no version.
		list = append(list, services.OfGlibc(strings.TrimSpace(strings.TrimPrefix(printed, services.Glibc)))...)
	}
	code, err := os.ReadFile(filepath.Clean(program))
	if m := icuLibrary.FindSubmatch(code); m != nil {
		list = append(list, services.Version{Name: services.ICUOf(major), Number: string(m[1])})
	}
	return list, err
}

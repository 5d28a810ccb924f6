// Package startlog finds the line with which a service has explained its failed start.
package startlog

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/internal/wording"
)

// Dir has the logs of the services.
const Dir = "/var/log"

const (
	readLimit = time.Second
	maxFiles  = 200
	maxNew    = 32 << 10 // bytes of each file
)

// Files are the log files of a service, and their sizes before its start. Older lines would explain an older failure.
type Files struct {
	pattern string
	sizes   map[string]int64
}

var firstWord = regexp.MustCompile(`^[a-zA-Z]{3,}`)

// Before finds the logs by convention: their name, or that of their directory, begins like the name of the service.
func Before(dir, service string) Files {
	name := firstWord.FindString(service)
	if name == "" {
		return Files{}
	}
	f := Files{pattern: filepath.Join(dir, name+"*")}
	return promptly(func() Files { return Files{f.pattern, f.measure()} })
}

// promptly returns the zero value if read is slow, so that a hung /var/log does not hold up a failover.
func promptly[T any](read func() T) (result T) {
	done := make(chan T, 1)
	go func() { done <- read() }()
	select {
	case result = <-done:
	case <-time.After(readLimit):
	}
	return result
}

// measure leaves out access logs, whose text comes from clients.
func (f Files) measure() map[string]int64 {
	sizes := map[string]int64{}
	if f.pattern == "" {
		return sizes
	}
	direct, _ := filepath.Glob(f.pattern + "log")
	nested, _ := filepath.Glob(f.pattern + "/*log")
	names := slices.DeleteFunc(append(direct, nested...), func(name string) bool { return strings.Contains(filepath.Base(name), "access") })
	for _, name := range names[:min(len(names), maxFiles)] {
		if info, err := os.Lstat(name); err == nil && info.Mode().IsRegular() {
			sizes[name] = info.Size()
		}
	}
	return sizes
}

// Added returns the end of what each file has gained. The service's user may own the directory, so no link is followed.
func (f Files) Added() string { return promptly(f.added) }

func (f Files) added() (text string) {
	now := f.measure()
	for _, name := range slices.Sorted(maps.Keys(now)) {
		from := f.sizes[name]
		if from > now[name] { // It was rotated.
			from = 0
		}
		file, err := os.OpenFile(filepath.Clean(name), os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
		if err != nil {
			continue
		}
		added := make([]byte, min(now[name]-from, maxNew))
		n, _ := file.ReadAt(added, now[name]-int64(len(added)))
		_ = file.Close()
		text += string(added[:n]) + "\n"
	}
	return text
}

var (
	// causes are tried in this order, because a wrapper often reports a vague error before it quotes the service.
	causes = []*regexp.Regexp{
		regexp.MustCompile(`(?i)\b(fatal|emerg|crit|panic|could not open|could not bind|no such file|permission denied|assertion failed|syntax error)\b|\[ERROR\]`),
		regexp.MustCompile(`(?i)\b(error|cannot|can't|could ?n[o']t|invalid|denied|no such|unable)\b`),
	}
	// harmless matches notices, and lines that are only a consequence or a hint. The nginx agent causes that of ls on every call.
	harmless = regexp.MustCompile(`(?i)[\[:](warn|warning|notice|note|info)\]|\b(warning|notice):|AH0055[78]|Can't open PID file|` +
		`error log may have|system is starting up|^ls: cannot access .*\*`)
	prefix = regexp.MustCompile(`^(\d{4}-\d\d-\d\d [\d:.]+ \S+ \[\d+\] (LOG: +)?|\[\w{3} \w{3} [^]]+\] \[\S+\] \[pid [^]]+\] )`)
)

// Harmless reports whether a line explains no failure, although it may name an error.
func Harmless(line string) bool { return harmless.MatchString(line) }

// maxQuote is the length in bytes to which a line of another program is cut.
const maxQuote = 500

// Quote makes a line of another program fit for our logs, the status and the alerts.
func Quote(line string) string { return wording.Abridge(wording.OneLine(line), maxQuote) }

// Cause returns the line of a log that most likely explains the failure, or "".
func Cause(log string) string {
	lines := strings.FieldsFunc(log, func(r rune) bool { return r == '\n' })
	for _, cause := range causes {
		for i, line := range lines {
			if !cause.MatchString(line) || harmless.MatchString(line) {
				continue
			}
			if strings.HasSuffix(strings.TrimSpace(line), ":") && i+1 < len(lines) {
				line = strings.TrimSpace(line) + " " + strings.TrimSpace(lines[i+1])
			} else if strings.HasSuffix(line, "***") && i+3 < len(lines) { // Redis follows its banner with the place, the line and the cause.
				line = lines[i+1] + ": " + lines[i+3] // The line may have a password.
			}
			return Quote(prefix.ReplaceAllString(line, ""))
		}
	}
	return ""
}

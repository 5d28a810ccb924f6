// Package figures reads and writes docs/internals/figures.tsv, which holds every figure that the manual publishes.
// The benchmarks call Record, and "make docs" copies the figures into the pages.
package figures

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const header = "name\tvalue\tlow\thigh\tunit\truns\tcommit\thost\tcommand\n"

// Down is the value of an outage that did not end by itself.
const Down = "down"

// Figure is one row. The numbers are text, because their digits say how precise they are.
type Figure struct {
	Name             string // A suffix such as "@tuned" separates the results of two commands, and Record ignores it.
	Value, Low, High string // These are the median and the range. What is not known is empty.
	Unit             string
	Runs             int
	Commit, Host     string
	Command          string
}

var valid = regexp.MustCompile(`^[a-z0-9@/.-]+(\tdown\t\t|(\t([0-9]+(\.[0-9]+)?)?){3})\t[^\t]+\t[1-9][0-9]{0,5}(\t[^\t]+){3}$`)

// Parse reads the text of the file.
func Parse(text string) (all []Figure, err error) {
	rows, ok := strings.CutPrefix(text, header)
	if !ok {
		return nil, fmt.Errorf("line 1: want the header %q", header)
	}
	for line := range strings.Lines(rows) {
		line = strings.TrimSuffix(line, "\n")
		if !valid.MatchString(line) {
			return nil, fmt.Errorf("line %d: want the nine columns of the header, separated by tabs; only value, low and high may be empty", len(all)+2)
		}
		c := strings.Split(line, "\t")
		if slices.ContainsFunc(all, func(f Figure) bool { return f.Name == c[0] }) {
			return nil, fmt.Errorf("line %d: %s is there twice; remove one row", len(all)+2, c[0])
		}
		runs, _ := strconv.Atoi(c[5])
		all = append(all, Figure{c[0], c[1], c[2], c[3], c[4], runs, c[6], c[7], c[8]})
	}
	return all, nil
}

func format(all []Figure) []byte {
	text := []byte(header)
	for _, f := range all {
		text = fmt.Appendf(text, "%s\t%s\t%s\t%s\t%s\t%d\t%s\t%s\t%s\n", f.Name, f.Value, f.Low, f.High, f.Unit, f.Runs, f.Commit, f.Host, f.Command)
	}
	return text
}

// Record replaces a figure by the median and the range of samples, with as many decimals as it has. It does nothing unless
// "make figures" has started this run for that figure, so a run with other options cannot change what is published.
// The parts of the name are joined with slashes, and written in lower case with hyphens.
func Record(samples []float64, name ...string) {
	update(name, func(f *Figure) { f.measure(samples) })
}

// RecordTimes is Record for a figure whose unit is s or ms.
func RecordTimes(times []time.Duration, name ...string) {
	update(name, func(f *Figure) {
		unit := time.Second
		if f.Unit == "ms" {
			unit = time.Millisecond
		}
		var samples []float64
		for _, d := range times {
			samples = append(samples, float64(d)/float64(unit))
		}
		f.measure(samples)
	})
}

// RecordDown records an outage that did not end.
func RecordDown(name ...string) {
	update(name, func(f *Figure) { f.set(Down, "", "", 1) })
}

func (f *Figure) set(value, low, high string, runs int) {
	f.Value, f.Low, f.High, f.Runs = value, low, high, runs
	f.Commit, f.Host = os.Getenv("FIGURES_COMMIT"), os.Getenv("FIGURES_HOST")
}

func (f *Figure) measure(samples []float64) {
	n := len(samples)
	if n == 0 {
		return
	}
	_, fraction, _ := strings.Cut(strings.Replace(f.Value, Down, "0.0", 1), ".")
	text := func(x float64) string { return strconv.FormatFloat(x, 'f', len(fraction), 64) }
	s := slices.Sorted(slices.Values(samples))
	f.set(text((s[(n-1)/2]+s[n/2])/2), text(s[0]), text(s[n-1]), n)
}

var (
	fileLock  sync.Mutex
	separator = regexp.MustCompile(`[^a-z0-9/.]+`)
)

// update panics if the file cannot be rewritten, because the result of a long run would be lost unnoticed.
func update(parts []string, change func(*Figure)) {
	file := os.Getenv("FIGURES_FILE")
	if file == "" {
		return
	}
	var words []string
	for _, part := range parts {
		words = append(words, strings.Trim(separator.ReplaceAllString(strings.ToLower(part), "-"), "-"))
	}
	fileLock.Lock()
	defer fileLock.Unlock()
	text, err := os.ReadFile(filepath.Clean(file))
	if err != nil {
		panic(err)
	}
	all, err := Parse(string(text))
	if err != nil {
		panic(fmt.Errorf("%s: %w", file, err))
	}
	for i, f := range all {
		if name, _, _ := strings.Cut(f.Name, "@"); name == strings.Join(words, "/") && f.Command == os.Getenv("FIGURES_COMMAND") {
			change(&all[i])
		}
	}
	if err := os.WriteFile(filepath.Clean(file), format(all), 0o600); err != nil {
		panic(err)
	}
}

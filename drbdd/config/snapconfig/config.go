// Package snapconfig parses the snapshot and scrub settings of drbdd.cf. drbdd applies them, and hb_check examines them.
package snapconfig

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/internal/filetext/typed"
)

// WhenFull is what happens when the store has no room for a chunk.
type WhenFull string

// The values of when-full.
const (
	Drop WhenFull = "drop" // the oldest snapshot is deleted
	Hold WhenFull = "hold" // a Secondary disconnects and keeps all snapshots
)

// Config is what drbdd.cf says about the snapshots of one resource.
type Config struct {
	Path        string
	Size        int64 // bytes
	WhenFull    WhenFull
	Every, Keep time.Duration // zero without a schedule
}

// Settings holds the Config of each resource. The With methods change it, and nil is the empty value.
type Settings struct {
	resources map[string]Config
	owners    map[string]string // This is the resource of each store.
	lines     []Line
}

// Line is a snapshot-store line.
type Line struct {
	Resource string
	Config
}

// Candidates returns a line for each file that may hold the snapshots of a resource if a name is wrong. The resource's
// own line comes first, and lines that later ones have replaced are included. All have the resource's own schedule,
// because another schedule could delete its snapshots early.
func (s *Settings) Candidates(resource string) (lines []Line) {
	if s == nil {
		return nil
	}
	own, ok := s.Of(resource)
	if ok {
		lines = append(lines, Line{resource, own})
	}
	for _, line := range slices.Backward(s.lines) {
		if !slices.ContainsFunc(lines, func(l Line) bool { return l.Path == line.Path }) {
			line.Every, line.Keep = own.Every, own.Keep
			lines = append(lines, line)
		}
	}
	return lines
}

// Of returns the settings of a resource, and whether it has a store.
func (s *Settings) Of(resource string) (Config, bool) {
	c := s.all()[resource]
	return c, c.Path != ""
}

func (s *Settings) all() map[string]Config {
	if s == nil {
		return nil
	}
	return s.resources
}

func (s *Settings) with(resource string, c Config) *Settings {
	if s.all() == nil {
		s = &Settings{resources: map[string]Config{}, owners: map[string]string{}}
	}
	delete(s.owners, s.resources[resource].Path)
	s.resources[resource], s.owners[c.Path] = c, resource
	return s
}

// Clone returns an independent copy.
func (s *Settings) Clone() *Settings {
	if s == nil {
		return nil
	}
	return &Settings{maps.Clone(s.resources), maps.Clone(s.owners), slices.Clone(s.lines)}
}

// Check reports a schedule whose resource has no store. The two lines may come in any order.
func (s *Settings) Check() error {
	for _, name := range slices.Sorted(maps.Keys(s.all())) {
		if s.resources[name].Path == "" {
			return fmt.Errorf("snapshot %s has no store; use the same resource name in both lines, or add a line such as snapshot-store %[1]s /var/lib/drbdd/%[1]s.snap 20G", name)
		}
	}
	return nil
}

// Refusal returns the error of Check if drbdd must not start with it. Beside a store without a schedule, the likely
// cause is one misspelled name, which loses no snapshots and is not worth stopping the mirror.
func (s *Settings) Refusal() error {
	for _, c := range s.all() {
		if c.Every == 0 {
			return nil
		}
	}
	return s.Check()
}

// The limits of a store, in bytes. The upper one is that of the file format.
const (
	MinSize = 16 << 20
	MaxSize = 4 << 40
)

const maxScheduled = 200

// WithStore applies the value of a snapshot-store line.
func (s *Settings) WithStore(value string) (*Settings, error) {
	words := strings.Fields(value)
	if len(words) < 3 || len(words) > 4 {
		return s, errors.New("write snapshot-store RESOURCE FILE SIZE [when-full=drop|hold], for example snapshot-store r0 /var/lib/drbdd/r0.snap 20G")
	}
	resource := words[0]
	if err := checkResource(resource); err != nil {
		return s, err
	}
	c, _ := s.Of(resource)
	c.Path, c.WhenFull = filepath.Clean(words[1]), Drop
	if !filepath.IsAbs(c.Path) {
		return s, fmt.Errorf("%q is not an absolute path; write the store as in /var/lib/drbdd/%s.snap", words[1], resource)
	}
	if s != nil {
		if name := s.owners[c.Path]; name != "" && name != resource {
			return s, fmt.Errorf("%s is already the store of %s; give each resource its own file", c.Path, name)
		}
	}
	if c.Size, _ = typed.Size(words[2]); c.Size < MinSize || c.Size > MaxSize {
		return s, fmt.Errorf("%q is not a size from 16M to 4T; write a whole number with M, G or T, such as 20G", words[2])
	}
	switch option := strings.Join(words[3:], ""); option {
	case "", "when-full=drop":
	case "when-full=hold":
		c.WhenFull = Hold
	default:
		return s, fmt.Errorf("unknown option %q; write when-full=drop or when-full=hold", option)
	}
	next := s.with(resource, c)
	next.lines = append(next.lines, Line{resource, c})
	return next, nil
}

// WithSchedule applies the value of a snapshot line.
func (s *Settings) WithSchedule(value string) (*Settings, error) {
	usage := errors.New("write snapshot RESOURCE every=TIME keep=TIME, for example snapshot r0 every=1h keep=48h")
	words := strings.Fields(value)
	if len(words) != 3 {
		return s, usage
	}
	if err := checkResource(words[0]); err != nil {
		return s, err
	}
	times := map[string]time.Duration{}
	for _, word := range words[1:] {
		name, text, _ := strings.Cut(word, "=")
		if name != "every" && name != "keep" || times[name] != 0 {
			return s, fmt.Errorf("unexpected %q; %w", word, usage)
		}
		var err error
		if times[name], err = parseTime(name, text); err != nil {
			return s, err
		}
	}
	c, _ := s.Of(words[0])
	c.Every, c.Keep = times["every"], times["keep"]
	if n := c.Keep / c.Every; n < 1 || n > maxScheduled {
		return s, fmt.Errorf("this schedule would keep %d snapshots; make keep from 1 to %d times as long as every", int64(n), maxScheduled)
	}
	return s.with(words[0], c), nil
}

func parseTime(name, text string) (time.Duration, error) {
	d, _ := typed.Time(text)
	if d < time.Second || d > 3650*24*time.Hour || d%time.Second != 0 {
		return 0, fmt.Errorf("%q is not a time from 1s to 3650d; write a whole number with s, m, h or d, such as %s=12h", text, name)
	}
	return d, nil
}

func checkResource(name string) error {
	if name == "all" || strings.ContainsAny(name, `/="',;`) {
		return fmt.Errorf("%q is not the name of a resource; name one whole resource, such as r0", name)
	}
	return nil
}

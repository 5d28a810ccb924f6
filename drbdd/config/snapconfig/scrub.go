package snapconfig

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"
)

// Scrubs holds the scrub interval of each resource. With changes it, and nil is the empty value.
type Scrubs struct{ every map[string]time.Duration }

func (s *Scrubs) all() map[string]time.Duration { return cmp.Or(s, &Scrubs{}).every }

// Every returns 0 for a resource without a schedule.
func (s *Scrubs) Every(resource string) time.Duration { return s.all()[resource] }

// Resources returns the sorted names of the resources that have a schedule.
func (s *Scrubs) Resources() []string { return slices.Sorted(maps.Keys(s.all())) }

// With applies the value of a scrub line.
func (s *Scrubs) With(value string) (*Scrubs, error) {
	words := strings.Fields(value)
	if len(words) != 2 || !strings.HasPrefix(words[1], "every=") {
		return s, errors.New("scrub takes a resource and an interval; write scrub RESOURCE every=TIME, for example scrub r0 every=30d")
	}
	every, err := parseTime("every", strings.TrimPrefix(words[1], "every="))
	if err := cmp.Or(checkResource(words[0]), err); err != nil {
		return s, err
	}
	if s.all() == nil {
		s = &Scrubs{map[string]time.Duration{}}
	}
	s.every[words[0]] = every
	return s, nil
}

// Clone returns an independent copy.
func (s *Scrubs) Clone() *Scrubs {
	if s == nil {
		return nil
	}
	return &Scrubs{maps.Clone(s.every)}
}

package snapconfig

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// Scrubs holds the scrub interval of each resource. It is immutable, and nil is the empty value.
type Scrubs struct {
	earlier  *Scrubs
	resource string
	every    time.Duration

	once  sync.Once // The map is built at its first use, so that reading a file takes linear time.
	table map[string]time.Duration
}

func (s *Scrubs) all() map[string]time.Duration {
	if s == nil {
		return nil
	}
	s.once.Do(func() {
		s.table = map[string]time.Duration{}
		for line := s; line != nil && line.resource != ""; line = line.earlier {
			s.table[line.resource] = cmp.Or(s.table[line.resource], line.every)
		}
	})
	return s.table
}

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
	return &Scrubs{earlier: s, resource: words[0], every: every}, nil
}

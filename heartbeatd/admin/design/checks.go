package design

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// NewCheck replaces the check that an older release wrote for a resource. The options of its monitor line stay.
type NewCheck struct{ Resource, Options, Command string }

func (n NewCheck) key() Key { return Key{File: config.ExtName, Name: "monitor", Resource: n.Resource} }

func (c *Cluster) readChecks(lines []config.MonitorLine) {
	for _, m := range lines {
		old := strings.Join(append([]string{m.Check.Target}, m.Check.Args...), " ")
		n := NewCheck{Resource: m.Resource.Text, Command: services.NewerCheck(m.Resource.Text, old)}
		for _, o := range m.Options {
			n.Options += o.Text + " "
		}
		switch {
		case n.Command != "" && strings.Contains(n.Options, "codes=nagios"): // With other codes, a warning would cause a restart.
			c.NewChecks = append(c.NewChecks, n)
		case strings.HasSuffix(old, "/hb_service check "+n.Resource) && c.paced(n.Options, true) != c.paced(n.Options, false):
			n.Command = old
			c.Checks = append(c.Checks, n)
		default:
			continue
		}
		c.Present[n.key()] = n.Resource + " " + n.Options + old
	}
}

// paced returns the options of a monitor for fast or other timings. The fast ones are the operator's in a cluster that
// does not have the fast timings now.
func (c Cluster) paced(options string, fast bool) string {
	if !fast && timingsOf(c.Present) != Fast {
		return options
	}
	return services.Paced(options, fast)
}

func (b *builder) checks() {
	cost := "a service that hangs is restarted later than necessary"
	if !b.isFast() {
		cost = "a service that has failed gets little time to stop"
	}
	for _, n := range b.Checks {
		b.set(n.key(), n.Resource+" "+b.paced(n.Options, b.isFast())+n.Command, "check each running instance", cost)
	}
	for _, n := range b.NewChecks {
		b.set(n.key(), n.Resource+" "+b.paced(n.Options, b.isFast())+n.Command, "check each running instance",
			"pg_isready causes a restart if you save a new port, and misses a hung second instance and a shutdown that never ends")
	}
}

// replaceStatement is the function for files.Editor.Rewrite that carries out the change of a check.
func (c Change) replaceStatement(words []string) []string {
	if slices.Equal(words, strings.Fields(c.Statement(c.Have))) {
		return strings.Fields(c.Statement(c.Value))
	}
	return words
}

package tracehash

import (
	"fmt"
	"io"
	"time"
)

// Seeds is the number of seeds, from 1 on, whose hashes are committed for each simulation. It equals seeds.Quick.
const Seeds = 40

// Trace hashes the actions of all daemons of one run. The zero value is an empty trace.
type Trace struct {
	// List gets one line for each action, unless it is nil.
	List io.Writer

	behaviour, texts Hash
}

// Add records an action of a daemon, split into its effect and its text for people. Either one can be nil.
func (tr *Trace) Add(daemon int, now time.Time, effect, text any) {
	if effect != nil {
		tr.add(&tr.behaviour, "does", daemon, now, effect)
	}
	if text != nil {
		tr.add(&tr.texts, "text", daemon, now, text)
	}
}

// Sums returns the hashes of the actions so far.
func (tr *Trace) Sums() Sums {
	return Sums{Behaviour: tr.behaviour.String(), Texts: tr.texts.String()}
}

func (tr *Trace) add(h *Hash, kind string, daemon int, now time.Time, value any) {
	h.Add(daemon, now.UnixNano(), value)
	if tr.List == nil {
		return
	}
	// The line may be cut short, so it begins with the hash of the whole value.
	var own Hash
	own.Add(value)
	_, _ = fmt.Fprintf(tr.List, "%s %s daemon %d at %s: %.300s\n", kind, &own, daemon,
		now.UTC().Format("15:04:05.000000000"), fmt.Sprintf("%T%+v", value, value))
}

package timeline

import "time"

// Event is an Episode as hb timeline --json prints it.
type Event struct {
	Number  int           `json:"number,omitempty"`
	Time    time.Time     `json:"time"`
	Kind    Kind          `json:"kind"`
	Text    string        `json:"text"`
	Group   string        `json:"group,omitempty"`
	Command *Command      `json:"command,omitempty"`
	Notes   []string      `json:"notes,omitempty"`
	Steps   []EventStep   `json:"steps,omitempty"`
	Outages []EventOutage `json:"outages,omitempty"`
}

// EventStep is a Step.
type EventStep struct {
	Time      time.Time `json:"time"`
	Node      string    `json:"node"`
	Action    string    `json:"action"`
	Resource  string    `json:"resource"`
	Arguments string    `json:"arguments,omitempty"`
	Group     string    `json:"group,omitempty"`
}

// EventOutage is an Outage.
type EventOutage struct {
	Group         string  `json:"group,omitempty"`
	Seconds       float64 `json:"seconds"`
	FromDetection bool    `json:"from_detection,omitempty"`
}

// Events converts episodes. clean removes the secrets from a text.
func Events(all []*Episode, clean func(string) string) []Event {
	list := make([]Event, 0, len(all))
	for _, e := range all {
		ev := Event{Number: e.Number, Time: e.At, Kind: e.Kind, Text: clean(e.Title()), Group: clean(e.Group)}
		if e.Command != nil {
			ev.Command = new(*e.Command)
			ev.Command.Line = clean(e.Command.Line)
		}
		for _, note := range e.Notes {
			ev.Notes = append(ev.Notes, clean(note))
		}
		for _, s := range e.Steps {
			ev.Steps = append(ev.Steps, EventStep{s.At, s.Node, s.Op, clean(s.Resource), clean(s.Args), s.Group})
		}
		for _, o := range e.Outages() {
			ev.Outages = append(ev.Outages, EventOutage{o.Group, o.Away.Round(time.Millisecond).Seconds(), o.Since})
		}
		list = append(list, ev)
	}
	return list
}

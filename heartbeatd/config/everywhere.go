package config

import "fmt"

// This file is the directive runs_everywhere of haext.cf.

func parseRunsEverywhere(e *Ext, _, rest token, at func(token) Pos) (args []string, fs Findings) {
	for _, w := range words(rest.text, " \t", rest.col) {
		e.RunsEverywhere = append(e.RunsEverywhere, Word{w.text, at(w)})
		args = append(args, w.text)
	}
	if args == nil {
		fs = Findings{{Level: Fail, Refuse: true, Stage: StageExt, Pos: at(rest),
			Text: "runs_everywhere: the resource is missing", Remedy: "write a resource as haresources has it, or the name of its script"}}
	}
	return args, fs
}

// resolveRunsEverywhere returns the words of haresources that the directive names.
func resolveRunsEverywhere(e *Ext, h *Haresources) (raw []string, fs Findings) {
	for _, w := range e.RunsEverywhere {
		places := h.named(w.Text)
		if len(places) == 0 {
			fs = append(fs, Finding{Level: Fail, Refuse: true, Stage: StageResources, Pos: w.Pos,
				Text: fmt.Sprintf("runs_everywhere: %q is not a resource in haresources", w.Text), Remedy: "write a resource as haresources has it, or the name of its script"})
		}
		for _, p := range places {
			raw = append(raw, h.at(p).Raw)
		}
	}
	return raw, fs
}

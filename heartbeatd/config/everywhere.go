package config

import "fmt"

// This file has the directives of haext.cf that list resources: runs_everywhere and reachable_at_node.

// AtNode is the directive for groups that have no virtual IP.
const AtNode = "reachable_at_node"

const resourceRemedy = "write a resource as haresources has it, or the name of its script"

func resourceList(directive string, list func(*Ext) *[]Word) func(*Ext, token, token, func(token) Pos) ([]string, Findings) {
	return func(e *Ext, _, rest token, at func(token) Pos) (args []string, fs Findings) {
		for _, w := range words(rest.text, " \t", rest.col) {
			*list(e) = append(*list(e), Word{w.text, at(w)})
			args = append(args, w.text)
		}
		if args == nil {
			fs = Findings{{Level: Fail, Refuse: true, Stage: StageExt, Pos: at(rest), Text: directive + ": the resource is missing", Remedy: resourceRemedy}}
		}
		return args, fs
	}
}

// resolveResources returns the words of haresources that a directive names.
func resolveResources(directive string, list []Word, h *Haresources) (raw []string, fs Findings) {
	for _, w := range list {
		places := h.named(w.Text)
		if len(places) == 0 {
			fs = append(fs, Finding{Level: Fail, Refuse: true, Stage: StageResources, Pos: w.Pos,
				Text: fmt.Sprintf("%s: %q is not a resource in haresources", directive, w.Text), Remedy: resourceRemedy})
		}
		for _, p := range places {
			raw = append(raw, h.at(p).Raw)
		}
	}
	return raw, fs
}

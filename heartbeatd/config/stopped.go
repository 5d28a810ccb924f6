package config

// This file is the directive stopped of haext.cf.

func parseStopped(e *Ext, _, rest token, at func(token) Pos) ([]string, Findings) {
	w := words(rest.text, " \t", rest.col)
	if len(w) != 1 {
		return nil, extFail(at(rest), "stopped: exactly one group is required", "write one line for each group, with its name or its first resource")
	}
	e.Stopped = append(e.Stopped, Word{w[0].text, at(w[0])})
	return []string{w[0].text}, nil
}

// resolveStopped returns the indices of the groups that the directive names.
func resolveStopped(e *Ext, h *Haresources) (groups []int, found Findings) {
	for _, w := range e.Stopped {
		g, err := h.GroupCalled(w.Text)
		if err != nil {
			found = append(found, Finding{Level: Fail, Refuse: true, Stage: StageResources, Pos: w.Pos, Text: "stopped: " + err.Error(), Remedy: "correct or remove the line"})
			continue
		}
		groups = append(groups, g)
	}
	return groups, found
}

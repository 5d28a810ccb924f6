package hosttest

import (
	"context"
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
)

func (h *twin) Software(ctx context.Context) (host.Software, error) {
	return get(ctx, h, "Software", func() (host.Software, error) { return h.Installed, nil })
}

// RunVerb is one request: the verb is another process, and the faults of this one do not reach it.
func (h *twin) RunVerb(ctx context.Context, args []string, show func(string)) (int, error) {
	return get(ctx, h, "RunVerb", func() (code int, _ error) {
		trace := h.Trace
		out, code := h.Hb(h.Name, args)
		h.Trace = trace
		for line := range strings.Lines(out) {
			show(strings.TrimSuffix(line, "\n"))
		}
		return code, nil
	})
}

func (h *twin) RunCommand(ctx context.Context, id, script string, show func(string)) error {
	return h.do(ctx, "RunCommand", func() error {
		if h.lastCommand == id {
			return nil
		}
		command := h.Commands[script]
		if command == nil {
			show("sh: " + script + ": not found")
			return fmt.Errorf("%s: a command failed with exit code 127", h.Name)
		}
		command(h.Node)
		h.lastCommand = id
		return nil
	})
}

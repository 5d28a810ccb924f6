package resource

import (
	"context"
	"errors"
	"fmt"
)

// StartAgain runs the start of one resource of a group that runs, if it does not run any more by
// its own word. The group is left as it is, whatever comes of it.
func (r *Runner) StartAgain(ctx context.Context, res Resource, o GroupOptions) error {
	free, err := r.hold(ctx, o)
	if err != nil {
		return err
	}
	defer free()
	run, _ := r.takeOne(ctx, res, r.o.HaDir, r.env(r.o.HaDir, o.Env), false)
	switch {
	case run.OK():
		return nil
	case run.Err != nil:
		return fmt.Errorf("%s: %w", res.Word, run.Err)
	}
	text := fmt.Sprintf("%s: exit code %d", res.Word, run.Exit)
	if lines := Lines(run.Output, 1); len(lines) > 0 {
		text += ": " + lines[0]
	}
	return errors.New(text)
}

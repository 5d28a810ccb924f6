package startlog

// HintError is a failure with a command that shows more. A drill leaves the command out, because its sandbox is gone by then.
type HintError struct{ Cause, Command string }

func (e HintError) Error() string { return e.Cause + "; see " + e.Command }

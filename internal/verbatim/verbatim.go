// Package verbatim makes errors with the words of DRBD or its tools: they begin with capitals and end with full
// stops where the original does, since people and scripts look for them.
package verbatim

import "fmt"

// Error is such a text.
type Error string

func (e Error) Error() string { return string(e) }

// Errorf is one with values in it.
func Errorf(format string, values ...any) error { return Error(fmt.Sprintf(format, values...)) }

package wording

import "fmt"

// This file makes errors with the words of DRBD or its tools: they begin with capitals and end with full
// stops where the original does, since people and scripts look for them.

// Verbatim is such a text.
type Verbatim string

func (e Verbatim) Error() string { return string(e) }

// Verbatimf is one with values in it.
func Verbatimf(format string, values ...any) error { return Verbatim(fmt.Sprintf(format, values...)) }

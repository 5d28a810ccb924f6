package config

import (
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// outline collects the statements of one file for Env.Outline, from the tokens that the parser takes.
type outline struct {
	top     filetext.Statement
	open    []*filetext.Statement // These sections have not ended yet.
	current *filetext.Statement
}

func (o *outline) add(t token, begin, end filetext.Place) {
	switch {
	case t.kind == tokEOF:
	case t.is('}'):
		if last := len(o.open) - 1; last >= 0 {
			o.open[last].End, o.open = end, o.open[:last]
		}
		o.current = nil
	case o.current == nil:
		parent := &o.top
		if len(o.open) > 0 {
			parent = o.open[len(o.open)-1]
		}
		o.current = &filetext.Statement{Begin: begin, Col: t.pos.Col}
		parent.Body = append(parent.Body, o.current)
		t.text = strings.ToLower(t.text)
		o.add(t, begin, end)
	case t.is('{'):
		o.current.Section = true
		o.open, o.current = append(o.open, o.current), nil
	case t.is(';'):
		o.current.End, o.current = end, nil
	default:
		o.current.Words = append(o.current.Words, t.text)
	}
}

package problem

import (
	"cmp"
	"fmt"
	"strings"
)

// Trouble is a problem that the states of the groups do not show, such as a virtual IP that the system has dropped, or
// a mirror that has lost its peer. Begin with a Text in our own words, and add the other parts with Quote and Advise.
type Trouble struct {
	Node     string `json:"node"` // the node that has the problem or reported it
	Text     string `json:"text"`
	Critical bool   `json:"critical"` // the service suffers now
	// Kind names the class of the problem in snake_case, such as state_unwritable. Subject is the group, node, mirror or
	// device that has it. Both stay the same while the problem lasts, whereas Text may change.
	Kind    string `json:"kind,omitempty"`
	Subject string `json:"subject,omitempty"`
	// Relayed is set if Node found the problem itself, and sends alerts for the problems that it finds.
	Relayed bool `json:"-"`

	// These are the parts of Text, in its order. All are empty if it has only one part.
	Fact   string `json:"fact,omitempty"`   // This says what is wrong, in our own words.
	Output string `json:"output,omitempty"` // This continues Fact with a program's words, or with a list of names.
	Remedy string `json:"remedy,omitempty"`
}

// Quote appends a separator, such as ": ", and words that are not ours. It must precede Advise.
func (t Trouble) Quote(separator, output string) Trouble {
	if output != "" {
		t.Fact, t.Output = t.Text+separator, output
		t.Text = t.Fact + output
	}
	return t
}

// Joint is the punctuation before a remedy.
type Joint string

// These are the joints. All have the same length.
const (
	InBrackets     Joint = " ("
	AfterSemicolon Joint = "; "
)

func (j Joint) with(remedy string) string {
	if j == InBrackets {
		remedy += ")"
	}
	return string(j) + remedy
}

// Advise appends a remedy, which must be in our own words.
func (t Trouble) Advise(joint Joint, remedy string) Trouble {
	if remedy != "" {
		t.Fact, t.Remedy = cmp.Or(t.Fact, t.Text), remedy
		t.Text += joint.with(remedy)
	}
	return t
}

// Lengths returns the lengths of the parts as "FACT.OUTPUT.REMEDY", for a peer that receives sent in place of Text.
// sent may be shortened or redacted. The result is empty if that has changed the fact.
func (t Trouble) Lengths(sent string) string {
	rest, intact := strings.CutPrefix(sent, t.Fact)
	if t.Fact == "" || !intact {
		return ""
	}
	output, remedy := len(rest), 0
	for _, joint := range []Joint{InBrackets, AfterSemicolon} {
		if before, found := strings.CutSuffix(rest, joint.with(t.Remedy)); found && t.Remedy != "" {
			output, remedy = len(before), len(t.Remedy)
		}
	}
	if t.Output == "" && output > 0 {
		return ""
	}
	return fmt.Sprintf("%d.%d.%d", len(t.Fact), output, remedy)
}

// WithLengths restores the parts of a received Text. Lengths that do not fit it are ignored.
func (t Trouble) WithLengths(lengths string) Trouble {
	var fact, output, remedy uint16
	if _, err := fmt.Sscanf(lengths, "%d.%d.%d", &fact, &output, &remedy); err != nil || fact == 0 {
		return t
	}
	end := int(fact) + int(output)
	if end > len(t.Text) {
		return t
	}
	parts := t
	parts.Text, parts.Fact, parts.Output = t.Text[:end], t.Text[:fact], t.Text[fact:end]
	if from := end + len(InBrackets); from+int(remedy) <= len(t.Text) {
		parts = parts.Advise(Joint(t.Text[end:from]), t.Text[from:from+int(remedy)])
	}
	if parts.Text != t.Text {
		return t
	}
	return parts
}

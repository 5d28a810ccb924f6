package seal

// witnessTries is how many requests it takes to tell a witness that cannot decrypt from a lost packet.
const witnessTries = 3

// WitnessLink decides in which forms a node sends its requests to the witness. A witness answers in the form of the
// request, and an older one ignores sealed requests. With Yes, a request is therefore sent in both forms unless sealed
// answers arrive. Require never sends clear text: a witness that does not answer gives no vote, which is safe.
type WitnessLink struct {
	Mode Mode

	credit       int // This many more requests are sent without a copy in clear text.
	clearAnswers int // This many have arrived since the last sealed answer.
}

// Request is called for each request, and returns the forms to send.
func (w *WitnessLink) Request() (sealed, clearText bool) {
	clearText = !w.Mode.On() || w.Mode == Yes && !w.Confirmed()
	w.credit = max(w.credit-1, 0)
	return w.Mode.On(), clearText
}

// Answered records an authentic answer.
func (w *WitnessLink) Answered(sealed bool) {
	if sealed {
		w.credit, w.clearAnswers = witnessTries, 0
	} else if !w.Confirmed() {
		w.clearAnswers++
	}
}

// Confirmed reports whether the witness has recently answered a sealed request.
func (w *WitnessLink) Confirmed() bool { return w.credit > 0 }

// ClearOnly reports whether encryption is wanted, but the witness answers only clear text.
func (w *WitnessLink) ClearOnly() bool { return w.Mode.On() && w.clearAnswers >= witnessTries }

package run

// Record is what a verb has planned and done, for a program that calls it. A nil Record notes nothing.
type Record struct {
	Diff  []FileDiff   `json:"diff"`
	Plan  []string     `json:"plan"`
	Steps []StepResult `json:"steps"` // These steps have begun.
}

// FileDiff is the change of one file. Its secrets are hidden.
type FileDiff struct {
	File  string   `json:"file"`
	Nodes []string `json:"nodes,omitempty"` // It is empty if the plan cannot name them yet.
	Lines []string `json:"lines"`
}

// StepResult says whether a step was completed.
type StepResult struct {
	Text string `json:"text"`
	Done bool   `json:"done"`
}

// NoteDiff records the change of a file.
func (r *Record) NoteDiff(d FileDiff) {
	if r != nil {
		r.Diff = append(r.Diff, d)
	}
}

// NotePlan records steps that the verb proposes.
func (r *Record) NotePlan(steps ...Step) {
	for _, step := range steps {
		if r != nil {
			r.Plan = append(r.Plan, step.Text)
		}
	}
}

// NoteStep records that a step begins, and so that those before it are done.
func (r *Record) NoteStep(text string) {
	if r != nil {
		r.NoteDone()
		r.Steps = append(r.Steps, StepResult{Text: text})
	}
}

// NoteDone records that the last step is done.
func (r *Record) NoteDone() {
	if r != nil && len(r.Steps) > 0 {
		r.Steps[len(r.Steps)-1].Done = true
	}
}

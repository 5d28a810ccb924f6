package stopnote

import "testing"

type lockHeld struct{ Machine }

func (lockHeld) VerbRuns(string) bool { return true }

func FuzzInterrupted(f *testing.F) {
	const note = `{"version":1,"serial":3,"value":{"Title":"hb stop db","Node":"a"}}`
	const ended = `{"version":1,"serial":4}`
	f.Add(note)
	f.Add(ended)
	f.Fuzz(func(t *testing.T, data string) {
		got := Interrupted([]byte(data), withoutVerb{})
		if data == note && len(got) != 1 || data == ended && got != nil || Interrupted([]byte(data), lockHeld{}) != nil {
			t.Errorf("got %+v", got)
		}
	})
}

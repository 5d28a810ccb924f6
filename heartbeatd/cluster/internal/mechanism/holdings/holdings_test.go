package holdings

import (
	"maps"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

func FuzzParseList(f *testing.F) {
	f.Add("- habc wdef")
	f.Fuzz(func(t *testing.T, text string) {
		if l := parseList(text); !maps.Equal(l, parseList(l.String())) {
			t.Errorf("%q is written as %q", text, l)
		}
	})
}

type fake struct{}

func (fake) Now() time.Time        { return time.Time{} }
func (fake) Alive(int) bool        { return true }
func (fake) Send(*message.Message) {}

func TestWantedResourceNeedsAnAnswerAfterTheFilesBecomeEqual(t *testing.T) {
	e := New(model.NewLayout([]string{"a", "b"}, 0, nil, nil), 1, time.Second, fake{}, fake{})
	e.Compared(1, Closed, false)
	e.Update(false, func() List { return List{"web": Wants} })
	e.Forget(1)
	e.Compared(1, Closed, true)
	if got := e.Ask(1, "web"); got != Awaited {
		t.Errorf("without an answer: %d", got)
	}
	for list, want := range map[string]Answer{"- hweb": Claimed, "- sweb": Claimed, "- wweb": Free, "-": Free} {
		if e.Receive(1, 1, message.New("seen", "a/1/1", "list", list)); e.Ask(1, "web") != want {
			t.Errorf("with %q: %d, want %d", list, e.Ask(1, "web"), want)
		}
	}
}

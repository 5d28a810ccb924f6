package statusview

import (
	"context"
	"html"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/overview/page"
	"example.org/classicha.git/internal/pace"
)

const pageRefresh = 2 * time.Second

// Page begins to record events, and returns the function that makes the page. Both only read the published View,
// so that no reader of the page can delay the loop.
func (s *Publisher) Page(l *loop.Loop) func(context.Context) string {
	var events atomic.Pointer[[]overview.Event]
	events.Store(new([]overview.Event))
	l.Go(func() {
		var journal overview.Journal
		for l.Context().Err() == nil {
			if v := s.Load(); v != nil {
				journal.See(*v)
				events.Store(new(journal.Events))
			}
			pace.Sleep(l.Context(), judgeEvery)
		}
	})
	return func(context.Context) string {
		status := overview.Unknown("", time.Now(), overview.Starting())
		if v, err := s.Last(); err == nil {
			status = overview.Of(v)
		}
		text, err := page.HTML(status, *events.Load(), page.Options{Zone: time.Local, Renewed: pageRefresh})
		if err != nil {
			return html.EscapeString(err.Error())
		}
		return string(text)
	}
}

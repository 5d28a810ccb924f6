package daemon

import (
	"context"
	"html"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/internal/status/overview"
	"example.org/classicha.git/heartbeatd/internal/status/overview/page"
	"example.org/classicha.git/internal/pace"
)

const pageRefresh = 2 * time.Second

// statusPage begins to record events, and returns the function that makes the page. Both only read the published View,
// so that no reader of the page can delay the loop.
func (d *Daemon) statusPage() func(context.Context) string {
	var events atomic.Pointer[[]overview.Event]
	events.Store(new([]overview.Event))
	d.spawn(func() {
		var journal overview.Journal
		for d.ctx.Err() == nil {
			if v := d.view.Load(); v != nil {
				journal.See(*v)
				events.Store(new(journal.Events))
			}
			pace.Sleep(d.ctx, judgeEvery)
		}
	})
	return func(context.Context) string {
		status := overview.Unknown("", time.Now(), overview.Starting())
		if v, err := d.lastView(); err == nil {
			status = overview.Of(v)
		}
		text, err := page.HTML(status, *events.Load(), page.Options{Zone: time.Local, Renewed: pageRefresh})
		if err != nil {
			return html.EscapeString(err.Error())
		}
		return string(text)
	}
}

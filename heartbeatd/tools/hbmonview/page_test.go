package hbmonview

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/overview/page"

	"golang.org/x/net/html"
)

// TestPage: what the summary and the groups say stands on the page, nothing that a file or a peer
// names becomes markup, and a browser asks nobody else for anything.
func TestPage(t *testing.T) {
	hostile := troubled()
	hostile.Groups[0].State = "failed"
	hostile.Groups[0].Name = `"><script src=//x.example/y.js></script><b class='`
	hostile.Nodes[1].Name = "</title><img src=x>"
	hostile.Node = hostile.Nodes[1].Name
	for name, v := range map[string]cluster.View{"healthy": healthy(), "failure": afterFailure(), "transition": transition(), "starting": starting(), "hostile": hostile} {
		t.Run(name, func(t *testing.T) {
			text, err := page.HTML(overview.Of(v), nil, page.Options{})
			if err != nil {
				t.Fatal(err)
			}
			words := pageWords(t, string(text))
			sev, _ := Summary(v)
			wants := []string{sev.String(), "00:25:43", "snapshot"}
			for _, g := range v.Groups {
				wants = append(wants, g.Label())
				if g.Reason != "" && strings.Contains(words, g.Reason) {
					t.Errorf("the page shows the output of a script: %s", words)
				}
			}
			for _, n := range v.Nodes {
				wants = append(wants, n.Name)
			}
			for _, want := range wants {
				want = strings.ReplaceAll(strings.Join(strings.Fields(want), " "), "\x1b", "")
				if !strings.Contains(words, want) {
					t.Errorf("%q is missing in\n%s", want, words)
				}
			}
		})
	}
	stopped := overview.Problem{Severity: health.Critical, Public: "heartbeat is not running on this machine"}
	text, err := page.HTML(overview.Unknown("", now, stopped), nil, page.Options{})
	if words := pageWords(t, string(text)); err != nil || !strings.Contains(words, "heartbeat is not running") || strings.Contains(words, "every") {
		t.Errorf("%v\n%s", err, words)
	}
}

// pageWords is the text that a browser shows. It fails for what may not be on the page.
func pageWords(t *testing.T, page string) string {
	t.Helper()
	var words []string
	z := html.NewTokenizer(strings.NewReader(page))
	style := false
	for {
		switch z.Next() {
		case html.ErrorToken:
			return strings.Join(words, " ")
		case html.TextToken:
			if !style {
				words = append(words, strings.Fields(string(z.Text()))...)
			}
		case html.StartTagToken, html.SelfClosingTagToken:
			tag := z.Token()
			style = tag.Data == "style"
			for _, a := range tag.Attr {
				if a.Key == "src" || a.Key == "href" || strings.HasPrefix(a.Key, "on") {
					t.Errorf("<%s %s=%q>", tag.Data, a.Key, a.Val)
				}
			}
			if tag.Data == "script" || tag.Data == "img" {
				t.Errorf("<%s> on the page", tag.Data)
			}
		case html.EndTagToken:
			style = false
		}
	}
}

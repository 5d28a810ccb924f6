package hbmonview

import (
	"bytes"
	_ "embed"
	"html/template"
	"time"
	"unicode"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/health"
)

//go:embed page.html
var pageText string

var pageTemplate = template.Must(template.New("page").Funcs(template.FuncMap{
	"holds": nodeHolds, "lists": listsMore, "colour": colour,
	"groupcolour": groupSeverity,
	"checks":      func(v *cluster.View, g cluster.GroupView) []cluster.CheckView { return checksOf(*v, g) }, "checktext": checkText, "checkcolour": checkColour,
}).Parse(pageText))

// PageOptions say how a page is made.
type PageOptions struct {
	Zone    *time.Location
	Renewed time.Duration // it is written anew at least so often; 0: it is not
}

// Page lays a view out as one HTML file: no scripts, nothing from elsewhere, readable on a phone.
func Page(v cluster.View, o PageOptions) ([]byte, error) {
	sev, text := Summary(v)
	return page(sev, text, v.Now, &v, o)
}

// PageWithout is the page while there is no view, and says why.
func PageWithout(why string, now time.Time, o PageOptions) ([]byte, error) {
	return page(Critical, why, now, nil, o)
}

func page(sev Severity, text string, now time.Time, v *cluster.View, o PageOptions) ([]byte, error) {
	if o.Zone == nil {
		o.Zone = time.UTC
	}
	data := struct {
		Severity, Summary, Written string
		Renewed                    int // seconds
		View                       *cluster.View
		Problems                   []cluster.Problem
	}{sev.String(), text, now.In(o.Zone).Format("Mon Jan _2 15:04:05 MST 2006"), int(o.Renewed.Round(time.Second) / time.Second), v, nil}
	if v != nil {
		data.Problems = health.NeedOperator(*v)
	}
	var b bytes.Buffer
	err := pageTemplate.Execute(&b, data)
	return bytes.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' {
			return -1 // no HTML may have them
		}
		return r
	}, b.Bytes()), err
}

// colour is the class of a word of the view: how good it is.
func colour(word string) string {
	switch word {
	case "active", "ping", "up", "running", "UpToDate", "Connected":
		return "OK"
	case "dead", "failed", "stuck", "stopped", "unknown":
		return "CRITICAL"
	case "init", "starting", "stopping":
		return "BUSY"
	}
	return "WARNING"
}

// Package page lays out an overview.Status as one HTML file that loads nothing else.
package page

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	_ "embed" // for the template and the script
	"encoding/base64"
	"html/template"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/internal/wording"
)

var (
	//go:embed page.html
	source string
	//go:embed refresh.js
	script string

	// A daemon that serves no page does not spend locked memory on the template.
	parsed = sync.OnceValue(func() *template.Template { return template.Must(template.New("page").Parse(source)) })
)

// Options say how a page is made.
type Options struct {
	Zone    *time.Location
	Renewed time.Duration // A new page is available at least this often. With 0, the page does not refresh itself.
}

// HTML returns the page.
func HTML(s overview.Status, events []overview.Event, o Options) ([]byte, error) {
	hash := sha256.Sum256([]byte(script))
	var b bytes.Buffer
	err := parsed().Execute(&b, struct {
		overview.Status
		Events     []overview.Event
		Drawing    *drawing
		Zone       *time.Location
		Renewed    int // in seconds
		Script     template.JS
		ScriptHash string
	}{s, events, draw(s), cmp.Or(o.Zone, time.UTC), int(o.Renewed.Round(time.Second) / time.Second),
		template.JS(script), base64.StdEncoding.EncodeToString(hash[:])})
	return bytes.Map(func(r rune) rune {
		if r != '\n' && wording.IsUnprintable(r) {
			return -1
		}
		return r
	}, b.Bytes()), err
}

// Package site tests what "make site" builds.
package site

import (
	"html"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit/browser"
)

// sticksOut names an element that is wider than the window, unless it scrolls within its own box.
const sticksOut = `[...document.querySelectorAll(".rst-content *")].filter(e => e.getBoundingClientRect().right > innerWidth + 1 &&
	!e.closest(".wy-table-responsive, .highlight")).map(e => e.outerHTML.slice(0, 80))[0] || ""`

func TestSite(t *testing.T) {
	if os.Getenv("HA_TEST_BROWSER") == "" {
		t.Skip("make browser runs it")
	}
	dir := t.TempDir() + "/site"
	if out, err := exec.CommandContext(t.Context(), "make", "-s", "-C", "../..", "site", "SITE="+dir).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	checkLinks(t, os.DirFS(dir))
	if index, err := os.ReadFile(dir + "/searchindex.js"); err != nil || regexp.MustCompile(`"docs/(internals|specs)/`).Match(index) {
		t.Errorf("the search must leave out the developers' pages: %v", err)
	}

	b, root := browser.Start(t), "file://"+dir+"/"
	for _, width := range []int{390, 1400} {
		b.Resize(width, 844)
		for query, want := range map[string]string{
			"split brain":                        "docs/recovery/runbook.html",
			"upgrade PostgreSQL":                 "docs/how-to/upgrade-database.html",
			"failover did not happen":            "docs/recovery/runbook.html#the-failover-did-not-happen",
			"both nodes down after power outage": "docs/recovery/runbook.html",
			"backup":                             "docs/how-to/backup.html",
			"witness":                            "docs/how-to/witness.html",
		} {
			b.Open(root + "index.html")
			if width < 1000 { // The search is in the menu, whose button works a moment after the page has loaded.
				b.Await(`document.querySelector(".wy-nav-top i").click(); document.querySelector(".wy-nav-side.shift") != null`)
			}
			b.Await(`{ const box = document.querySelector("[name=q]"); box.focus(); box.getBoundingClientRect().left >= 0 }`)
			b.Type(query)
			b.Await(`document.querySelector("ul.search a") != null`)
			first, _ := b.Eval(`document.querySelector("ul.search a").href`).(string)
			if !strings.HasPrefix(first, root+want) {
				t.Errorf("at %d pixels, the first result for %q is %s, want %s", width, query, first, want)
			}
			b.Screenshot("site-search-" + strings.Fields(query)[0] + "-" + strconv.Itoa(width))
		}
		for _, page := range []string{"index", "docs/limits", "docs/how-to/postgresql", "docs/recovery/runbook", "docs/reference/performance", "docs/reference/man/hb-status.8"} {
			b.Open(root + page + ".html")
			b.Await(`document.querySelector("table:not(.wy-table-responsive table)") == null`) // A script makes them scroll.
			if what := b.Eval(sticksOut); what != "" {
				t.Errorf("at %d pixels, this sticks out of %s: %v", width, page, what)
			}
			b.Screenshot("site-" + path.Base(page) + "-" + strconv.Itoa(width))
		}
	}
	if got := b.Eval(`[...document.querySelectorAll(".wy-menu .caption")].map(e => e.textContent).join()`); got != "Operate,Migrate,Reference,Develop" {
		t.Errorf("the parts are %v", got)
	}
	if len(b.Errors) > 0 {
		t.Errorf("scripts have failed: %q", b.Errors)
	}
	if len(b.Requested) < 100 {
		t.Errorf("only %d requests were seen", len(b.Requested))
	}
	for _, address := range b.Requested {
		if !strings.HasPrefix(address, root) && !strings.HasPrefix(address, "data:") {
			t.Errorf("the site has requested %s", address)
		}
	}
}

// checkLinks follows each link within the site to its file and its anchor. Only an ordinary link may name another host.
func checkLinks(t *testing.T, site fs.FS) {
	t.Helper()
	pages := map[string]string{}
	err := fs.WalkDir(site, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".html" {
			return err
		}
		text, err := fs.ReadFile(site, name)
		pages[name] = string(text)
		return err
	})
	if err != nil || len(pages) < 100 {
		t.Fatalf("found %d pages: %v", len(pages), err)
	}
	link := regexp.MustCompile(`<(\w+)\s[^>]*?\b(?:href|src)="([^"]*)"`)
	for name, text := range pages {
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			to, err := url.Parse(html.UnescapeString(m[2]))
			if err != nil || to.Host != "" && m[1] != "a" {
				t.Errorf("%s loads %s", name, m[2])
			}
			if err != nil || to.Host != "" {
				continue
			}
			target := name
			if to.Path != "" {
				target = path.Join(path.Dir(name), to.Path)
			}
			if _, err := fs.Stat(site, target); err != nil || to.Fragment != "" && !strings.Contains(pages[target], ` id="`+to.Fragment+`"`) {
				t.Errorf("%s has the broken link %s", name, m[2])
			}
		}
	}
}

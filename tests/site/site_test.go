// Package site tests what "make site" builds.
package site

import (
	"fmt"
	"html"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit/browser"
)

// sticksOut names an element that is wider than the window, unless it scrolls within its own box.
const sticksOut = `[...document.querySelectorAll(".rst-content *")].filter(e => e.getBoundingClientRect().right > innerWidth + 1 &&
	!e.closest(".wy-table-responsive, .highlight")).map(e => e.outerHTML.slice(0, 80))[0] || ""`

// queries has the beginnings of the right results, below docs/.
var queries = map[string][]string{
	"split brain":                        {"recovery/runbook.html#split-brain"},
	"how do I replace a failed disk":     {"recovery/runbook.html#a-disk-has-failed"},
	"resync is slow":                     {"recovery/runbook.html#a-resync-is-running"},
	"change the virtual IP":              {"how-to/operate.html#change-an-address"},
	"email alerts":                       {"how-to/monitoring.html#alerts"},
	"reboot a node without downtime":     {"how-to/operate.html#reboot-or-patch-a-node"},
	"restore a deleted file":             {"how-to/backup.html#get-a-file-back", "how-to/snapshots.html#restore-files", "recovery/runbook.html#data-was-deleted"},
	"disk is full":                       {"recovery/runbook.html#the-mirror-is-full"},
	"add a witness":                      {"how-to/witness.html", "recovery/runbook.html#there-is-no-witness"},
	"prometheus metrics":                 {"how-to/monitoring.html#metrics"},
	"which ports must the firewall open": {"how-to/install.html#open-the-firewall"},
	"upgrade postgres":                   {"how-to/upgrade-database.html"},
	"failover did not happen":            {"recovery/runbook.html#the-failover-did-not-happen"},
	"both nodes down after power outage": {"recovery/runbook.html#both-nodes-were-down"},
	"maintenance mode":                   {"how-to/operate.html#use-maintenance-mode"},
	"replace a dead server":              {"recovery/runbook.html#replace-a-node"},
	"ansible":                            {"reference/packages.html#ansible-and-chef"},
	"make failover faster":               {"how-to/operate.html#shorten-the-failover"},
}

// search types a query, and returns the first result.
func search(b *browser.Tab, root, query string, width int) string {
	b.Open(root + "index.html")
	if width < 1000 { // The search is in the menu, whose button works a moment after the page has loaded.
		b.Await(`document.querySelector(".wy-nav-top i").click(); document.querySelector(".wy-nav-side.shift") != null`)
	}
	b.Await(`{ const box = document.querySelector("[name=q]"); box.focus(); box.getBoundingClientRect().left >= 0 }`)
	b.Type(query)
	b.Await(`document.querySelector("ul.search p") != null`)
	first, _ := b.Eval(`document.querySelector("ul.search a").href`).(string)
	return strings.TrimPrefix(first, root+"docs/")
}

func TestSite(t *testing.T) {
	if os.Getenv("HA_TEST_BROWSER") == "" {
		t.Skip("make browser runs it")
	}
	dir := t.TempDir() + "/site"
	if out, err := exec.CommandContext(t.Context(), "make", "-s", "-C", "../..", "site", "SITE="+dir).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	checkLinks(t, os.DirFS(dir))
	if index, err := os.ReadFile(dir + "/searchindex.js"); err != nil || regexp.MustCompile(`"docs/(internals|specs)/|<br />`).Match(index) {
		t.Errorf("the search must leave out the developers' pages, and markup: %v", err)
	}

	b, root := browser.Start(t), "file://"+dir+"/"
	b.Resize(1400, 844)
	var missed []string
	for query, right := range queries {
		if first := search(b, root, query, 1400); !slices.ContainsFunc(right, func(want string) bool { return strings.HasPrefix(first, want) }) {
			missed = append(missed, query+": "+first)
		}
	}
	if t.Logf("%d of %d queries miss: %q", len(missed), len(queries), missed); len(missed) > 2 {
		t.Error("at most 2 may")
	}
	for _, width := range []int{390, 1400} {
		b.Resize(width, 844)
		if first := search(b, root, "split brain", width); first != queries["split brain"][0] {
			t.Errorf("at %d pixels, the first result is %s", width, first)
		}
		b.Screenshot("site-search-" + strconv.Itoa(width))
		for _, page := range []string{"index", "docs/limits", "docs/how-to/postgresql", "docs/recovery/runbook", "docs/reference/performance", "docs/reference/man/hb-status.8"} {
			b.Open(root + page + ".html")
			b.Await(`document.querySelector("table:not(.wy-table-responsive table)") == null`) // A script makes them scroll.
			if what := b.Eval(sticksOut); what != "" {
				t.Errorf("at %d pixels, this sticks out of %s: %v", width, page, what)
			}
			b.Screenshot("site-" + path.Base(page) + "-" + strconv.Itoa(width))
		}
	}
	if got := b.Eval(`[...document.querySelectorAll(".wy-menu .caption")].map(e => e.textContent).join()`); !strings.HasPrefix(fmt.Sprint(got), "Plan,Begin,Set up a service,") {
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

package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	embedded "example.org/classicha.git/docs"
)

func guides(t *testing.T) map[string]string {
	t.Helper()
	out := map[string]string{}
	err := fs.WalkDir(os.DirFS(docsDir), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(name) != ".md" || filepath.Dir(name) == "specs" {
			return err
		}
		data, err := os.ReadFile(filepath.Join(docsDir, name))
		out[name] = string(data)
		return err
	})
	if err != nil || len(out) < 5 {
		t.Fatalf("found %d guides: %v", len(out), err)
	}
	return out
}

func read(t *testing.T, file string) string {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestLinks: a link of a guide or of the README leads to a file, and to a heading in it.
func TestLinks(t *testing.T) {
	link := regexp.MustCompile(`\]\(([^)#:]*)(?:#([^):]*))?\)`)
	texts := guides(t)
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	texts["../README.md"] = string(readme)
	specs, _ := fs.Glob(os.DirFS(docsDir), "specs/*.md")
	for _, name := range specs {
		texts[name] = read(t, docsDir+"/"+name)
	}
	for name, text := range texts {
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			to := filepath.Join(docsDir, filepath.Dir(name), m[1])
			if m[1] == "" {
				to = filepath.Join(docsDir, name)
			}
			if _, err := os.Stat(to); err != nil {
				t.Errorf("%s: %v", name, err)
				continue
			}
			if top, _, below := strings.Cut(strings.TrimPrefix(to, docsDir+"/"), "/"); below && !slices.Contains(embedded.Trees, top) {
				t.Errorf("%s: %s is not installed with the manual", name, m[1])
			}
			if m[2] == "" {
				continue
			}
			if data, err := os.ReadFile(to); err != nil || !slices.Contains(anchors(string(data)), m[2]) {
				t.Errorf("%s: %s has no heading %q (%v)", name, to, m[2], err)
			}
		}
	}
}

// anchors are what links to the headings of a page are called.
func anchors(text string) (out []string) {
	punctuation := regexp.MustCompile(`[^a-z0-9 _-]`)
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(text, -1) {
		out = append(out, strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return out
}

// TestMachinesAreShown: a rendered page does not have the line of a fence, "```sh serv-a": the
// machines in it are named in the line above, too.
func TestMachinesAreShown(t *testing.T) {
	machine := regexp.MustCompile(`^(serv-[a-z]|node[0-9])$`)
	found := 0
	for name, text := range guides(t) {
		above, open := "", false
		for i, line := range strings.Split(text, "\n") {
			info, fence := strings.CutPrefix(line, "```")
			switch {
			case !fence:
				if !open && line != "" {
					above = line
				}
				continue
			case open:
				open = false
				continue
			}
			open = true
			info, _, _ = strings.Cut(info, " after ")
			for _, word := range strings.Fields(info) {
				if !machine.MatchString(word) {
					continue
				}
				if found++; !strings.Contains(above, "`"+word+"`") {
					t.Errorf("%s:%d: the line above the block must name `%s`, where it is typed or logged", name, i+1, word)
				}
			}
		}
	}
	if found < 50 {
		t.Errorf("%d machines found", found)
	}
}

// TestHandshakeRules: the manual says what each number in uuid_compare()=1 by rule 50 means.
func TestHandshakeRules(t *testing.T) {
	code, err := os.ReadFile("../../drbdd/replica/gi/compare.go")
	if err != nil {
		t.Fatal(err)
	}
	text := read(t, docsDir+"/reference/resync-rules.md")
	rules := regexp.MustCompile(`(?:Rule: |return .*, )([0-9]{2,3})[)}]`).FindAllStringSubmatch(string(code), -1)
	for _, m := range rules {
		if !regexp.MustCompile(`\brule ` + m[1] + `\b`).MatchString(text) {
			t.Errorf("there is no rule %s", m[1])
		}
	}
	if len(rules) < 15 {
		t.Errorf("%d rules found: %q", len(rules), rules)
	}
}

// TestPathsInTheSources: the files and packages that guides name exist.
func TestPathsInTheSources(t *testing.T) {
	file := regexp.MustCompile("`([a-zA-Z0-9_/.]+(?:\\.go|\\.md|/))`")
	for name, text := range guides(t) {
		if !slices.Contains([]string{"CONTRIBUTING.md", "internals/design.md", "architecture.md", "internals/testing.md", "compat/differences.md"}, name) {
			continue
		}
		found := 0
		for _, m := range file.FindAllStringSubmatch(text, -1) {
			if strings.HasPrefix(m[1], "/") {
				continue
			}
			found++
			_, err := os.Stat(filepath.Join("../..", m[1]))
			if err != nil {
				_, err = os.Stat(filepath.Join("../../heartbeatd", m[1]))
			}
			if err != nil {
				_, err = os.Stat(filepath.Join("../../drbdd", m[1]))
			}
			if err != nil {
				t.Errorf("%s: there is no %s", name, m[1])
			}
		}
		if found == 0 || found < 10 && !strings.HasPrefix(name, "compat/") {
			t.Errorf("%s: %d paths found", name, found)
		}
	}
}

// sources is the text of all programs and scripts, one string a file.
func sources(t *testing.T) []string {
	t.Helper()
	var out []string
	for _, dir := range []string{"heartbeatd", "drbdd", "internal", "tests/kit", "resource.d", "etc"} {
		err := filepath.WalkDir(filepath.Join("../..", dir), func(path string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "testdata") {
				return err
			}
			data, err := os.ReadFile(path)
			// A line may be put together from several literals.
			text := strings.ReplaceAll(string(data), `\"`, `"`)
			out = append(out, text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return out
}

// TestLogLinesExist: the lines of the troubleshooting guide can be logged. What stands
// between the placeholders must be found in one file of the sources.
func TestLogLinesExist(t *testing.T) {
	src := sources(t)
	placeholder := regexp.MustCompile(`<[^>]*>`)
	code := regexp.MustCompile("`([^`]+)`")
	rows := 0
	for _, line := range strings.Split(guides(t)["recovery/troubleshooting.md"], "\n") {
		first, _, ok := strings.Cut(strings.TrimPrefix(line, "| "), " | ")
		if !ok || !strings.HasPrefix(line, "| ") || !strings.Contains(first, "`") {
			continue
		}
		rows++
		for _, m := range code.FindAllStringSubmatch(first, -1) {
			var parts []string
			for _, p := range placeholder.Split(m[1], -1) {
				if p = strings.TrimSpace(p); len(p) > 3 {
					parts = append(parts, p)
				}
			}
			if len(parts) == 0 {
				t.Errorf("nothing to look for in %q", m[1])
			}
			if !inOne(src, parts) {
				t.Errorf("no program logs %q", m[1])
			}
		}
	}
	if rows < 30 {
		t.Errorf("%d log lines found in the guide", rows)
	}
}

// inOne tells whether one text has all parts.
func inOne(texts, parts []string) bool {
	for _, text := range texts {
		all := true
		for _, p := range parts {
			all = all && strings.Contains(text, p)
		}
		if all {
			return true
		}
	}
	return false
}

// TestVariablesExist: the environment variables that pages and guides name are known to a
// program or script.
func TestVariablesExist(t *testing.T) {
	testSystem, err := os.ReadFile("../debian.sh")
	if err != nil {
		t.Fatal(err)
	}
	makefile, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	src := strings.Join(sources(t), "\n") + string(testSystem) + string(makefile)
	texts := guides(t)
	variable := regexp.MustCompile(`\b(HA|DRBD|DRBDD|OCF)_[A-Z_]*[A-Z]\b`)
	found := 0
	for name, text := range texts {
		for _, v := range variable.FindAllString(strings.ReplaceAll(text, `\_`, "_"), -1) {
			found++
			if !strings.Contains(src, v) {
				t.Errorf("%s: nothing knows %s", name, v)
			}
		}
	}
	if found < 20 {
		t.Errorf("%d variables found", found)
	}
}

package docs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/daemon"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/tests/kit/testkit"
)

const generatedNotice = "<!-- \"make docs\" generates this page. -->\n"

// writtenByTheVerbs returns the names of the settings in each file of a new cluster.
func writtenByTheVerbs(t *testing.T) map[string][]string {
	t.Helper()
	// hb init -d cannot show these, because they depend on the machines or come from other verbs.
	written := map[string][]string{
		"ha.cf":    {"ucast", "mcast6"},
		"haext.cf": {"stopped", "sync_writes", "reachable_at_node", "failover_lease", "proofs_exclude", "per_node"},
		"drbdd.cf": {"evict-after", "scrub"},
	}
	dir := t.TempDir()
	out := ask(t, testkit.Program(t, "heartbeatd"), strings.Fields(`hb_init -y -d `+dir+` --node=a=192.0.2.11 --node=b=192.0.2.12 --vip=192.0.2.10/24
		--gateway=192.0.2.1 --service=postgresql --drbd=/dev/sdb --witness=203.0.113.30
		--fence=a=fence_ipmilan:ip=203.0.113.11,username=u,password=p --fence=b=fence_ipmilan:ip=203.0.113.12,username=u,password=p`)...)
	for _, file := range []string{"ha.cf", "haext.cf", "drbd.conf"} {
		text, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		statements := regexp.MustCompile(`#.*`).ReplaceAllString(string(text), "")
		written[file] = append(written[file], columns(statements, `(?m)(?:^|[{;])\s*([a-z][a-z0-9_-]*)`)...)
	}
	return written
}

func TestGeneratedSettings(t *testing.T) {
	type setting struct{ name, meaning string }
	files := map[string][]setting{}
	for file, table := range map[string][]config.Directive{"ha.cf": config.Directives, "haext.cf": config.ExtDirectives} {
		for _, d := range table {
			files[file] = append(files[file], setting{d.Name, d.Doc})
		}
	}
	for _, o := range drbd.Options {
		if o.Section != drbd.SectionProxy { // drbdd has no proxy.
			files["drbd.conf"] = append(files["drbd.conf"], setting{o.Name, o.Meaning})
		}
	}
	for _, name := range daemon.SettingNames() {
		files["drbdd.cf"] = append(files["drbdd.cf"], setting{name: name})
	}
	written, inert := writtenByTheVerbs(t), regexp.MustCompile(`(?i)no effect|obsolete|is refused|not supported`)
	var b strings.Builder
	b.WriteString(generatedNotice + "# Settings\n\nThe verbs write the settings that a cluster needs, and `hb tune` keeps them current. The manual page of each file has the meaning and the default of each setting.\n")
	for _, file := range []string{"ha.cf", "haext.cf", "drbd.conf", "drbdd.cf"} {
		kinds := []string{"The verbs write", "You can also set", "Obsolete, or without effect"}
		names := make([][]string, len(kinds))
		for _, s := range files[file] {
			kind := 1
			if slices.Contains(written[file], s.name) {
				kind = 0
			} else if inert.MatchString(s.meaning) || file == "drbd.conf" && hasNoEffect(t, s.name) {
				kind = 2
			}
			names[kind] = append(names[kind], "`"+s.name+"`")
		}
		fmt.Fprintf(&b, "\n## [%s(5)](man/%[1]s.5.md)\n\n", file)
		for i, kind := range kinds {
			if slices.Sort(names[i]); len(names[i]) > 0 {
				fmt.Fprintf(&b, "* **%s:** %s\n", kind, strings.Join(slices.Compact(names[i]), ", "))
			}
		}
	}
	testkit.Generated(t, docsDir+"/reference/settings.md", b.String())
}

// hasNoEffect reports whether drbd.conf(5) says that drbdd ignores an option.
func hasNoEffect(t *testing.T, option string) bool {
	t.Helper()
	return slices.ContainsFunc(page(t, "drbd.conf.5").find(option), func(e manEntry) bool {
		return strings.Contains(e.text, "has no effect in drbdd")
	})
}

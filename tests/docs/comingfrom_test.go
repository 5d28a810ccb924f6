package docs

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

// TestComingFrom: the words that are called ours exist: commands, directives, options of monitor, files.
func TestComingFrom(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	_, known, _ := strings.Cut(string(makefile), "\nCOMMANDS = ")
	known, _, _ = strings.Cut(known, "\n\n")
	words := append(strings.Fields(known), "heartbeatd", "ha.cf", "haresources", "authkeys", "haext.cf", "drbdd.cf")
	for _, d := range slices.Concat(config.Directives, config.ExtDirectives, config.MonitorOptions) {
		words = append(words, d.Name)
	}
	found := 0
	for row := range strings.Lines(guides(t)["compat/migrate-pacemaker-keepalived.md"]) {
		cells := strings.Split(row, " | ")
		if len(cells) != 2 {
			continue
		}
		for _, m := range regexp.MustCompile("`([^` =]+)[^`]*`").FindAllStringSubmatch(cells[1], -1) {
			if found++; !slices.Contains(words, m[1]) {
				t.Errorf("there is no %s: %s", m[1], row)
			}
		}
	}
	if found < 30 {
		t.Errorf("only %d words found", found)
	}
}

package docs

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/status"
	heartbeatd "example.org/classicha.git/heartbeatd/status/metrics"
	"example.org/classicha.git/internal/metrics"
	"example.org/classicha.git/tests/kit/testkit"
)

const metricsIntro = `# Metrics

[Monitoring](../how-to/monitoring.md#metrics) explains how to turn them on. Samples have no timestamps, and a metric without a value is omitted.
Each node reports its own view. The cluster has no coordinator, so the status "dc" always refers to the node that is scraped.
`

func TestGeneratedMetrics(t *testing.T) {
	table := func(daemon string, families []metrics.Family) string {
		text := []byte("\n## " + daemon + "\n\n| name | type | meaning |\n|---|---|---|\n")
		for _, f := range families {
			if len(f.Labels) > 0 {
				f.Name += "{" + strings.Join(f.Labels, ",") + "}"
			}
			text = fmt.Appendf(text, "| `%s` | %s | %s |\n", f.Name, f.Type, f.Help)
		}
		return string(text)
	}
	testkit.Generated(t, docsDir+"/reference/metrics.md", generatedNotice+metricsIntro+table("heartbeatd", heartbeatd.Table)+table("drbdd", status.MetricsTable))
}

// TestAlertRules: what the rules ask for is served, with the labels that they name.
func TestAlertRules(t *testing.T) {
	text, err := os.ReadFile(docsDir + "/examples/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	families := append(slices.Concat(heartbeatd.Table, status.MetricsTable), metrics.Family{Name: "up", Labels: []string{"instance"}})
	selector := regexp.MustCompile(`\b([a-z]+(?:_[a-z0-9]+)+|up)\b(?:\{([^}]*)\})?`)
	rules := 0
	for rule := range strings.SplitSeq(string(text), "- alert: ") {
		_, expr, ok := strings.Cut(rule, "expr: ")
		if !ok {
			continue
		}
		rules++
		expr, rest, _ := strings.Cut(expr, "\n")
		labels := []string{"instance", "job"} // Prometheus adds them
		for _, m := range selector.FindAllStringSubmatch(expr, -1) {
			i := slices.IndexFunc(families, func(f metrics.Family) bool { return f.Name == m[1] })
			if i < 0 {
				t.Errorf("%s: nothing serves %s", expr, m[1])
				continue
			}
			labels = append(labels, families[i].Labels...)
			for _, l := range regexp.MustCompile(`(\w+) *=~?`).FindAllStringSubmatch(m[2], -1) {
				if !slices.Contains(families[i].Labels, l[1]) {
					t.Errorf("%s: %s has no label %s", expr, m[1], l[1])
				}
			}
		}
		for _, l := range regexp.MustCompile(`\$labels\.(\w+)`).FindAllStringSubmatch(rest, -1) {
			if !slices.Contains(labels, l[1]) {
				t.Errorf("%s: its text names the label %s, which it has not", expr, l[1])
			}
		}
	}
	if rules < 8 {
		t.Errorf("%d rules found", rules)
	}
}

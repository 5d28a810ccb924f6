package report

import (
	"strings"
	"testing"
)

func TestSecretsAreHiddenInFilesFromOtherEditors(t *testing.T) {
	const file = "node a b\nstonith_host a external/ipmi b 192.0.2.9 admin hunter22 lan\n"
	for name, text := range map[string]string{
		"UTF-16": "\xff\xfe" + strings.Join(strings.Split(file, ""), "\x00") + "\x00",
		"CR":     strings.ReplaceAll(file, "\n", "\r"),
		"NBSP":   strings.ReplaceAll(file, " ", "\u00a0"),
	} {
		if got := strings.ReplaceAll(clean(learn(nil), "config", text), "\x00", ""); strings.Contains(got, "hunter") || !strings.Contains(got, "node") {
			t.Errorf("%s: %q", name, got)
		}
	}
}

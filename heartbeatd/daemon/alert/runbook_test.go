package alert

import (
	"strings"
	"testing"
)

func TestMailNamesTheRunbook(t *testing.T) {
	var a told
	a.Kind = "storage_full"
	if _, text := letter("mail", "root", "a", a); !strings.Contains(text, "/runbook.md#the-mirror-is-full\n") {
		t.Error(text)
	}
}

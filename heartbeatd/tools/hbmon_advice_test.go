package tools

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/status/overview"
)

func TestHbmonQuotesTheCommandsThatEndTheBootWait(t *testing.T) {
	text := hbmonAdvice(overview.BootWait("serv-b", "12", []string{"Consistent"}))
	if parts := strings.Split(text, `"`); len(parts) != 5 || parts[1] != "drbdadm primary --force all" || parts[3] != "kill 12" {
		t.Errorf("got %s", text)
	}
}

package samefiles

import (
	"fmt"
	"strings"
	"testing"
)

func TestNoFormOfASecretFileIsShown(t *testing.T) {
	for _, name := range []string{"drbd.d/r0.secret", "fence-a.secret"} {
		for _, text := range []string{"hidden", "shared-secret \"hidden\";", "shared_secret\n hidden;", "password=a hidden", "hidden=", "# hidden"} {
			if changes := Changes(name, "password=hidden2\n", text+"\n"); len(changes) == 0 || strings.Contains(fmt.Sprint(changes), "hidden") {
				t.Errorf("%s with %q: %v", name, text, changes)
			}
		}
	}
}

package resource

import (
	"bytes"
	"os"
	"path/filepath"

	"example.org/classicha.git/heartbeatd/catalog"
	resourced "example.org/classicha.git/resource.d"
)

// startChecksItself reports whether the start of a script succeeds without harm if the resource runs already, so that a
// status call before it would only delay the failover.
func startChecksItself(t target) bool { return isShippedWith(t, catalog.IdempotentStart) }

// isShippedWith reports whether a script has a trait that is known only of our own scripts, as we installed them.
func isShippedWith(t target, trait catalog.Trait) bool {
	name := filepath.Base(t.path)
	if !t.script || !catalog.Describe(name, nil, nil).Has(trait) {
		return false
	}
	shipped, err := resourced.Scripts.ReadFile(name)
	if err != nil {
		return false
	}
	installed, err := os.ReadFile(t.path)
	return err == nil && bytes.Equal(installed, shipped)
}

package check

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/redact"
)

// exposedSecrets points out the secrets that redaction cannot protect. A file that all users can read is a warning if
// it has a secret by name. A fence plugin's parameter without a name may be a password or just a host name.
func exposedSecrets(files config.Files, c *config.Config) (found config.Findings) {
	add := func(pos config.Pos, text, remedy string) {
		found = append(found, config.Finding{Level: config.Info, Stage: config.StageCheck, Pos: pos, Text: text, Remedy: remedy})
	}
	names := []string{config.HACfName, config.HaresourcesName, config.ExtName}
	for i, f := range []config.File{files.HA, files.Haresources, files.Ext} {
		if text := commentLine.ReplaceAllString(string(f.Data), ""); f.Mode&0o004 != 0 && config.HasSecrets(names[i], text) {
			add(f.Pos(), "all users can read this file, and it seems to contain a secret", "chmod 600 "+f.Pos().File)
			if config.HasSecrets("", text) {
				found[len(found)-1].Level = config.Warn
			}
		}
	}
	if c.Resources == nil {
		return found
	}
	for _, g := range c.Resources.Groups {
		for i, r := range g.Resources {
			if redact.Word(r.Raw) == r.Raw {
				continue
			}
			text := fmt.Sprintf("%s gets a secret as an argument, which all users can read while the script runs", r.Script)
			if i == 0 {
				text += "; because the resource is the key of its group, the secret is also sent over the network"
			}
			add(r.Pos, text, "put the secret into a file of mode 600: see SECRETS in haresources(5)")
		}
	}
	return found
}

// publishedKeys warns about each key that was copied from a manual. A node accepts all keys, not only the signing key.
func publishedKeys(file config.File, c *config.Config) (found config.Findings) {
	if c.Keys == nil {
		return nil
	}
	for _, n := range slices.Sorted(maps.Keys(c.Keys.ByNum)) {
		if IsPublishedSecret(string(c.Keys.ByNum[n].Secret)) {
			found = append(found, config.Finding{Level: config.Warn, Stage: config.StageCheck, Pos: file.Pos(),
				Text:   fmt.Sprintf("key %d is a published example, so any host on the network can control the cluster", n),
				Remedy: "generate a new key with hb_keygen; for a running cluster, see CHANGING THE KEY in authkeys(5)"})
		}
	}
	return found
}

var commentLine = regexp.MustCompile(`(?m)^[ \t]*#.*`)

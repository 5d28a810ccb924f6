package tools

import (
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/internal/redact"
)

// publicName returns the name under which the status shows a group that the operator has typed as haresources has it.
func publicName(typed string) string {
	if redact.Word(typed) == typed {
		return typed
	}
	c, _ := config.Load(sysenv.Files(config.HADir), sysenv.Env(config.HADir))
	return c.Secrets().Text(typed)
}

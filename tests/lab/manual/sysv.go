package manual

import (
	"regexp"
	"slices"
	"strings"
)

var systemctl = regexp.MustCompile(`(?m)^systemctl (start|stop|reload|enable --now) ([a-z0-9]+)\b`)

// InitScripts replaces each systemctl command with the call of the init script. The guides give
// that call as the alternative for machines without systemd, such as the nodes of a lab.
func InitScripts(commands string) string {
	return systemctl.ReplaceAllStringFunc(commands, func(command string) string {
		m := systemctl.FindStringSubmatch(command)
		return "/etc/init.d/" + m[2] + " " + strings.Replace(m[1], "enable --now", "start", 1)
	})
}

// WithoutSystemd returns the block as it is typed on a machine without systemd.
func (b Block) WithoutSystemd() Block {
	b.Lines = slices.Clone(b.Lines)
	for i, line := range b.Lines {
		b.Lines[i] = InitScripts(line)
	}
	return b
}

package run

import (
	"context"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/admin/host"
	"example.org/classicha.git/heartbeatd/remote"
)

// This file serves the verbs that still write their own scripts. It is deleted with the last of them.

// RunDir is host.RunDir.
const RunDir = host.RunDir

// Shell returns the shell of the real network.
func (s *Session) Shell() *remote.Shell { return host.ShellOf(s.network) }

// Host returns the argument by which Shell knows a node.
func (s *Session) Host(node string) string { return host.TargetOf(s.On(node)) }

// Run runs a script that only reads.
func (s *Session) Run(ctx context.Context, node, script string) (string, error) {
	return host.RunScript(ctx, s.On(node), script, false)
}

// Change runs a script that stops at its first failing command.
func (s *Session) Change(ctx context.Context, node, script string) (string, error) {
	return host.RunScript(ctx, s.On(node), script, true)
}

// Script returns a step that calls Change.
func (s *Session) Script(text, node, script string) Step {
	return Step{text, func(ctx context.Context) error {
		_, err := s.Change(ctx, node, script)
		return err
	}}
}

// Command returns a line for a script, with every word quoted.
func Command(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = remote.Quote(w)
	}
	return strings.Join(quoted, " ") + "\n"
}

// WriteFile returns a script for Change that replaces a file that only root can read, atomically and durably.
func WriteFile(name, text string) string {
	return "(\numask 077\nfile=" + remote.Quote(name) + "\nmkdir -p \"${file%/*}\"\nrm -f \"$file.new\"\n{\n" + remote.Print([]byte(text)) +
		"\n} | cat >\"$file.new\"\nsync \"$file.new\"\nmv \"$file.new\" \"$file\"\nsync \"${file%/*}\"\n)\n"
}

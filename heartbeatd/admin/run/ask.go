package run

import (
	"bufio"
	"context"
	"io"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
)

// Ask prints a question, and returns the answer without its line end. ok is false at the end of the input or of ctx.
func (s *Session) Ask(ctx context.Context, question string) (answer string, ok bool) {
	_, _ = io.WriteString(s.Out, question)
	if s.input == nil {
		s.input = bufio.NewReader(s.In)
	}
	lines := make(chan string, 1)
	go func() { // It ends with the line, or with the program.
		line, _ := s.input.ReadString('\n')
		lines <- line
	}()
	select {
	case line := <-lines:
		return strings.TrimRight(line, "\r\n"), line != ""
	case <-ctx.Done():
		return "", false
	}
}

// AskSecret is Ask without echo.
func (s *Session) AskSecret(ctx context.Context, question string) (answer string, ok bool) {
	restore := host.HideInput(s.In)
	defer restore()
	defer s.Printf("")
	return s.Ask(ctx, question)
}

// Agrees asks a question that only a clear yes answers with yes.
func (s *Session) Agrees(ctx context.Context, question string) bool {
	answer, _ := s.Ask(ctx, question+" [y/N] ")
	return slices.Contains([]string{"y", "yes", "j", "ja", "o", "oui"}, strings.ToLower(strings.TrimSpace(answer)))
}

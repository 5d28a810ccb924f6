package tools

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"example.org/classicha.git/internal/screen"
)

// isPerson tells whether somebody can answer a question.
func isPerson(stdin io.Reader) bool {
	f, _ := stdin.(*os.File)
	return screen.IsTerminal(f)
}

// readAnswer reads a line; ok is false at the end of the input and when ctx ends.
func readAnswer(ctx context.Context, in *bufio.Reader) (answer string, ok bool) {
	line, ok := readLine(ctx, in)
	return strings.TrimSpace(line), ok
}

// readLine is readAnswer for a line as it was typed.
func readLine(ctx context.Context, in *bufio.Reader) (line string, ok bool) {
	type result struct {
		line string
		err  error
	}
	got := make(chan result, 1)
	go func() { // it ends with the line, or with the program
		line, err := in.ReadString('\n')
		got <- result{line, err}
	}()
	select {
	case r := <-got:
		return r.line, r.err == nil || r.line != ""
	case <-ctx.Done():
		return "", false
	}
}

// confirm asks a question that only a clear yes answers with yes.
func confirm(ctx context.Context, stdin io.Reader, stdout io.Writer, question string) bool {
	_, _ = fmt.Fprintf(stdout, "%s [y/N] ", question)
	answer, ok := readAnswer(ctx, bufio.NewReader(stdin))
	if !ok {
		_, _ = fmt.Fprintln(stdout)
	}
	return ok && isYes(answer)
}

func isYes(answer string) bool {
	return slices.Contains([]string{"y", "yes", "j", "ja", "o", "oui"}, strings.ToLower(answer))
}

package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// module is left out of the names of packages.
const module = "example.org/classicha.git/"

// testID names a test or a subtest. An empty Test stands for the package itself.
type testID struct{ Package, Test string }

// result is the end of a test, or the failure of a package.
type result struct {
	testID
	Action string // "pass", "fail" or "skip"
	Reason string // the last message of a skipped test
}

// event is a line of "go test -json"; see "go doc test2json".
type event struct {
	testID
	Action, Output string
	Elapsed        float64
}

// follow reads the events of "go test -json". It prints one line for each package, and the output of each test that
// failed or never ended. With verbose it also prints the result of each top-level test, and the simulations' counts.
func follow(events io.Reader, out io.Writer, verbose bool) ([]result, error) {
	var results []result
	running := map[testID][]string{} // output so far
	in := bufio.NewReader(events)
	for {
		line, err := in.ReadBytes('\n')
		if errors.Is(err, io.EOF) && len(line) == 0 {
			return results, nil
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		var e event
		if json.Unmarshal(line, &e) != nil {
			e = event{Output: string(line)}
		}
		e.Package = strings.TrimPrefix(e.Package, module)
		switch {
		case e.Package == "": // The compiler's messages have no package.
			_, _ = io.WriteString(out, e.Output)
		case e.Action == "output" && !strings.HasPrefix(e.Output, "=== "):
			running[e.testID] = append(running[e.testID], e.Output)
		case e.Action == "pass" || e.Action == "fail" || e.Action == "skip":
			output := running[e.testID]
			delete(running, e.testID)
			r := result{testID: e.testID, Action: e.Action}
			switch {
			case e.Test != "":
				if e.Action == "skip" {
					r.Reason = lastMessage(output)
				}
				results = append(results, r)
				printTest(out, e, output, verbose)
			case e.Action == "fail":
				results = append(results, r)
				printUnfinished(out, running, e.Package)
				_, _ = io.WriteString(out, strings.Join(output, ""))
			case e.Action == "pass":
				_, _ = fmt.Fprintf(out, "ok  \t%s%s\t%.3fs%s\n", module, e.Package, e.Elapsed, skipSummary(results, e.Package))
			}
		}
	}
}

// exceptionCounts matches the message in which a simulation reports how often each checker exception applied.
var exceptionCounts = regexp.MustCompile(`(?m)^    \S+: checker exceptions.*\n(?:        .*\n)*`)

func printTest(out io.Writer, e event, output []string, verbose bool) {
	switch {
	case e.Action == "fail":
		printFailed(out, output)
	case verbose && !strings.Contains(e.Test, "/"):
		_, _ = fmt.Fprintf(out, "--- %s: %s (%.2fs)\n", strings.ToUpper(e.Action), e.Test, e.Elapsed)
		_, _ = io.WriteString(out, exceptionCounts.FindString(strings.Join(output, "")))
	}
}

// skipSummary says how many tests of a package were skipped, and gives the most frequent reason.
func skipSummary(results []result, pkg string) string {
	total, commonest, count := 0, "", map[string]int{}
	for _, r := range results {
		if r.Package == pkg && r.Action == "skip" {
			_, reason, _ := strings.Cut(r.Reason, ": ") // The message begins with its file and line.
			total++
			if count[reason]++; count[reason] > count[commonest] {
				commonest = reason
			}
		}
	}
	switch len(count) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("\t(%d skipped: %s)", total, commonest)
	}
	return fmt.Sprintf("\t(%d skipped, for example: %s)", total, commonest)
}

// repeatedMessages is the number of messages that printFailed repeats.
const repeatedMessages = 8

// printFailed prints the output of a failed test. Many tests end with the logs of their nodes, which push the failed
// assertion out of sight. For those it repeats the first lines of the last messages next to the result line.
func printFailed(out io.Writer, output []string) {
	var body, firstLines, verdict []string
	for line := range strings.Lines(strings.Join(output, "")) {
		switch {
		case strings.HasPrefix(strings.TrimSpace(line), "--- FAIL: "):
			verdict = append(verdict, line)
			continue
		case strings.HasPrefix(line, "    ") && !strings.HasPrefix(line, "        "):
			firstLines = append(firstLines, line)
		}
		body = append(body, line)
	}
	if len(firstLines) > 0 && len(body)-len(firstLines) > repeatedMessages {
		body = append(body, "The last messages began with these lines:\n")
		body = append(body, firstLines[max(0, len(firstLines)-repeatedMessages):]...)
	}
	_, _ = io.WriteString(out, strings.Join(append(body, verdict...), ""))
}

// printUnfinished prints the output of the tests that a panic or a timeout cut short.
func printUnfinished(out io.Writer, running map[testID][]string, pkg string) {
	for _, id := range slices.SortedFunc(maps.Keys(running), func(a, b testID) int { return strings.Compare(a.Test, b.Test) }) {
		if id.Package == pkg {
			_, _ = fmt.Fprintf(out, "--- UNFINISHED: %s\n%s", id.Test, strings.Join(running[id], ""))
			delete(running, id)
		}
	}
}

// lastMessage returns the last message of a test as one line. Package testing indents the first line of a
// message by four spaces and its other lines by eight.
func lastMessage(output []string) string {
	message := ""
	for line := range strings.Lines(strings.Join(output, "")) {
		switch {
		case strings.HasPrefix(strings.TrimSpace(line), "--- SKIP: "): // with -v, the result of a subtest is indented too
		case strings.HasPrefix(line, "        "):
			message += line
		case strings.HasPrefix(line, "    "):
			message = line
		}
	}
	return strings.Join(strings.Fields(message), " ")
}

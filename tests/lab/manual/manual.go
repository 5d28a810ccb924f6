// Package manual reads the fenced blocks of a page of docs, and does what they say:
//
//	```sh serv-a               commands that must succeed, on a machine
//	```sh serv-a serv-b        the same on each of them
//	```sh serv-a after WHAT    the same, after something that the test brings about
//	```sh serv-a watch         commands that only show something, with any exit code: repeated
//	                           until they have printed the next block
//	```prints                  lines that the commands before printed, in this order
//	```log serv-a              lines that a machine logs
//
// <...> in a line stands for what varies.
package manual

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Block is a fenced block with the lines of the "prints" block that follows it.
type Block struct {
	Line    int
	Heading string   // the last one before the block
	Kind    string   // sh, log, text ...
	Where   string   // the rest of the info string, without "watch"
	Nodes   []string // its words up to "after"
	After   string
	Watch   bool
	Lines   []string
	Shown   []string
}

// Text is what stands in the block.
func (b Block) Text() string { return strings.Join(b.Lines, "\n") + "\n" }

// Read returns the blocks of a page that are of one of the kinds.
func Read(file string, kinds ...string) ([]Block, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var out []Block
	var open *Block
	heading := ""
	for i, line := range strings.Split(string(data), "\n") {
		switch info, fence := strings.CutPrefix(line, "```"); {
		case fence && open == nil:
			open = begin(i+1, info)
			open.Heading = heading
		case fence && open.Kind == "prints":
			if len(out) == 0 {
				return nil, fmt.Errorf("%s:%d: what prints this?", file, open.Line)
			}
			out[len(out)-1].Shown = open.Lines
			open = nil
		case fence:
			out = append(out, *open)
			open = nil
		case open != nil && strings.Contains(line, "${SECRET:?}"): // The reader has made a secret and put it there.
			open.Lines = append(open.Lines, strings.Replace(line, "${SECRET:?}", "5d1f0b7c9e2a48d6b3c07f1e9a64d28c", 1))
		case open != nil:
			open.Lines = append(open.Lines, line)
		case strings.HasPrefix(line, "#"):
			heading = strings.TrimLeft(line, "# ")
		}
	}
	if open != nil {
		return nil, fmt.Errorf("%s:%d: the block is not closed", file, open.Line)
	}
	for _, b := range out {
		if b.Watch && len(b.Shown) == 0 {
			return nil, fmt.Errorf("%s:%d: a block that watches needs one that says what is printed", file, b.Line)
		}
	}
	out = slices.DeleteFunc(out, func(b Block) bool { return !slices.Contains(kinds, b.Kind) })
	if len(out) == 0 {
		return nil, fmt.Errorf("%s: no block of %q", file, kinds)
	}
	return out, nil
}

func begin(line int, info string) *Block {
	b := &Block{Line: line}
	b.Kind, info, _ = strings.Cut(info, " ")
	where, after, _ := strings.Cut(info, " after ")
	b.After = after
	b.Nodes = strings.Fields(where)
	if last := len(b.Nodes) - 1; last >= 0 && b.Nodes[last] == "watch" {
		b.Watch, b.Nodes = true, b.Nodes[:last]
	}
	b.Where = strings.Join(b.Nodes, " ")
	if after != "" {
		b.Where += " after " + after
	}
	return b
}

// Run does the commands with sh, which gets the arguments of a shell and returns what was printed
// and the exit code. A block that watches has so much time.
func (b Block) Run(limit time.Duration, sh func(args ...string) (string, int)) (printed string, err error) {
	if !b.Watch {
		printed, code := sh("-e", "-c", b.Text())
		if code != 0 {
			return printed, fmt.Errorf("line %d: exit code %d\n%s\nit printed:\n%s", b.Line, code, b.Text(), printed)
		}
		return printed, b.missing(printed)
	}
	for end := time.Now().Add(limit); ; time.Sleep(500 * time.Millisecond) {
		printed, _ = sh("-c", b.Text())
		if err = b.missing(printed); err == nil || time.Now().After(end) {
			return printed, err
		}
	}
}

// missing tells which line that is shown was not printed, in the order of the page.
func (b Block) missing(printed string) error {
	rest := strings.Split(printed, "\n")
	for _, line := range b.Shown {
		i := slices.IndexFunc(rest, Pattern(line).MatchString)
		if i < 0 {
			return fmt.Errorf("line %d: %q was not printed, at least not there:\n%s", b.Line, line, printed)
		}
		rest = rest[i+1:]
	}
	return nil
}

var varies = regexp.MustCompile(`<[^<>]*>`)

// Pattern is a line of a page as a regular expression.
func Pattern(line string) *regexp.Regexp {
	var b strings.Builder
	rest := strings.TrimSpace(line)
	for {
		at := varies.FindStringIndex(rest)
		if at == nil {
			break
		}
		b.WriteString(regexp.QuoteMeta(rest[:at[0]]) + `.+`)
		rest = rest[at[1]:]
	}
	return regexp.MustCompile(b.String() + regexp.QuoteMeta(rest))
}

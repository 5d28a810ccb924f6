package convert

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// result is all that hb_convert prints for the sources.
func result(sources []Source, opt Options) string {
	c, _, err := Read(sources, opt)
	if err != nil {
		return err.Error()
	}
	var b strings.Builder
	files, _ := c.Files(here)
	for _, f := range files {
		b.WriteString(f.Text)
	}
	return b.String()
}

// inert matches the lines in which a further word may be ignored, as it may in the lines below them: comments, the
// settings of the protocols that heartbeatd replaces, and commands that configure nothing.
var inert = regexp.MustCompile(`^\s*([#!]|$)|` +
	`^\s*(@\S+ +)?(authentication|virtual_router_id|garp_|smtp_|notification_email_from|vrrp_(version|skip|garp|gna))|` +
	`^\s*(version|nodeid|provider|two_node|expected_votes|to_\w+|timestamp|logfile|crypto_hash|mcast\w+|ringnumber|ver|compatibility|rrp_mode|threads|fileline):|` +
	`^\s*(dc-version|cluster-infrastructure|have-watchdog|last-lrm-refresh|Description|Cluster UUID):|` +
	`controld|small\.sh|wait_for_all: 0|` + // a resource whose clone is reported, a script that nothing tracks, an option that is off
	`^(echo|set) |pcs (cluster (start|enable|cib)|host auth|config)`)

// pcsName matches the text before a gap that is inside the name of an object, or inside a heading, in what pcs prints.
var pcsName = regexp.MustCompile(`(^\s*(start|stop|monitor|Recipient|Alert|Target( \(node\))?|Meta Attrs|Cluster Properties):.*|\(id:|^\s*(No .*|No|Target|Fencing|Ticket|Colocation))$`)

// enclosing returns the index of a line and those of the lines that it belongs to by its indentation.
func enclosing(lines []string, i int) (chain []int) {
	indent := func(i int) int { return len(lines[i]) - len(strings.TrimLeft(lines[i], " \t")) }
	chain = []int{i}
	for j := i - 1; j >= 0; j-- {
		if strings.TrimSpace(lines[j]) != "" && indent(j) < indent(chain[len(chain)-1]) {
			chain = append(chain, j)
		}
	}
	return chain
}

// variants returns pairs of texts for a line: without and with something that no parser knows.
func variants(line string) (pairs [][2]string) {
	for _, gap := range regexp.MustCompile(`\S( |$)`).FindAllStringIndex(line, -1) {
		before, after := line[:gap[0]+1], line[gap[0]+1:]
		if !strings.HasSuffix(before, `\`) && !pcsName.MatchString(before) && !strings.ContainsAny(strings.ReplaceAll(before, "#uname", ""), "#!") {
			pairs = append(pairs, [2]string{line, before + " zzz" + after}, [2]string{line, before + " z-z=1" + after})
		}
	}
	if indent := line[:len(line)-len(strings.TrimLeft(line, " \t"))]; !strings.HasSuffix(line, `\`) {
		for _, unknown := range []string{"z-z=1", "zzz: 1", "  z-z=1", "  zzz: 1"} {
			pairs = append(pairs, [2]string{line + "\n", line + "\n" + indent + unknown})
		}
	}
	return pairs
}

// TestNoWordIsDroppedInSilence puts an unknown word after every word of every sample, and an unknown line after every
// line. The result must change, unless the statement is reported as not converted anyway.
func TestNoWordIsDroppedInSilence(t *testing.T) {
	names, _ := filepath.Glob("testdata/*.txt")
	if len(names) == 0 {
		t.Fatal("there are no samples")
	}
	for _, name := range names {
		t.Run(filepath.Base(name), func(t *testing.T) {
			data, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			sample, _, _ := strings.Cut(string(data), "==> files\n")
			sources, opt := sampled(sample)
			for i := range sources {
				checkWords(t, sources, i, opt)
			}
		})
	}
}

func checkWords(t *testing.T, sources []Source, n int, opt Options) {
	t.Helper()
	lines := strings.Split(string(sources[n].Data), "\n")
	original := result(sources, opt)
	with := func(i int, text string) string {
		changed := slices.Clone(sources)
		changed[n].Data = []byte(strings.Join(slices.Replace(slices.Clone(lines), i, i+1, text), "\n"))
		return result(changed, opt)
	}
	exempt := func(i int) bool {
		return inert.MatchString(lines[i]) || strings.Contains(original, fmt.Sprintf("CONVERTED: line %d: ", i+1)) ||
			strings.Contains(original, fmt.Sprintf("CONVERTED: %s:%d: ", sources[n].Name, i+1))
	}
	for i, line := range lines {
		if slices.ContainsFunc(enclosing(lines, i), exempt) {
			continue
		}
		without := map[string]string{line: original, line + "\n": with(i, line+"\n")}
		for _, v := range variants(line) {
			if with(i, v[1]) == without[v[0]] {
				t.Errorf("%s:%d: %q gives the same result as without the unknown word", sources[n].Name, i+1, v[1])
				break
			}
		}
	}
}

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// allowance is a line of the list of allowed skips: PACKAGE TEST REASON. TEST includes its subtests, and
// "*" is every test. REASON is a part of the message of the skip, so that a skip for another cause fails.
type allowance struct{ pkg, test, reason string }

func (a allowance) covers(r result) bool {
	named := a.test == "*" || strings.HasPrefix(r.Test+"/", a.test+"/")
	return named && a.pkg == r.Package && strings.Contains(r.Reason, a.reason)
}

func parseList(text string) ([]allowance, error) {
	var list []allowance
	for i, line := range strings.Split(text, "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if len(words) < 3 {
			return nil, fmt.Errorf("line %d: want PACKAGE TEST REASON", i+1)
		}
		list = append(list, allowance{words[0], words[1], strings.Join(words[2:], " ")})
	}
	return list, nil
}

// check prints each skip that neither a pass in another run nor the list excuses.
func check(out io.Writer, dir, listFile string) error {
	text, err := os.ReadFile(listFile)
	if err != nil {
		return err
	}
	list, err := parseList(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", listFile, err)
	}
	results, err := load(dir)
	if err != nil {
		return err
	}
	if len(results) == 0 {
		return fmt.Errorf("%s has no results; run the tests with \"testlog run\" first", dir)
	}
	ran := map[testID]bool{}
	for _, r := range results {
		if r.Action != "skip" {
			ran[r.testID] = true
		}
	}
	allowed, unexpected := 0, 0
	for _, r := range results {
		switch {
		case ran[r.testID]:
		case slices.ContainsFunc(list, func(a allowance) bool { return a.covers(r) }):
			allowed++
		default:
			unexpected++
			_, _ = fmt.Fprintf(out, "--- FAIL: %s %s was skipped: %s\n", r.Package, r.Test, r.Reason)
		}
	}
	if unexpected > 0 {
		return fmt.Errorf("%d unexpected skips; add what these tests need to tests/packages.txt, or add the tests to %s", unexpected, listFile)
	}
	_, err = fmt.Fprintf(out, "%d tests and subtests ran; %d skips are allowed by %s\n", len(ran), allowed, listFile)
	return err
}

func save(dir string, results []result) error {
	f, err := os.CreateTemp(dir, "*.json")
	if err != nil {
		return err
	}
	if err := json.NewEncoder(f).Encode(results); err != nil {
		_ = f.Close()
		return err
	}
	return f.Close()
}

func load(dir string) ([]result, error) {
	files, _ := filepath.Glob(filepath.Join(dir, "*.json"))
	var all []result
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		var results []result
		if err := json.Unmarshal(data, &results); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		all = append(all, results...)
	}
	return all, nil
}

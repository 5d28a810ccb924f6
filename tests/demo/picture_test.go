//go:build linux

package main

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

var update = flag.Bool("update", false, "write testdata/picture.txt anew")

// TestPicture draws two recorded demos. Without its colours the picture is the same text, in 80 columns.
func TestPicture(t *testing.T) {
	var records []*record
	for _, name := range []string{"web", "pair"} {
		r, err := readRecord("testdata/" + name + ".json")
		if err != nil {
			t.Fatal(err)
		}
		records = append(records, r)
	}
	got := picture(records, (&timeline{}).paint) + "\n"
	if *update {
		if err := os.WriteFile("testdata/picture.txt", []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile("testdata/picture.txt")
	if err != nil || got != string(want) {
		t.Errorf("%v; got:\n%s", err, got)
	}
	for line := range strings.Lines(got) {
		if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > 80 {
			t.Errorf("%d columns: %s", n, line)
		}
	}
	coloured := picture(records, (&timeline{colour: true}).paint) + "\n"
	if plain := regexp.MustCompile("\x1b\\[[0-9;]*m").ReplaceAllString(coloured, ""); plain != got || coloured == got {
		t.Errorf("with colours it is another text:\n%s", plain)
	}
}

// TestPictureOfNothing: a demo that ended before anything was served.
func TestPictureOfNothing(t *testing.T) {
	r := &record{Title: "x", Chapters: []chapter{{"start", 0}}, Services: []service{{"web server", nil}}}
	if got := picture([]*record{r}, (&timeline{}).paint); !strings.Contains(got, "  1  start\n") {
		t.Error(got)
	}
}

// TestHearing: a moment without an answer is not told, a silence is, with the time at which it began.
func TestHearing(t *testing.T) {
	var out strings.Builder
	start := time.Now()
	at := func(ms int) time.Time { return start.Add(time.Duration(ms) * time.Millisecond) }
	h := hearing{out: &timeline{w: &out, start: start}, service: "database"}
	h.nothing(at(0), at(300)) // it is not up yet
	h.answer(at(400), "serv-a")
	h.nothing(at(410), at(420))
	h.answer(at(430), "serv-a")
	h.heard(at(1000))
	h.nothing(at(1010), at(1020))
	h.nothing(at(1020), at(1900))
	h.nothing(at(1900), at(2100))
	h.nothing(at(2100), at(2200))
	h.answer(at(3000), "serv-b")
	h.answer(at(2990), "serv-a") // overtaken
	want := "    0.40s  client  ◀ the database on serv-a answers\n    1.00s  client  ✗ the database does not answer\n    3.00s  client  ◀ the database on serv-b answers\n"
	if out.String() != want || h.from() != "serv-b" {
		t.Errorf("%s\n%s, want\n%s", h.from(), out.String(), want)
	}
}

// TestFold: a line has 80 columns, and goes on below its beginning.
func TestFold(t *testing.T) {
	var out strings.Builder
	tl := timeline{w: &out, start: time.Now()}
	tl.event(tl.start, "serv-a", plain, "%s", strings.Repeat("word ", 20))
	lines := strings.Split(out.String(), "\n")
	if len(lines) != 3 || len(lines[0]) > 80 || !strings.HasPrefix(lines[1], strings.Repeat(" ", 21)+"word") {
		t.Errorf("%q", lines)
	}
}

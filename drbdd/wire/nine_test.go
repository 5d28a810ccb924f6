package wire_test

import (
	"strings"
	"testing"

	. "example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/drbdd/wire/recorded"
)

// What a DRBD 9 says to an 8.4 is known, packet by packet.
func TestStreamsOfNine(t *testing.T) {
	streams := 0
	for file := range recorded.NineFiles() {
		scenario, ok := strings.CutSuffix(file, ".timeline.txt")
		if !ok {
			continue
		}
		lines, err := recorded.Timeline(scenario)
		if err != nil {
			t.Fatal(err)
		}
		want := map[string][]string{}
		for _, l := range lines {
			want[l.Stream(scenario)] = append(want[l.Stream(scenario)], l.Text)
		}
		for stream, lines := range want {
			if stream == "nine_eight_writes_alone.b2a.meta.bin" {
				// 9.3.3 answers a ping that comes early with a header of version 80. That ends the
				// connection, with 8.4 as with us, and the next one is good.
				continue
			}
			streams++
			sock := DataSocket
			if strings.HasSuffix(stream, ".meta.bin") {
				sock = MetaSocket
			}
			offset := 0
			for i, p := range split(t, sock, recorded.NineFiles()[stream]) {
				if i >= len(lines) || p.line(offset) != lines[i] {
					t.Fatalf("%s, packet %d:\n%s\ntimeline:\n%s", stream, i, p.line(offset), append(lines, "(end)")[i])
				}
				offset += len(p.raw)
				if f, ok := p.Body.(Features); ok && strings.Contains(stream, "b2a") {
					if d, err := Agree(OwnFeatures(AllFeatures), f); err != nil || !d.Nine || d.Version != MaxVersion {
						t.Errorf("%s: agreed %+v, %v", stream, d, err)
					}
				}
			}
		}
	}
	if streams != 43 {
		t.Errorf("%d streams, want 43", streams)
	}
}

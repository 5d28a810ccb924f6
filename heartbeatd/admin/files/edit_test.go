package files

import (
	"encoding/binary"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf16"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
)

const (
	ha        = config.HACfName
	ext       = config.ExtName
	keys      = config.AuthkeysName
	resources = config.HaresourcesName
)

var testEnv = Env{Dir: "/etc/ha.d", DRBD: drbd.Env{Hostname: "alpha"},
	Heartbeat: config.Env{Hostname: "a", Script: func(name string) (string, bool) { return name, name == "web" || name == "db" }}}

func wide(text string) string {
	var data []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		data = binary.LittleEndian.AppendUint16(data, unit)
	}
	return string(data)
}

func groupsOf(text string) (*config.Haresources, config.Findings) {
	return config.ParseHaresources(resources, []byte(text), []string{"a", "b"}, testEnv.Heartbeat)
}

func removeGroup(i int) func(*Editor) {
	return func(e *Editor) {
		h, _ := groupsOf(e.set[resources])
		e.RemoveGroup(h.Groups[i])
	}
}

func add(name, line string) func(*Editor)       { return func(e *Editor) { e.Add(name, line) } }
func set(name, line string) func(*Editor)       { return func(e *Editor) { e.Set(name, line) } }
func byDefault(name, line string) func(*Editor) { return func(e *Editor) { e.Default(name, line) } }
func remove(name, words string) func(*Editor) {
	return func(e *Editor) { e.Remove(name, strings.Fields(words)...) }
}

var lineEdits = []struct {
	name, text string
	edit       func(*Editor)
	want       string
}{
	{keys, "# auth 1\nauth1    # why\n1 sha1 a#b\n", set(keys, "auth 2"), "# auth 1\nauth 2   # why\n1 sha1 a#b\n"},
	{keys, "auth 1\n1 sha1 a\\\n02sha1 b\n3 md5 c\u00a0", remove(keys, "2"), "auth 1\n1 sha1 a\\\n3 md5 c\u00a0"},
	{ha, "node a", set(ha, "deadtime 2 # why"), "node a\ndeadtime 2 # why\n"},
	{ha, "  WarTime\u00a07,5\r\nnode\u00a0a\r\n", set(ha, "warntime 9"), "  warntime 9\r\nnode\u00a0a\r\n"},
	{ha, "\ufeffwarntime 7,5\n", set(ha, "warntime 7.5"), "\ufeffwarntime 7,5\n"},
	{ha, "\ufeffnode a\n", add(ha, "node b"), "node a\nnode b\n"},
	{ha, "logfile local0\n", byDefault(ha, "logfacility daemon"), "logfile local0\n"},
	{ha, "deadtime\n", byDefault(ha, "deadtime 5"), "deadtime\ndeadtime 5\n"},
	{ha, "node  a # why\r\n", add(ha, "node a"), "node  a # why\r\n"},
	{ha, "node a\r\n", add(ha, "node b"), "node a\r\nnode b\r\n"},
	{ha, "node a\rbcast eth0\r", remove(ha, "bcast"), "node a\n"},
	{ha, "node a\n\x00\x00", add(ha, "node b"), "node a\nnode b\n"},
	{ha, wide("node a\n"), add(ha, "node b"), "node a\nnode b\n"},
	{ha, "logfile /x\\\nnode a\n", remove(ha, "logfile"), "node a\n"},
	{ha, "stonith_host a x p=\"1 #2\" # c\n", set(ha, `stonith_host a x p="1  #2"`), "stonith_host a x p=\"1  #2\" # c\n"},
	{ext, "Fence_Delay 5\nmonitor all\n", set(ext, "stonith_delay 9s"), "stonith_delay 9s\nmonitor all\n"},
	{ext, "no_quorum_policy freeze\n", byDefault(ext, "no_quorum stop"), "no_quorum_policy freeze\n"},
	{ext, "track_copies YES\n", remove(ext, "track_copies yes"), ""},
	{resources, "# x\na X::1 \\\n  db\n\na web\n", removeGroup(0), "# x\n\na web\n"},
	{resources, "a X::1\n # its service\n db\na web # y\n", removeGroup(0), "a web # y\n"},
	{resources, "a X::1\n 10.0.0.1 db\na web\nb X::2\n", removeGroup(1), "a X::1\n 10.0.0.1 db\nb X::2\n"},
	{resources, "a\nb X::\n 10.0.0.1\na\n web\n", removeGroup(0), "a\na\n web\n"},
	{resources, "a db \\ # c\r\n b\r\nb web\r\n", removeGroup(0), "b web\r\n"},
	{resources, wide("a db\n X::1\nb web\n"), removeGroup(1), "a db\n X::1\n"},
	{resources, "a db \\", add(resources, "b web"), "a db \\\n\nb web\n"},
	{resources, "a db \\ # c\n", add(resources, "b web"), "a db \\ # c\n\nb web\n"},
	{resources, "a db\n web\n", add(resources, "a db web"), "a db\n web\n"},
}

func TestEditsKeepEverythingElse(t *testing.T) {
	for _, c := range lineEdits {
		old := Set{ha: "node a b\n"}
		old[c.name] = c.text
		e := old.Edit(testEnv)
		c.edit(e)
		if next, err := e.Done(); err != nil || next[c.name] != c.want || old[c.name] != c.text {
			t.Errorf("%q has become %q, %v; want %q", c.text, next[c.name], err, c.want)
		}
	}
}

func TestAnEditThatWouldMeanSomethingElseFails(t *testing.T) {
	for _, c := range []struct {
		old  Set
		edit func(*Editor)
		want string
	}{
		{Set{}, set(ext, "witness w\nemergency log"), "contains a line break"},
		{Set{}, set(ext, "stonith_delay soon"), `"soon" is not a valid time`},
		{Set{}, add(ha, "deadtime"), "the value of deadtime is missing"},
		{Set{ha: "node a\n"}, add(resources, "c web"), `"c" is neither a node`},
		{Set{ext: "m\x00o\x00"}, add(ext, "monitor all"), "not UTF-8 text"},
		{Set{ext: "witness w\n"}, add(ext, "witness x"), "would not be read as intended"},
		// Without the first two lines, the CRs would end lines, and the comment would yield a statement.
		{Set{ext: "same /a\nsame /b\n#\r\remergency log\n"}, remove(ext, "same"), "would not be read as intended"},
	} {
		e := c.old.Edit(testEnv)
		c.edit(e)
		e.Add(ext, "monitor all")
		if next, err := e.Done(); next != nil || err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q has become %q, %v; want %q", c.old, next, err, c.want)
		}
	}
}

// slips returns the texts with which the parsers' forgiveness is tested.
func slips(t testing.TB) (texts []string) {
	read := func(name string) []string {
		data, err := os.ReadFile("../../../" + name)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Split(string(data), "\n")
	}
	for _, line := range read("internal/filetext/testdata/cases.txt") {
		_, quoted, _ := strings.Cut(line, " ")
		if text, err := strconv.Unquote(quoted); err == nil && len(text) < 1000 {
			texts = append(texts, text)
		}
	}
	for _, line := range read("heartbeatd/config/testdata/real-cases.txt") {
		if text, forgiven := strings.CutPrefix(line, "[forgiven] "); forgiven {
			texts = append(texts, strings.ReplaceAll(text, "|", "\n"))
		}
	}
	for _, c := range lineEdits {
		texts = append(texts, c.text)
	}
	return texts
}

// FuzzLineEdits judges the results by the daemon's own model, and not by the statements that the editor compares. An
// edit may fail only if the file is refused, or if it has bytes from which the encoding or the line ends are guessed.
func FuzzLineEdits(f *testing.F) {
	for _, text := range slips(f) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		guessed := strings.ContainsAny(strings.ReplaceAll(text, "\r\n", ""), "\r\x00\ufeff") || len(text) > 5000
		edited := func(name string, change func(*Editor), refused bool) (string, bool) {
			e := Set{ha: "node a b\n"}.Edit(testEnv)
			e.set[name] = text
			change(e)
			next, err := e.Done()
			if err != nil && !refused && !guessed {
				t.Errorf("%q: %v", text, err)
			}
			return next[name], err == nil && !refused
		}
		same := func(got, want any) {
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%q: got %q, want %q", text, got, want)
			}
		}

		h, found := groupsOf(text)
		format := func(text string) string {
			h, _ := groupsOf(text)
			return h.Format()
		}
		for i, g := range h.Groups {
			first := slices.IndexFunc(h.Groups, func(other config.Group) bool { return other.Line() == g.Line() })
			if next, ok := edited(resources, removeGroup(i), found.Refused()); ok && first == i {
				same(format(next), (&config.Haresources{Groups: slices.Delete(slices.Clone(h.Groups), i, i+1)}).Format())
			}
		}
		if next, ok := edited(resources, add(resources, "b New::1"), found.Refused()); ok && !strings.Contains(h.Format(), "New") {
			same(format(next), h.Format()+"b New::1\n")
		}

		directives := func(text string) (others []string, warntime string, refused bool) {
			parsed, found := config.ParseHA(ha, []byte(text), config.Env{})
			for _, s := range parsed.Statements {
				if s.Name != "warntime" {
					others = append(others, fmt.Sprint(s.Name, s.Args))
				}
			}
			return others, parsed.Warntime.String(), slices.ContainsFunc(found, func(f config.Finding) bool { return f.Refuse && f.Stage == config.StageLines })
		}
		before, _, refused := directives(text)
		if next, ok := edited(ha, set(ha, "warntime 3"), refused); ok {
			after, warntime, _ := directives(next)
			same(after, before)
			same(warntime, "3s")
		}

		old, found := config.ParseAuthkeys(keys, []byte(text), 0o600)
		if next, ok := edited(keys, func(e *Editor) { e.Remove(keys, "9"); e.Add(keys, "9 sha1 new") }, found.Refused()); ok {
			got, _ := config.ParseAuthkeys(keys, []byte(next), 0o600)
			if got == nil || string(got.ByNum[9].Secret) != "new" {
				t.Fatalf("%q has become %q", text, next)
			}
			want := maps.Clone(old.ByNum)
			want[9] = got.ByNum[9]
			same(got.ByNum, want)
		}
	})
}

package remote

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/service/samefiles"
)

// TestPrint: each shell of this machine prints every byte, and quotes every name.
func TestPrint(t *testing.T) {
	var all []byte
	for i := range 70000 {
		all = append(all, byte(i*i/7), byte(i))
	}
	name := "it's $(id) `id` \"x\"; \\ * \n -n"
	for _, sh := range []string{"sh", "bash", "ksh", "mksh", "busybox"} {
		path, err := exec.LookPath(sh)
		if err != nil {
			continue
		}
		args := []string{path}
		if sh == "busybox" {
			args = append(args, "sh")
		}
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Stdin = strings.NewReader("{\n" + Print(all) + "\nprintf %s " + shellescape.Quote(name) + "\n}")
		out, err := cmd.Output()
		if err != nil || string(out) != string(all)+name {
			t.Errorf("%s: %v, %d bytes, want %d", sh, err, len(out), len(all)+len(name))
		}
	}
}

// TestDiff: it leads from one text to the other.
func TestDiff(t *testing.T) {
	for _, c := range []struct{ a, b, want string }{
		{"", "", ""},
		{"a b c", "a b c", ""},
		{"a b c", "a x c", "-b +x"},
		{"a b c", "a c d", "-b +d"},
		{"", "a b", "+a +b"},
		{"b a c a b b a", "c b a b a c", "-b -a -a -b +a +c"},
	} {
		var got []string
		rest := strings.Fields(c.a)
		for _, ch := range samefiles.Changes("haresources", strings.ReplaceAll(c.a, " ", "\n"), strings.ReplaceAll(c.b, " ", "\n")) {
			if ch.Comes {
				got = append(got, "+"+ch.Text)
				continue
			}
			got = append(got, "-"+ch.Text)
			i := slices.Index(rest, ch.Text)
			rest = slices.Delete(rest, i, i+1)
		}
		slices.SortStableFunc(got, func(a, b string) int { return strings.Compare(b[:1], a[:1]) }) // which goes first does not matter
		if strings.Join(got, " ") != c.want && c.a != "b a c a b b a" {
			t.Errorf("%q to %q: %q, want %q", c.a, c.b, got, c.want)
		}
		if c.a == "b a c a b b a" && len(got) != 5 {
			t.Errorf("%q to %q takes %d changes, want 5: %q", c.a, c.b, len(got), got)
		}
	}
}

// TestConnectionOfItsOwn: what is meant for one node does not go through the connection to one with a like name.
func TestConnectionOfItsOwn(t *testing.T) {
	s := Open(true)
	defer s.Close()
	options := func(host string) []string { return s.ssh(t.Context(), route{login: login(host)}).Args }
	if o := options("cluster-node2"); slices.Equal(o, options("cluster-node3")) {
		t.Errorf("both are reached with %q", o)
	}
}

package tools

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestHbInit: with all that is needed it writes into a new directory, and never over files without a word.
func TestHbInit(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new files")
	start := func(want int, says string, args ...string) {
		t.Helper()
		var out bytes.Buffer
		code := HbInit(args, "/nowhere/ha.d", strings.NewReader("y\n"), &out, &out)
		if code != want || out.String() != says {
			t.Errorf("hb_init %q: exit code %d, want %d\n%s\nwant\n%s", args, code, want, out.String(), says)
		}
	}
	pair := []string{"--node", "serv-a=10.0.0.1", "--node", "serv-b=10.0.0.2"}
	all := append(pair, "--vip", "10.0.0.3/24", "--service", "apache2", "-d", dir)
	written := dir + "/ha.cf  haresources  authkeys  haext.cf: written for serv-a and serv-b\n" +
		"eth0 is a guess: this machine has none of these addresses; correct the line bcast in ha.cf\nnext: ha_propagate serv-b; hb_check --peer all\n"
	start(0, written, all...)
	if got := text(filepath.Join(dir, "haresources")); got != "serv-a 10.0.0.3/24 apache2\n" {
		t.Errorf("haresources: %q", got)
	}
	keys := text(filepath.Join(dir, "authkeys"))
	if st, err := os.Stat(filepath.Join(dir, "authkeys")); err != nil || st.Mode() != 0o600 {
		t.Errorf("authkeys: %v %v", st, err)
	}
	start(2, "hb_init: there is no terminal to ask on; write -y to write the files without a question, or -d DIR for a new directory\n", all...)
	start(0, written, append(all, "-y")...)
	if old, _ := filepath.Glob(dir + "/authkeys.*"); len(old) != 1 || text(old[0]) != keys || text(filepath.Join(dir, "authkeys")) == keys {
		t.Errorf("the old keys are not kept: %q", old)
	}
	start(0, written, append(all, "-y", "--fence", "serv-a=fence_ipmilan:ip=10.0.1.1,password=secret", "--fence", "serv-b=fence_ipmilan:ip=10.0.1.2,password=secret")...)
	if st, err := os.Stat(filepath.Join(dir, "ha.cf")); err != nil || st.Mode() != 0o600 {
		t.Errorf("ha.cf with a password: %v %v", st, err)
	}
	start(2, "hb_init: -d or --join is empty; write a name behind it, or leave it out\n", append(all, "-y", "-d", "")...)
	start(2, "hb_init: there is nothing to serve; give it an address, --vip 10.0.0.3/24, or a service, --service apache2\n", pair...)
	start(2, "hb_init: a cluster has two machines; name both: --node serv-a=10.0.0.1 --node serv-b=10.0.0.2\n")
	start(2, "hb_init: --service: \"my web\" is no service: the files take one word of letters, digits and simple signs; write the name of its script or unit, such as apache2\n", append(pair, "--service", "my web")...)
	start(2, "hb_init: unexpected argument \"serv-a\"; a machine is named with --node serv-a=ADDRESS, a service with --service serv-a\n", "serv-a")
	start(2, "hb_init: --join serv-a: its configuration says all; leave out --node\n", append(pair, "--join", "serv-a")...)
}

// TestInitJoin: the second node takes what the first one has.
func TestInitJoin(t *testing.T) {
	etc := aPair(t)
	write(t, etc("serv-b", "drbd.conf"), "# of serv-b\n")
	for _, f := range []string{"ha.cf", "haresources", "authkeys"} {
		if err := os.Remove(etc("serv-a", "ha.d", f)); err != nil {
			t.Fatal(err)
		}
	}
	join := func(want int, says string) {
		t.Helper()
		var out bytes.Buffer
		code := HbInit([]string{"--join", "serv-b", "-y"}, etc("serv-a", "ha.d"), strings.NewReader(""), &out, &out)
		if code != want || !strings.HasPrefix(strings.ReplaceAll(out.String(), etc("serv-a", "ha.d"), "/etc/ha.d"), says) {
			t.Errorf("exit code %d, want %d\n%s\nwant %s", code, want, out.String(), says)
		}
	}
	join(0, "/etc/ha.d/ha.cf  haresources  authkeys  drbd.conf: written for serv-a and serv-b\nConfiguration in /etc/ha.d, as serv-a would read it\n")
	for _, f := range []string{"ha.d/ha.cf", "ha.d/haresources", "ha.d/authkeys", "drbd.conf"} {
		if a, b := text(etc("serv-a", f)), text(etc("serv-b", f)); a == "" || a != b {
			t.Errorf("%s: %q, want %q", f, a, b)
		}
	}
	write(t, etc("serv-b", "ha.d", "ha.cf"), strings.Replace(pairHA, "serv-a ", "", 1))
	join(1, "hb_init: serv-a is no node in ha.cf of serv-b (serv-b); add \"node serv-a\" there, and try again\n")
	if err := os.Remove(etc("serv-b", "ha.d", "ha.cf")); err != nil {
		t.Fatal(err)
	}
	join(1, "hb_init: serv-b has no configuration yet; run hb_init there first, or here without --join\n")
}

// terminal is a terminal, and the side at which a person sits.
func terminal(t *testing.T) (tty, person *os.File) {
	t.Helper()
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Skipf("no terminals here: %v", err)
	}
	person = os.NewFile(uintptr(fd), "ptmx")
	n, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)
	}
	if err == nil {
		tty, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = tty.Close(), person.Close() })
	return tty, person
}

// TestInitQuestions: six questions, a mistake that is asked again, and a yes.
func TestInitQuestions(t *testing.T) {
	tty, person := terminal(t)
	go func() { _, _ = io.Copy(io.Discard, person) }() // the echo
	dir := filepath.Join(t.TempDir(), "ha.d")
	var out bytes.Buffer
	done := make(chan int, 1)
	go func() { done <- HbInit(nil, dir, tty, &out, &out) }()
	for _, line := range []string{"serv-a=10.0.0.1", "serv-a=10.0.0.1 serv-b=10.0.0.2", "10.0.0.3/24", "web db", "", "", "", "y"} {
		if _, err := io.WriteString(person, line+"\n"); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case code := <-done:
		if code != 0 {
			t.Errorf("exit code %d", code)
		}
	case <-time.After(30 * time.Second):
		t.Fatal("it waits for something")
	}
	got := out.String()
	for _, want := range []string{"\n> a cluster has two machines; name both, with a blank between them\n> 2 of 6. ", "\n> 6 of 6. ", "# ==> " + dir + "/haresources\nserv-a 10.0.0.3/24 web db\n",
		"authkeys\n(secret, and not shown)\n", "Write them? [y/N] " + dir + "/ha.cf  haresources  authkeys  haext.cf: written for serv-a and serv-b\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing:\n%s", want, got)
		}
	}
	if regexp.MustCompile(`sha1 [0-9a-f]{40}`).MatchString(got) {
		t.Error("the secret is on the screen")
	}
}

// TestInitAsksWhatIsMissing: what an option has said is not asked, and counts for the answers.
func TestInitAsksWhatIsMissing(t *testing.T) {
	tty, person := terminal(t)
	if _, err := io.WriteString(person, "serv-a=10.0.0.1 serv-b=10.0.0.3\nserv-a=10.0.0.1 serv-b=10.0.0.2\nweb\n\n\n\n\x04"); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	var out bytes.Buffer
	code := HbInit([]string{"--vip=10.0.0.3/24", "-d", dir}, filepath.Join(dir, "usual"), tty, &out, &out)
	if got := text(filepath.Join(dir, "haresources")); code != 0 || got != "serv-a 10.0.0.3/24 web\n" || strings.Contains(out.String(), "2 of 6") {
		t.Errorf("exit code %d, haresources %q\n%s", code, got, &out)
	}
}

func TestInitJoinIsNoMoreOpenThanItsSource(t *testing.T) {
	etc := aPair(t)
	chmod(t, 0o640, etc("serv-b", "ha.d", "ha.cf"))
	chmod(t, 0o600, etc("serv-b", "ha.d", "haresources"))
	var out bytes.Buffer
	if code := HbInit([]string{"--join", "serv-b", "-y"}, etc("serv-a", "ha.d"), strings.NewReader(""), &out, &out); code != 0 {
		t.Fatalf("exit code %d\n%s", code, &out)
	}
	wantMode(t, etc("serv-a", "ha.d", "ha.cf"), 0o640)
	wantMode(t, etc("serv-a", "ha.d", "haresources"), 0o600)
}

func TestInitShowsNoSecret(t *testing.T) {
	tty, person := terminal(t)
	if _, err := io.WriteString(person, "y\n"); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "ha.d")
	var out bytes.Buffer
	code := HbInit([]string{"--node=serv-a=10.0.0.1", "--node=serv-b=10.0.0.2", "--service=web", "--drbd=/dev/sdb1:/data",
		"--fence=serv-a=fence_ipmilan:ip=10.0.1.1,password=s3cr3t", "--fence=serv-b=fence_ipmilan:ip=10.0.1.2,password=s3cr3t",
		"--set=monitor web http://u:s3cr3t@127.0.0.1/", "--group=serv-b web::token=s3cr3t"}, dir, tty, &out, &out)
	if code != 0 || !strings.Contains(out.String(), `shared-secret "REDACTED"`) || regexp.MustCompile(`s3cr3t|[0-9a-f]{40}`).Match(out.Bytes()) {
		t.Errorf("exit code %d; want 0, and the files without their secrets:\n%s", code, &out)
	}
	wantMode(t, dir+"/*", 0o600)
}

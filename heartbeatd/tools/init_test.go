package tools

import (
	"bufio"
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
		if code != want || !strings.Contains(out.String(), says) {
			t.Errorf("hb_init %q: exit code %d, want %d\n%s\nwant\n%s", args, code, want, out.String(), says)
		}
	}
	pair := []string{"--node", "serv-a=10.0.0.1", "--node", "serv-b=10.0.0.2"}
	all := append(pair, "--vip", "10.0.0.3/24", "--service", "apache2", "-d", dir)
	written := "plus the time that your services need to start.\n" +
		dir + "/ha.cf  haresources  authkeys  haext.cf: written for serv-a and serv-b\n" +
		"Next, copy the files to /nowhere/ha.d on serv-a (drbd.conf belongs in /etc), and run these commands:\n  serv-a:    ha_propagate\n"
	start(0, "Note: this machine has none of the nodes' addresses, so eth0 is a guess. Check the bcast line in ha.cf.\n"+
		"Expect an outage of about 10 s if the active node loses power or hangs, "+written, all...)
	if got := text(filepath.Join(dir, "haresources")); got != "serv-a 10.0.0.3/24 apache2\n" {
		t.Errorf("haresources: %q", got)
	}
	keys := text(filepath.Join(dir, "authkeys"))
	if st, err := os.Stat(filepath.Join(dir, "authkeys")); err != nil || st.Mode() != 0o600 {
		t.Errorf("authkeys: %v %v", st, err)
	}
	start(2, "hb init: there is no terminal to ask for confirmation; add -y, or write to a new directory with -d DIR\n", all...)
	start(0, written, append(all, "-y")...)
	if old, _ := filepath.Glob(dir + "/authkeys.*"); len(old) != 1 || text(old[0]) != keys || text(filepath.Join(dir, "authkeys")) == keys {
		t.Errorf("the old keys are not kept: %q", old)
	}
	start(0, written, append(all, "-y", "--fence", "serv-a=fence_ipmilan:ip=10.0.1.1,password=secret", "--fence", "serv-b=fence_ipmilan:ip=10.0.1.2,password=secret")...)
	if st, err := os.Stat(filepath.Join(dir, "ha.cf")); err != nil || st.Mode() != 0o600 {
		t.Errorf("ha.cf with a password: %v %v", st, err)
	}
	start(2, "hb init: the argument of -d or --join is empty; give a name, or omit the option\n", append(all, "-y", "-d", "")...)
	start(2, "hb init: the cluster has no resource; give a virtual IP (--vip=192.0.2.10/24) or a service (--service=postgresql), or begin without one (--vip=none)\n", pair...)
	start(2, "hb init: the cluster has no node; name each one, as in --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12\n")
	start(2, "hb init: --service: \"my web\" is not a valid service name, because it is empty or contains a space or a special character; use the name of its unit or resource script, such as postgresql\n", append(pair, "--service", "my web")...)
	start(2, "hb init: unexpected argument \"serv-a\"; name a node with --node=serv-a=ADDRESS, or a service with --service=serv-a\n", "serv-a")
	start(2, "hb init: --join copies the whole configuration from serv-a; remove --node\n", append(pair, "--join", "serv-a")...)
	start(2, "cannot be combined with --join or -d\n", append(all, "--apply")...)
	start(0, written, append(all, "-y", "--g=serv-b web")...)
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
		if want == 0 && !strings.HasSuffix(out.String(), "run on serv-b: hb node add serv-a\n") {
			t.Errorf("the node is not protected yet, but the next step is missing:\n%s", &out)
		}
	}
	join(0, "/etc/ha.d/ha.cf  haresources  authkeys  drbd.conf: written for serv-a and serv-b\nConfiguration in /etc/ha.d, as serv-a would read it\n")
	for _, f := range []string{"ha.d/ha.cf", "ha.d/haresources", "ha.d/authkeys", "drbd.conf"} {
		if a, b := text(etc("serv-a", f)), text(etc("serv-b", f)); a == "" || a != b {
			t.Errorf("%s: %q, want %q", f, a, b)
		}
	}
	write(t, etc("serv-b", "ha.d", "ha.cf"), strings.Replace(pairHA, "serv-a ", "", 1))
	join(1, "hb init: serv-a is not a node in the ha.cf of serv-b (its nodes are serv-b); add \"node serv-a\" there and try again\n")
	if err := os.Remove(etc("serv-b", "ha.d", "ha.cf")); err != nil {
		t.Fatal(err)
	}
	join(1, "hb init: serv-b has no configuration yet; run hb init there first, or run it here without --join\n")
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

// TestInitQuestions answers every question, two of them wrongly at first.
func TestInitQuestions(t *testing.T) {
	tty, person := terminal(t)
	go func() { _, _ = io.Copy(io.Discard, person) }() // the echo
	dir := filepath.Join(t.TempDir(), "ha.d")
	var out bytes.Buffer
	done := make(chan int, 1)
	go func() { done <- HbInit(nil, dir, tty, &out, &out) }()
	for _, line := range []string{
		"serv-a=192.0.2.11", "serv-b", "serv-b=192.0.2.12", "192.0.2.10/24", "postgresql web", "sdb", "/dev/sdb", "", "198.51.100.11", "198.51.100.12", "192.0.2.1",
		"fence_ipmilan:ip=203.0.113.11,username=admin", "fence_ipmilan:ip=203.0.113.12,username=admin", "", "/bin/true", "one, #1", "two", "y",
	} {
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
	for _, want := range []string{
		`"serv-b" has no address; use serv-b=ADDRESS`, `"sdb" is not a valid disk`, "mount point [/var/lib/postgresql]: ",
		"# ==> " + dir + "/haresources\nserv-a drbddisk::r0 Filesystem::/dev/drbd0::/var/lib/postgresql::ext4 192.0.2.10/24 postgresql web\n",
		"on serv-b { address 198.51.100.12:7788; }", "\nping 192.0.2.1 ", "\nalert /bin/true\n", "authkeys\n(secret, not shown)\n",
		"Write these files? [y/N] " + dir + "/ha.cf  haresources  authkeys  haext.cf  drbd.conf  fence-serv-a.secret  fence-serv-b.secret: written for serv-a and serv-b\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing:\n%s", want, got)
		}
	}
	if regexp.MustCompile(`[0-9a-f]{40}|one,|#1|=two`).MatchString(got) {
		t.Errorf("a secret is on the screen:\n%s", got)
	}
	file := dir + "/fence-serv-a.secret"
	if ha := text(dir + "/ha.cf"); !strings.Contains(ha, "serv-b fence_ipmilan ip=203.0.113.11 username=admin secrets_file="+file+"\n") || text(file) != `password="one, #1"`+"\n" {
		t.Errorf("ha.cf lacks the password:\n%s", ha)
	}
}

// TestInitAsksWhatIsMissing: what an option has said is not asked, and counts for the answers.
func TestInitAsksWhatIsMissing(t *testing.T) {
	tty, person := terminal(t)
	if _, err := io.WriteString(person, "serv-a=10.0.0.1 serv-b=10.0.0.3\nserv-a=10.0.0.1 serv-b=10.0.0.2\nweb\n\n\n\n\n\n\x04"); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	var out bytes.Buffer
	code := HbInit([]string{"--vip=10.0.0.3/24", "-d", dir}, filepath.Join(dir, "usual"), tty, &out, &out)
	if got := text(filepath.Join(dir, "haresources")); code != 0 || got != "serv-a 10.0.0.3/24 web\n" || strings.Contains(out.String(), "Virtual IP") {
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

// TestInitJoinIntoAnotherDirectory: -d names a directory on this node, not on the node that is asked.
func TestInitJoinIntoAnotherDirectory(t *testing.T) {
	etc, dir := aPair(t), filepath.Join(t.TempDir(), "j")
	var out bytes.Buffer
	code := HbInit([]string{"--join=serv-b", "-d", dir}, etc("serv-a", "ha.d"), strings.NewReader(""), &out, &out)
	if got := text(dir + "/ha.cf"); code != 0 || got != text(etc("serv-b", "ha.d", "ha.cf")) {
		t.Errorf("exit code %d, ha.cf %q\n%s", code, got, &out)
	}
}

// TestInitNamesTheRemainingCommands: writing the files is not the end, and the existing data must not be forgotten.
func TestInitNamesTheRemainingCommands(t *testing.T) {
	var out bytes.Buffer
	code := HbInit([]string{"-y", "--node=serv-a=192.0.2.11", "--node=serv-b=192.0.2.12", "--service=postgresql", "--drbd=/dev/sdb", "-d", t.TempDir()},
		"/nowhere/ha.d", strings.NewReader(""), &out, &out)
	want := regexp.MustCompile(`(?s)ERASE /dev/sdb on both nodes.*ha_propagate.*postgresql.*create-md r0.*drbd.*primary --force r0.*mkfs.ext4.*cp -a /var/lib/postgresql/\. .*secondary r0.*heartbeat`)
	if code != 0 || !want.Match(out.Bytes()) {
		t.Errorf("exit code %d\n%s", code, &out)
	}
}

func TestInitDoesNotEchoAPassword(t *testing.T) {
	tty, person := terminal(t)
	done := make(chan int, 1)
	go func() {
		done <- HbInit([]string{"--node=serv-a=192.0.2.11", "--node=serv-b=192.0.2.12", "--service=web", "--fence=serv-a=fence_ipmilan:ip=203.0.113.11,password=", "-d", t.TempDir()},
			"/nowhere/ha.d", tty, tty, tty)
	}()
	screen := bufio.NewReader(person)
	if _, err := screen.ReadString(']'); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(person, "s3cr3t\n"); err != nil {
		t.Fatal(err)
	}
	code := <-done
	_ = tty.Close()
	if rest, _ := io.ReadAll(screen); code != 0 || bytes.Contains(rest, []byte("s3cr3t")) || !bytes.Contains(rest, []byte("written for")) {
		t.Errorf("exit code %d\n%s", code, rest)
	}
}

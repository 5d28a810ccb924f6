package tools

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

// standIn is an ssh that reaches the machines of a test: each runs its command in a mount and a network namespace of its
// own, where its /etc stands at the place of ours. Some names are machines that have trouble.
// The commands in $THERE prepare the machine further.
const standIn = `#!/bin/sh
# ssh [OPTION...] -- USER@HOST COMMAND...
while [ "$1" != -- ]; do
	case $1 in
	-o) shift ;;
	-O | -G) exit 0 ;;
	-*) ;;
	*) echo "unexpected $1" >&2; exit 255 ;;
	esac
	shift
done
host=${2#*@}
shift 2
echo "$host" >>"$MACHINES/calls"
case $host in
off) echo "ssh: connect to host off port 22: No route to host" >&2; exit 255 ;;
locked) echo "root@locked: Permission denied (publickey,password)." >&2; exit 255 ;;
new) echo "Host key verification failed." >&2; exit 255 ;;
nameless) echo "ssh: Could not resolve hostname nameless: Name or service not known" >&2; exit 255 ;;
breaks | falls) # the script that copies arrives in part; or it does everything, and its answer is lost
	cat >"$MACHINES/script"
	if grep -q '^stage=' "$MACHINES/script"; then
		if [ "$host" = breaks ]; then truncate -s 3000 "$MACHINES/script"; else fall=yes; fi
	fi
	exec <"$MACHINES/script"
	host=serv-b ;;
edited) host=serv-b; [ "$(grep -c edited "$MACHINES/calls")" != "$AT_CALL" ] || echo "serv-b 10.0.0.4" >>"$EDITED" ;; # somebody else is at work
esac
echo "Welcome to $host!"
run() {
	PATH=$MACHINES/bin:$PATH unshare -mnu sh -c 'hostname "$0" && ip link set lo up && mount --bind "$1" "$2" && eval "${THERE:-:}" && cd / && exec sh -c "$3"' "$host" "$MACHINES/$host/etc" "$SEEN" "$*"
}
if [ -n "$fall" ]; then run "$@" | head -n 1; exit 255; fi
run "$@"
`

// machines makes serv-a, which is this one, and serv-b. The functions read and write files below /etc of one of them.
func machines(t *testing.T) (etc func(host string, name ...string) string) {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.Command("unshare", "-mnu", "true").CombinedOutput(); err != nil {
		t.Skipf("no namespaces here: %v %s", err, out)
	}
	etc = func(host string, name ...string) string {
		return filepath.Join(append([]string{dir, host, "etc"}, name...)...)
	}
	for _, h := range []string{"serv-a", "serv-b"} {
		if err := os.MkdirAll(etc(h, "ha.d"), 0o755); err != nil {
			t.Fatal(err)
		}
		write(t, etc(h, "ha.d", "nodeinfo"), h+"\n")
	}
	if err := os.MkdirAll(filepath.Join(dir, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "bin", "ssh"), standIn)
	t.Setenv("PATH", filepath.Join(dir, "bin")+":"+os.Getenv("PATH"))
	t.Setenv("MACHINES", dir)
	t.Setenv("SEEN", etc("serv-a"))
	t.Setenv("HA_EMERGENCY", "log")
	return etc
}

// write makes a file; a program can be executed, and keys are secret.
func write(t *testing.T, path, text string) {
	t.Helper()
	mode := os.FileMode(0o644)
	switch {
	case strings.HasPrefix(text, "#!"):
		mode = 0o755
	case filepath.Base(path) == "authkeys":
		mode = 0o600
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), mode); err != nil {
		t.Fatal(err)
	}
}

// text is a file's, or "" if there is none.
func text(path string) string {
	data, _ := os.ReadFile(path)
	return string(data)
}

// installHere installs heartbeatd for both machines.
func installHere(t *testing.T) {
	t.Helper()
	if out, err := exec.Command("cp", testkit.Program(t, "heartbeatd"), filepath.Join(os.Getenv("MACHINES"), "bin", "heartbeatd")).CombinedOutput(); err != nil {
		t.Fatalf("%v %s", err, out)
	}
}

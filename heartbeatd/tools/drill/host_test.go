package drill

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/service/drillstate"
)

// occupiedHost prepares a host on which a second copy of the service has everything that the service needs.
const occupiedHost = `mount -t tmpfs run /run; mkdir "$1/resource.d" "$1/data" "$1/log"; cp ../../../resource.d/Filesystem ../../../resource.d/hafuncs "$1/resource.d"; cd "$1"
ip link set lo up; ip link add eth0 type veth peer name unplugged; ip address add 192.0.2.1/24 dev eth0; ip link set eth0 up
mount -t tmpfs other data; mount -t tmpfs -o size=4k log log
cat >app.pl <<'END'
use IO::Socket;
push @held, IO::Socket::INET->new(LocalPort => 80, Listen => 1) || die "TCP: $!";
push @held, IO::Socket::INET->new(LocalPort => 53, Proto => "udp") || die "UDP: $!";
push @held, IO::Socket::UNIX->new(Local => $_, Listen => 1) || die "bind: $!" for "/run/app.sock", "\0app";
open LOG, ">log/app" and flock LOG, 6 or die "lock: $!";
defined shmget 7, 4096, 01600 or die "shmget: $!";
if ($pid = fork) { open PID, ">/run/app.pid"; print PID $pid; exit }
close STDOUT; close STDERR; sleep 300;
END
cat >resource.d/app <<END
#!/bin/sh
cd $1
if [ \$1 = start ]; then perl app.pl; else [ -e /run/app.pid ] && echo running; fi
END
cat >resource.d/IPaddr2 <<'END'
#!/bin/sh
ip address replace $1 dev eth0 && echo running
END
chmod +x resource.d/*; perl app.pl`

func TestRunOnAnOccupiedHost(t *testing.T) {
	if _, err := output(t.Context(), "sh", "-c", "ss -V && perl -MIO::Socket -e1"); err != nil || os.Geteuid() != 0 {
		t.Skip("root, iproute2 and perl are needed")
	}
	dir := os.Getenv("DRILL_TEST_HOST")
	if dir == "" {
		cmd := exec.CommandContext(t.Context(), "unshare", "-mnip", "--mount-proc", "--kill-child", os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), "DRILL_TEST_HOST="+t.TempDir())
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	expect := func(script string, lines ...string) {
		if _, err := output(t.Context(), "sh", "-ec", script, "sh", dir); err != nil {
			t.Fatal(err)
		}
		got, text := drillOf(t, dir, "IPaddr2::192.0.2.10/24 Filesystem::tmpfs::"+dir+"/data::tmpfs app")
		for _, want := range lines {
			if got.Outcome != drillstate.Failed || !strings.Contains(strings.ReplaceAll(text, dir, "DIR"), want) {
				t.Fatalf("got %+v, want a failure with %q\n%s", got, want, text)
			}
		}
	}
	expect(occupiedHost, "FAIL  TCP port 0.0.0.0:80: perl (PID ", "FAIL  UDP port 0.0.0.0:53", "FAIL  socket /run/app.sock", "FAIL  socket @app",
		"FAIL  lock on DIR/log/app", "FAIL  write to DIR/log/app: DIR/log is full", "FAIL  mount point DIR/data", "FAIL  interface eth0",
		"SKIP  PID file /run/app.pid", "SKIP  System V shm key 0x00000007", "note  not tested: the firewall")
	// The killed service leaves a stale socket.
	expect(`kill $(cat /run/app.pid); rm /run/app.pid; timeout 30 sh -c 'while grep -q app.sock /proc/net/unix; do sleep 0.01; done'`,
		"FAIL  start of app", "bind: Address already in use")
}

package install

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab/manual"
)

// This file has the guide to rented servers. The nodes have one network, which drops broadcasts, and use no spare disk and
// no BMC. No node can log in to the witness.

const (
	rentedNetwork = `cat >/etc/systemd/system/provider.service <<'END'
[Unit]
Before=heartbeat.service
[Service]
Type=oneshot
ExecStart=sh -c 'for link in eth1 eth2; do ip -4 addr flush dev $$link; ip link set $$link down; done'
ExecStart=nft 'add table inet cloud; add chain inet cloud in { type filter hook input priority 0; }; add rule inet cloud in meta l4proto udp meta pkttype != host drop'
[Install]
WantedBy=multi-user.target
END
systemctl -q enable --now provider`

	// rentedClient notes each acknowledged write, and each round in which a node answers 200 before and after its peer does.
	rentedClient = `cat >/root/client.sh <<'END'
active() { curl -fs -m 0.5 -o /dev/null http://$1:9664/active/notes; }
while sleep 0.1; do ! { active serv-a && active serv-b && active serv-a; } || date >>/root/both; done &
while sleep 0.2; do
	id=${EPOCHREALTIME/./}
	! curl -fs -m 3 -X PUT http://127.0.0.1:8080/$id || echo $id >>/root/acknowledged
done
END
: >/root/both; : >/root/acknowledged; systemd-run -q -p DefaultDependencies=no bash /root/client.sh`

	verbInBackground = `(set +e; %s; echo $? >/run/verb.code) >/run/verb.log 2>&1 </dev/null &
		until [ -e /run/linux-ha.authkeys ] || [ -e /run/verb.code ]; do sleep 0.2; done; sleep 0.5; cat /run/verb.log`
	endOfVerb = `until [ -s /run/verb.code ]; do sleep 0.2; done; cat /run/verb.log; code=$(cat /run/verb.code); rm /run/verb.code; exit $code`
)

func rented(page, witness string, afterwards func(*fresh)) recipe {
	parts := []string{"install#Set up ssh", "rented-servers#Prepare the servers#Create the cluster", witness, "rented-servers#Point the load balancer at both nodes#Cut the power"}
	return recipe{page: page, parts: parts, site: withWitness,
		image: func(t *testing.T) *machines.System {
			t.Helper()
			return freshImage(t, append(installedBy(readParts(t, parts...)), "nftables")...)
		},
		surroundings: func(f *fresh) {
			f.bash("serv-a", rentedNetwork)
			f.bash("serv-b", rentedNetwork)
			f.bash("witness", "useradd -m -p '*' admin; install -D -o admin -m 600 /root/.ssh/authorized_keys /home/admin/.ssh/authorized_keys")
		},
		before: func(f *fresh, b manual.Block) manual.Block {
			switch {
			case strings.HasPrefix(b.Text(), "hb witness"):
				b.Lines = []string{fmt.Sprintf(verbInBackground, strings.TrimSpace(b.Text()))}
			case strings.Contains(b.Text(), "haproxy -D"):
				f.t.Log(f.bash("serv-a", endOfVerb))
			case strings.Contains(b.After, machines.PowerCut):
				f.bash("client", rentedClient)
				f.noteOutage("before the power cut")
			}
			return b
		},
		afterwards: func(f *fresh) {
			f.noteOutage("the power cut of serv-a")
			afterwards(f)
			f.bash("client", `set -x; [ ! -s /root/both ]; sort /root/acknowledged >/root/want; curl -fsS http://127.0.0.1:8080/ | sort >/root/have; ! comm -23 /root/want /root/have | grep .`)
		}}
}

func (f *fresh) bash(machine, script string) string {
	f.t.Helper()
	out, code := f.Run(blockLimit, machine, "bash", "-ec", script)
	if code != 0 {
		f.t.Fatalf("%s: %s\nexit code %d\n%s", machine, script, code, out)
	}
	return out
}

// noteOutage waits for a commit, and logs the longest time without one since its last call.
func (f *fresh) noteOutage(cause string) {
	f.t.Helper()
	count := func() string { return f.bash("client", "wc -l </root/acknowledged") }
	before := count()
	noError(f.t, testkit.Wait(blockLimit, "the client commits after "+cause, func() bool { time.Sleep(time.Second); return count() != before }))
	recent := f.bash("client", "touch /root/seen; tail -n +$(($(wc -l </root/seen) + 0)) /root/acknowledged; cp /root/acknowledged /root/seen")
	f.t.Logf("%s: the client's longest wait was %v", cause, longestGap(strings.Fields(recent)))
}

// survive causes a fault of the active node, and repairs it when its peer serves.
func (f *fresh) survive(fault, repair, peer string) {
	f.t.Helper()
	noError(f.t, f.Event(fault))
	f.bash(peer, "until hb active notes; do sleep 0.5; done")
	f.noteOutage(fault)
	noError(f.t, f.Event(repair))
	f.bash(peer, "hb status --wait")
}

// lifeInAFile goes on with serv-b as the active node.
func lifeInAFile(f *fresh) {
	const allocated = `fstrim /var/lib/notes 2>&1 || :; [ $(($(stat -c '%b * %B - %s' /var/lib/drbd/notes.img))) -ge 0 ]
		hb check --peer=all >/run/check || :; grep '^0 failures' /run/check; ! grep notes.img /run/check`
	f.survive("serv-b loses power", "serv-b is powered on", "serv-a")
	f.survive("the client cable of serv-a is pulled", "the client cable of serv-a is plugged in", "serv-b")
	f.bash("serv-b", allocated)

	f.bash("serv-b", fmt.Sprintf(verbInBackground, "hb rekey -y"))
	f.bash("client", `for _ in $(seq 200); do
		ssh root@serv-b test ! -s /run/verb.code || break
		scp -3p root@serv-b:/run/linux-ha.authkeys admin@witness: || :; sleep 1
	done`)
	f.t.Log(f.bash("serv-b", endOfVerb))

	grow := "hb disk grow notes --size=400M -y"
	if !growsOnline() {
		grow = "hb stop notes -y; " + grow + "; hb start notes -y"
	}
	f.t.Log(f.bash("serv-b", grow+"; [ $(df -m --output=size /var/lib/notes | tail -n 1) -gt 320 ]"))
	f.bash("serv-b", "rm /var/lib/drbd/notes.img")
	f.t.Log(f.bash("serv-a", `rm /var/lib/drbd/notes.img; for _ in $(seq 30); do hb status >/run/status || break; sleep 1; done
		cat /run/status; grep -q '^WARNING' /run/status; hb status -v | grep -q 'was deleted'; drbdadm detach r0`))
	f.t.Log(f.bash("serv-b", "hb disk replace notes serv-a -y; hb move notes serv-a -y; drbdadm detach r0; hb disk replace notes serv-b -y; hb status --wait"))
	f.bash("serv-a", allocated)

	f.bash("serv-a", "for n in $(seq 0 127); do [ -e /dev/loop$n ] || mknod /dev/loop$n b 7 $n; done") // The machines have no devtmpfs.
	f.t.Log(f.bash("serv-a", "hb remove --all -y; curl -fsS --retry 5 --retry-all-errors http://127.0.0.1:8080/ >/dev/null"))
	f.bash("serv-a", "hb init --node=serv-a=192.0.2.11 --vip=none --set='metrics 9664' --apply -y")
	f.t.Log(f.bash("serv-a", "hb add notes --size=400M --overwrite=/var/lib/drbd/notes.img -y"))
	f.bash("serv-b", "rm /var/lib/drbd/notes.img")
	f.t.Log(f.bash("serv-a", "hb node add serv-b -y; hb status --wait; grep ^ucast /etc/ha.d/ha.cf"))
	f.bash("serv-b", allocated)

	// The status port is only on the private address. drbdd starts after the file's own file system.
	f.bash("serv-a", `curl -fsS --retry 5 --retry-all-errors http://192.0.2.11:9664/active/notes; if curl -s http://127.0.0.1:9664/; then exit 1; fi; hb status --wait`)
	f.bash("serv-b", `mount=$(systemd-escape -p --suffix=mount "$(findmnt -n -o TARGET -T /var/lib/drbd)")
		systemctl show -P After drbdd | grep -Fw -- "$mount"`)
	f.noteOutage("the verbs")

	f.bash("serv-a", `sed -i 's/(""/("127.0.0.1"/' /usr/local/bin/notes.py; hb restart notes -y || :
		until hb status -v | grep -q 'no service of group notes listens'; do sleep 1; done
		sed -i 's/("127.0.0.1"/(""/' /usr/local/bin/notes.py; hb restart notes -y; hb status --wait`)
	f.noteOutage("a service that listens only on the loopback address")
}

func witnessContainerReboots(f *fresh) {
	noError(f.t, f.Event("witness loses power"))
	noError(f.t, f.Event("witness is powered on"))
	f.Machine("witness").AwaitBoot(f.t)
	// The machines boot into multi-user.target by its name, which leaves out what default.target wants.
	f.t.Log(f.bash("witness", `systemctl start podman-restart; podman ps -a
		for _ in $(seq 20); do [ "$(podman logs witness 2>&1 | grep -c 'this witness can vote')" -lt 2 ] || break; sleep 1; done
		podman logs witness 2>&1 | tail -n 3 | tee /dev/stderr | grep -q 'this witness can vote'`))
	f.bash("serv-b", "hb status --wait")
	f.survive("serv-b loses power", "serv-b is powered on", "serv-a")
}

package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"example.org/classicha.git/drbdd/peer/tlskeys/keystest"
	"example.org/classicha.git/drbdd/status"
	"example.org/classicha.git/tests/drbd/rig"
)

const quickConnect = "connect-int 1; socket-check-timeout 1; ping-timeout 100; "

func withTLS(secret string) string {
	return quickConnect + `tls yes; cram-hmac-alg sha1; shared-secret "` + secret + `";`
}

// expectEncrypted waits until both nodes are in sync, and checks what all status outputs say of the connection.
func expectEncrypted(r *rig.Rig, want bool) {
	r.Helper()
	r.A.Expect(primary, syncLimit)
	r.B.Expect(secondary, syncLimit)
	for _, n := range []*rig.Node{r.A, r.B} {
		resources, err := n.Status("r0")
		r.Must(err)
		for part, text := range map[string]string{
			"tls:yes":     n.Do("drbdsetup", "status", "--verbose", "r0"),
			`"tls": true`: n.Do("drbdsetup", "status", "--json"),
			`drbd_connection_tls{name="r0",conn_name="peer",peer_node_id="0"} 1`: status.Metrics(resources, "", ""),
		} {
			if strings.Contains(text, part) != want {
				r.Errorf("%s: encryption is %v, but the status is:\n%s", n.Name(), want, text)
			}
		}
	}
}

func awaitLogged(r *rig.Rig, n *rig.Node, text string) {
	r.Helper()
	r.Wait(syncLimit, n.Name()+" logs: "+text, func() bool { return n.Logged(text) > 0 })
}

func TestTLSHidesTheDataAndRefusesChangedRecords(t *testing.T) {
	need(t)
	t.Parallel()
	const marker, challenge = "marker-on-the-disk", "\x86\x20\xec\x20\x00\x00\x00\x10" // the header of P_AUTH_CHALLENGE
	r := synced(t, rig.Options{Conf: conf(quickConnect, ""), Disks: rig.FileDisks(16 * mib)})
	x := startRelay(t, r)
	reconnect := func(net string) {
		r.B.Do("drbdadm", "disconnect", "r0")
		r.A.Do("drbdadm", "disconnect", "r0")
		x.forget()
		x.configure(net)
		r.A.Do("drbdadm", "connect", "r0")
		r.B.Do("drbdadm", "connect", "r0")
	}
	reconnect(strings.Replace(withTLS("another secret"), "tls yes", "tls no", 1))
	expectEncrypted(r, false)
	if put(r.A, 0, marker); !x.saw(marker) || !x.saw(challenge) {
		t.Fatal("the relay does not even see clear text")
	}
	r.Step("files that do not mention TLS")
	for _, net := range []string{quickConnect, quickConnect + `cram-hmac-alg sha1; shared-secret "short";`} {
		reconnect(net)
		expectEncrypted(r, true)
		if put(r.A, 0, marker); x.saw(marker) || x.saw(challenge) {
			t.Errorf("with %s, the relay sees clear text", net)
		}
	}
	x.refusesTLS.Store(true)
	reconnect(quickConnect)
	expectEncrypted(r, false)
	x.refusesTLS.Store(false)

	r.Step("tls yes")
	reconnect(withTLS(keystest.Secret))
	expectEncrypted(r, true)
	put(r.A, 1, marker)
	for i, fault := range []func([]byte) []byte{
		func(record []byte) []byte { record[len(record)/2] ^= 1; return record },
		func(record []byte) []byte { return slices.Concat(record, record) },
	} {
		connections := r.B.LoggedInTheEnd("The connection is encrypted")
		x.fault.Store(&fault)
		r.Wait(syncLimit, "the standby refuses the record", func() bool {
			put(r.A, 2+i, marker)
			return r.B.Logged("a TLS record failed authentication") > i
		})
		// The log line can come before either node has left the state Connected.
		r.Wait(syncLimit, "the standby reconnects", func() bool { return r.B.Logged("The connection is encrypted") > connections })
		expectEncrypted(r, true)
	}
	r.Equal("sda1", r.A.DeviceSize(0))
	for _, text := range []string{marker, challenge, rig.Names[0], rig.Names[1], keystest.Secret} {
		if x.saw(text) {
			t.Errorf("%q has crossed the network in clear text", text)
		}
	}
}

// verifyContinuously runs fio on the Primary until the returned function is called. The device stays open meanwhile.
func verifyContinuously(t *testing.T, n *rig.Node) (stop func()) {
	t.Helper()
	n.Do("sh", "-c", "exec 3</dev/drbd0; sleep 600 >/dev/null 2>&1 &")
	var wg sync.WaitGroup
	var stopped atomic.Bool
	wg.Go(func() {
		for seed := 1; seed == 1 || !stopped.Load(); seed++ {
			if out := n.Run("timeout", "120", "fio", "--name=w", "--filename=/dev/drbd0", "--direct=1", "--rw=randwrite", "--bsrange=4k-256k", "--size=12m", "--rate=8m",
				"--ioengine=libaio", "--iodepth=8", "--verify=crc32c", "--verify_state_save=0", "--end_fsync=1", fmt.Sprint("--randseed=", seed)); out.Code != 0 {
				t.Errorf("fio: %+v", out)
				return
			}
		}
	})
	stop = func() { stopped.Store(true); wg.Wait() }
	t.Cleanup(stop)
	return stop
}

func TestTLSIsSwitchedNodeByNodeUnderLoad(t *testing.T) {
	need(t, "fio")
	t.Parallel()
	const disk, newSecret = "fencing resource-only;", keystest.Secret + "-new"
	r := synced(t, rig.Options{Conf: conf(quickConnect, disk), Disks: rig.FileDisks(16 * mib)})
	adjust := func(n *rig.Node, net string) {
		r.Must(n.SetConf(conf(net, disk)))
		n.Do("drbdadm", "adjust", "r0")
		if again := n.Do("drbdadm", "-d", "adjust", "r0"); strings.Contains(again, "drbdsetup") {
			t.Errorf("a second adjust would run: %s", again)
		}
	}
	stop := verifyContinuously(t, r.A)

	r.Step("a weak secret is refused, and the connection stays")
	r.Must(r.B.SetConf(conf(withTLS("too short"), disk)))
	r.B.Fails(1, []string{"openssl rand"}, "drbdadm", "adjust", "r0")
	if r.B.State(0) != secondary {
		t.Errorf("the standby is %s", r.B.State(0))
	}

	r.Step("on, the standby first")
	adjust(r.B, withTLS(keystest.Secret))
	awaitLogged(r, r.B, "the peer does not use TLS")
	awaitLogged(r, r.A, "the peer uses TLS, but this host does not")
	adjust(r.A, withTLS(keystest.Secret))
	expectEncrypted(r, true)

	r.Step("a new secret, the Primary first")
	adjust(r.A, withTLS(newSecret))
	awaitLogged(r, r.B, "a different shared-secret")
	adjust(r.B, withTLS(newSecret))
	expectEncrypted(r, true)

	r.Step("off")
	adjust(r.B, quickConnect+"tls no;")
	adjust(r.A, quickConnect)
	expectEncrypted(r, false)

	r.Step("the default")
	adjust(r.B, quickConnect)
	expectEncrypted(r, true)
	stop()
	r.Equal("sda1", r.A.DeviceSize(0))
	for _, n := range []*rig.Node{r.A, r.B} {
		if n.Logged(keystest.Secret) > 0 || n.Logged(" fence-peer") > 0 || n.Logged("Primary -> Secondary") > 0 {
			t.Errorf("%s has logged the secret, fenced its peer or been demoted", n.Name())
		}
	}
}

func TestTLSSurvivesRestartsUnderLoad(t *testing.T) {
	need(t, "fio")
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf(withTLS(keystest.Secret), ""), Disks: rig.FileDisks(16 * mib)})
	stop := verifyContinuously(t, r.A)
	for name, restart := range restarts {
		for _, n := range []*rig.Node{r.A, r.B} {
			r.Step("%s on %s", name, n.Name())
			restartAndWait(r, n, restart)
			n.Expect("Connected */* UpToDate/UpToDate", syncLimit) // until then, the peer may show the old connection
			expectEncrypted(r, true)
		}
	}
	stop()
	r.Equal("sda1", r.A.DeviceSize(0))
}

func TestTLSIsNotSwitchedBetweenTwoPrimaries(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf(quickConnect+"allow-two-primaries yes;", ""), Disks: rig.FileDisks(16 * mib)})
	r.B.Do("drbdadm", "primary", "r0")
	r.A.Expect(bothPrimary, soon)
	r.Must(r.A.SetConf(conf(withTLS(keystest.Secret)+"allow-two-primaries yes;", "")))
	r.A.Fails(1, []string{"split brain", "drbdadm secondary r0"}, "drbdadm", "adjust", "r0")
	if r.A.State(0) != bothPrimary {
		t.Errorf("the node is %s", r.A.State(0))
	}
}

// The key of one node is readable by others at first. The nodes connect as soon as that is fixed.
func TestTLSWithCertificates(t *testing.T) {
	need(t)
	t.Parallel()
	ca := keystest.NewAuthority(t)
	r := rig.New(t, rig.Options{
		Conf: conf(quickConnect+"tls yes;", ""), Disks: rig.FileDisks(16 * mib),
		Settings: []string{"tls-certificate /etc/drbd.d/crt", "tls-key /etc/drbd.d/key", "tls-trust /etc/drbd.d/ca"},
	})
	for _, n := range []*rig.Node{r.A, r.B} {
		files := ca.Issue(n.Name())
		for name, file := range map[string]string{"crt": files.Certificate, "key": files.Key, "ca": files.Trust} {
			data, err := os.ReadFile(file)
			r.Must(err)
			r.Must(os.WriteFile(n.Path("/etc/drbd.d/"+name), data, 0o600))
		}
		n.Start()
		n.Do("drbdadm", "--", "--force", "create-md", "all")
	}
	r.A.Do("drbdadm", "up", "all")
	r.B.Do("chmod", "644", "/etc/drbd.d/key")
	if said := r.B.Do("sh", "-c", "drbdadm up all 2>&1"); !strings.Contains(said, "chmod 600 /etc/drbd.d/key") {
		t.Errorf("drbdadm up says: %s", said)
	}
	awaitLogged(r, r.B, "other users have access to the TLS key")
	r.B.Do("chmod", "600", "/etc/drbd.d/key")
	r.A.Expect("Connected Secondary/Secondary Inconsistent/Inconsistent", soon)
	r.A.Do("drbdadm", "primary", "--force", "r0")
	expectEncrypted(r, true)
	if text := r.A.Do("drbdsetup", "status", "--verbose"); !strings.Contains(text, "tls-keys:certificates") {
		t.Errorf("the status is:\n%s", text)
	}
}

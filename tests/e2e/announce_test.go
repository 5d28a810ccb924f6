package e2e

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/hetznertest"
	"example.org/classicha.git/tests/lab"
)

const (
	routedGroup = "LabRsc::a IPaddr2::" + routedVIP + "/32/eth0"
	// quickBGP shortens the waits of BIRD, which are minutes by default.
	quickBGP = "hold time 3; connect delay time 1; connect retry time 1; error wait time 1, 1;"
)

func TestAnnounceRouteWithBIRD(t *testing.T) {
	t.Parallel()
	r := newRouted(t, routedGroup, guideBlock(t, " route table="), "bird")
	router := "router id 10.77.0.254; protocol device { } protocol kernel { ipv4 { export all; }; }\n"
	for _, n := range r.Nodes {
		host := routedHosts[n.Name()]
		router += fmt.Sprintf("protocol bgp { local as 65000; neighbor %s as 65001; %s ipv4 { import all; export none; }; }\n", host.address, quickBGP)
		r.Must(n.Conf("bird.conf", strings.NewReplacer("10.0.1.5", host.address, "10.0.1.1", host.router, "hold time 9;", quickBGP).Replace(guideBlock(t, "router id"))))
		r.on(n, "bird -c /etc/ha.d/bird.conf -s /run/bird.ctl")
	}
	r.Must(os.WriteFile(r.Dir()+"/bird.conf", []byte(router), 0o600))
	r.serveInHub("bird", "-f", "-c", r.Dir()+"/bird.conf", "-s", r.Dir()+"/bird.ctl")
	routes := func(n *lab.Node) string { return r.on(n, "ip route show table all proto 72") }
	r.Start(r.A, r.B)
	r.healthyOn(r.A)

	r.followsPartitionAndPowerCut(nil, func() {
		if got := routes(r.B); got != "" {
			t.Errorf("the standby still has the route %q", got)
		}
		r.on(r.A, "ip route flush table 100")
		r.await("the deleted route is restored", func() bool { return routes(r.A) != "" })
	}, nil)

	r.Step("a reload and a restart keep the route, and a reload that changes the table leaves no old route behind")
	confirmed := func() bool { return strings.Contains(r.B.Run("hb_mon", "-1", "-v").Out, "(route): announced") }
	r.on(r.B, "timeout 300 ip monitor route >/run/routes 2>&1 &")
	r.on(r.B, "echo '# changed' >>/etc/ha.d/haext.cf; heartbeat -r")
	r.await("the route is confirmed", confirmed)
	r.killDaemon(r.B)
	r.Start(r.B)
	r.await("the new daemon confirms the route", confirmed)
	if got := r.on(r.B, "cat /run/routes"); strings.Contains(got, "proto 72") {
		t.Errorf("the reload or the restart has changed the route: %s", got)
	}
	r.on(r.B, "sed -i s/=100/=101/ /etc/ha.d/haext.cf; heartbeat -r")
	r.await("the route is in the new table", func() bool { return strings.Contains(routes(r.B), "table 101") })
	r.Stop(r.B)
	if got := routes(r.B); got != "" {
		t.Errorf("a node that has stopped still has the route %q", got)
	}
}

func TestAnnounceDNSWithBIND(t *testing.T) {
	t.Parallel()
	const server = "192.168.77.254"
	haext := strings.NewReplacer("10.0.1.5", "192.168.77.1", "10.0.2.5", "10.77.0.2", "10.0.0.53", server).Replace(guideBlock(t, " dns name="))
	r := newRouted(t, "LabRsc::a", haext, "named", "tsig-keygen", "dig")
	dir, key := t.TempDir(), r.hub("tsig-keygen cluster")
	options := fmt.Sprintf("options { directory %q; pid-file none; session-keyfile none; recursion no; notify no; dnssec-validation no; };\ncontrols { };\n", dir)
	for name, text := range map[string]string{
		"cluster.key": key,
		"example.org": "$TTL 60\n@ SOA ns root 1 3600 600 86400 60\n@ NS ns\nns A " + server + "\n",
		"named.conf":  options + strings.NewReplacer("/etc/bind", dir, "/var/lib/bind", dir).Replace(guideBlock(t, "update-policy")),
	} {
		r.Must(os.WriteFile(dir+"/"+name, []byte(text), 0o600))
	}
	r.serveInHub("named", "-f", "-n", "1", "-L", dir+"/log", "-c", dir+"/named.conf")
	r.service = func() string {
		out, _ := r.tryHub("dig +short +tries=1 @" + server + " db.example.org")
		if net.ParseIP(strings.TrimSpace(out)) == nil {
			return ""
		}
		return strings.TrimSpace(out)
	}
	r.secret("cluster.key", key)
	r.on(r.B, "tsig-keygen cluster >/etc/ha.d/cluster.key")
	r.Start(r.A, r.B)

	r.shows(1, "traffic would not follow a failover to node2: the name server "+server+" rejects the key", r.A, r.B)
	if out := r.B.Run("hb_drill").Out; !strings.Contains(out, "FAIL") || !strings.Contains(out, "rejects the key") {
		t.Errorf("hb_drill does not report the key:\n%s", out)
	}
	r.secret("cluster.key", key)
	r.healthyOn(r.A)
	r.followsPartitionAndPowerCut(nil, nil, nil)
	r.Stop(r.B)
	if got := r.service(); got != "10.77.0.2" {
		t.Errorf("after the stop the name has the address %q, want it unchanged", got)
	}
}

// newFloatingIP is a routed pair whose hub serves a stand-in API, and routes the floating IP to the server that has it.
func newFloatingIP(t *testing.T) (*routed, *hetznertest.API) {
	t.Helper()
	const host = "192.168.77.254"
	r := newRouted(t, routedGroup, "alert /bin/sh -c 'env | grep -i alert >>/run/alerts'\n"+
		"announce "+routedVIP+" timeout=6s interval=3s /usr/bin/env SSL_CERT_FILE=/etc/ha.d/api.pem hb_hetzner --endpoint=https://"+host+"/v1\n")
	api := &hetznertest.API{IP: routedVIP, Servers: []string{"node1", "node2"}, Moved: func(server string) {
		if _, err := r.tryHub("ip route replace " + routedVIP + " via " + routedHosts[server].address); err != nil {
			t.Error(err)
		}
	}}
	public, private, err := ed25519.GenerateKey(nil)
	r.Must(err)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.ParseIP(host)}}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	r.Must(err)
	r.secret("api.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})))
	r.secret("hetzner.token", hetznertest.Token)
	var listener net.Listener
	r.Must(r.InHub(func() (err error) {
		listener, err = net.Listen("tcp4", host+":443")
		return err
	}))
	server := &http.Server{Handler: api, ErrorLog: log.New(io.Discard, "", 0), ReadHeaderTimeout: time.Minute,
		TLSConfig: &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: private}}}}
	go func() { _ = server.ServeTLS(listener, "", "") }()
	t.Cleanup(func() { _ = server.Close() })
	r.Start(r.A, r.B)
	r.healthyOn(r.A)
	return r, api
}

// TestAnnounceThroughFlakyAPI: the API fails for a while in each of the two failovers.
func TestAnnounceThroughFlakyAPI(t *testing.T) {
	t.Parallel()
	r, api := newFloatingIP(t)
	api.Misbehave(hetznertest.RateLimits)
	recoversAfter := func(reason string) func() {
		return func() {
			r.shows(2, "runs on node2, traffic goes to node1 as far as is known: "+reason, r.B)
			api.Misbehave(hetznertest.Healthy)
		}
	}
	r.followsPartitionAndPowerCut(recoversAfter("env get: hb_hetzner: the API's rate limit is exceeded"),
		func() { api.Misbehave(hetznertest.Hangs) }, recoversAfter("the read got no answer from env within 6s"))
}

func TestAnnounceReportsAMisbehavingAPI(t *testing.T) {
	t.Parallel()
	r, api := newFloatingIP(t)

	api.Misbehave(hetznertest.NoEffect)
	r.Must(r.A.Standby("all"))
	const wrong = "runs on node2, traffic goes to node1: the change was reported as successful, but has had no effect"
	r.shows(2, wrong, r.A, r.B)
	r.await("the alert", func() bool { return strings.Contains(r.B.Run("cat", "/run/alerts").Out, "announce_failed") })
	for option, want := range map[string]string{"--json": `"target":"node1"`, "--metrics": `heartbeat_announced{subject="10.9.9.9",method="program",group="LabRsc::a"} 0`, "-1": "(program): failed, traffic goes to node1"} {
		if got := r.B.Run("hb_mon", option).Out; !strings.Contains(got, want) {
			t.Errorf("hb_mon %s lacks %q:\n%s", option, want, got)
		}
	}
	api.Misbehave(hetznertest.Healthy)
	r.healthyOn(r.B)

	r.Step("a request of the previous owner takes effect late")
	api.Assign(1)
	r.clientReaches(r.B)

	r.on(r.B, "hb_maint on")
	api.Assign(1)
	_, before := api.State()
	r.shows(2, "traffic goes to node1: it is not corrected, because the node is in maintenance mode", r.B)
	if _, after := api.State(); after != before {
		t.Errorf("a node in maintenance mode has made %d assignments", after-before)
	}
	r.on(r.B, "hb_maint off")
	r.healthyOn(r.B)

	api.Misbehave(hetznertest.Hangs)
	calling := func() bool {
		return slices.ContainsFunc(r.B.Processes(), func(p lab.Process) bool { return strings.Contains(p.Args, "hb_hetzner") })
	}
	r.await("a call hangs", calling)
	r.killDaemon(r.B)
	r.await("the program has ended with the daemon", func() bool { return !calling() })
	for _, n := range r.Nodes {
		r.Quiet(n, time.Time{}, hetznertest.Token)
	}
}

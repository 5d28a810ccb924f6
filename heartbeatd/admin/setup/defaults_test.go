package setup

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
)

func twoNodes(t *testing.T) *Answers {
	t.Helper()
	a := &Answers{Keys: []byte("auth 1\n1 sha1 0f3c84d0b1c9a6f20f3c84d0b1c9a6f2\n"), Links: []string{"eth0", "eth1"}, Secret: "hidden"}
	pairOf(t, a.AddNode("serv-a=192.0.2.11"), a.AddNode("serv-b=192.0.2.12"))
	return a
}

// load reads the files as serv-a would, and returns them without comments as one text.
func load(a *Answers) (*config.Config, config.Findings, string) {
	files, all := map[string]config.File{}, ""
	for _, f := range a.Files() {
		files[f.Name] = config.File{Name: f.Name, Data: []byte(f.Text), Mode: 0o600}
		all += withoutComments(f.Text)
	}
	c, found := config.Load(config.Files{HA: files["ha.cf"], Authkeys: files["authkeys"], Haresources: files["haresources"], Ext: files["haext.cf"]}, config.Env{Hostname: "serv-a"})
	return c, found, all
}

func TestDefaultsAreSafe(t *testing.T) {
	a := twoNodes(t)
	pairOf(t, a.SetAddress("192.0.2.10/24"), a.AddService("postgresql"), a.SetDisk("/dev/sdb"), a.SetGateway("192.0.2.1"),
		a.SetReplication("serv-a=198.51.100.11"), a.SetReplication("serv-b=198.51.100.12"), a.Set("same /etc/exports"),
		a.AddDevice("serv-a=fence_ipmilan:ip=203.0.113.11"), a.AddDevice("serv-b=fence_ipmilan:ip=203.0.113.12"), a.Check())
	_, found, text := load(a)
	if found.Worst() >= config.Warn {
		t.Errorf("findings: %+v", found)
	}
	for _, want := range []string{
		"\nping 192.0.2.1\nrespawn hacluster /usr/libexec/heartbeat/ipfail\n", "/dopd\n", "::/var/lib/postgresql::ext4 ", "\ngroup postgresql drbddisk::r0\n",
		"\nmonitor all\nproofs yes\ndrill all auto=yes\nfailover per-group\nmonitor postgresql\n", "/hb_service check postgresql\n", "\nsame /etc/postgresql\n", "\nsame /etc/exports\n", "\nalert /", "\nstonith_delay ",
		"net {\n        protocol C;", "verify-alg ", "rs-discard-granularity ", "fencing resource-and-stonith;", "on serv-a { address 198.51.100.11:7788; }",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing:\n%s", want, text)
		}
	}
}

func TestEncryptionOfTheMirror(t *testing.T) {
	for answer, want := range map[string]bool{"yes": true, "no": false} {
		a := twoNodes(t)
		pairOf(t, a.SetDisk("/dev/sdb:/srv"), a.SetEncrypt(answer))
		if _, _, text := load(a); strings.Contains(text, " tls yes;") != want || a.Job().TLS != want {
			t.Errorf("--encrypt=%s gives the job %+v and the files\n%s", answer, a.Job(), text)
		}
	}
	if twoNodes(t).SetEncrypt("maybe") == nil {
		t.Error("--encrypt=maybe is accepted")
	}
}

func TestNFSStartsBeforeTheVirtualIP(t *testing.T) {
	a := twoNodes(t)
	pairOf(t, a.SetAddress("192.0.2.10/24"), a.AddService("web"), a.AddService("nfs-server"), a.AddService("nginx"), a.SetDisk("/dev/sdb:/srv/nfs"))
	_, _, text := load(a)
	for _, want := range []string{"::ext4 web nfs-server 192.0.2.10/24 nginx\n", "\nmonitor nfs-server\n", "/rpcinfo -a ", "\nsame /etc/exports "} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing:\n%s", want, text)
		}
	}
}

// TestMailWithoutAMailer: an alert line that cannot work would keep the cluster in WARNING and tell nobody.
func TestMailWithoutAMailer(t *testing.T) {
	a := twoNodes(t)
	pairOf(t, a.AddService("web"), a.AddAlert("root@example.org"))
	for _, a.NoMailer = range []bool{false, true} {
		_, _, text := load(a)
		mailed, logged := strings.Contains(text, "\nalert root@example.org\n"), strings.Contains(text, syslogAlert)
		if mailed == a.NoMailer || logged != a.NoMailer || a.Job().Mail != mailed || (len(a.Undeliverable()) > 0) != a.NoMailer {
			t.Errorf("NoMailer %v:\n%s", a.NoMailer, text)
		}
	}
}

// TestGroupNames: a default must never make valid answers unusable.
func TestGroupNames(t *testing.T) {
	for _, c := range [][3]string{
		{"Compose::/srv/app", "", "app"}, {"postgresql@15-main", "", "postgresql"}, {"all", "", ""}, {"serv-b", "", ""}, {"389ds", "", ""},
		{"web", "group front 192.0.2.10/24", "front"},
	} {
		a := twoNodes(t)
		pairOf(t, a.SetAddress("192.0.2.10/24"), a.AddService(c[0]))
		if c[1] != "" {
			pairOf(t, a.Set(c[1]))
		}
		if cf, found, text := load(a); found.Refused() || cf.Resources.Groups[0].Name != c[2] {
			t.Errorf("%q: %+v\n%s", c, found, text)
		}
	}
}

func TestDiskNameWithColons(t *testing.T) {
	const disk = "/dev/disk/by-path/pci-0000:00:1f.2-ata-2"
	a := twoNodes(t)
	pairOf(t, a.AddService("postgresql"))
	for given, mount := range map[string]string{disk: "/var/lib/postgresql", disk + ":/srv": "/srv"} {
		if err := a.SetDisk(given); err != nil || a.Disk != disk || a.Mount != mount {
			t.Errorf("%s: %v, disk %s, mount point %s", given, err, a.Disk, a.Mount)
		}
	}
	if a.SetDisk("/dev/sdb:srv") == nil {
		t.Error("a relative mount point was accepted")
	}
}

func TestPasswordsInOptions(t *testing.T) {
	for given, want := range map[string]string{`a#b`: "a#b", `"a,b c#d"`: "a,b c#d", `'a "b'`: `a "b`, `"`: "", `it's`: "it's", "top,s3cr3t": "", "top s3cr3t": ""} {
		a := twoNodes(t)
		err := a.AddDevice("serv-b=fence_ipmilan:password=" + given + ",ip=203.0.113.12")
		switch {
		case want == "" && (err == nil || strings.Contains(err.Error(), "s3cr3t")):
			t.Errorf("%s: want an error without the password, got %v", given, err)
		case want != "" && (err != nil || !hasPassword(a, want)):
			t.Errorf("%s: %v, %+v", given, err, a.Devices)
		}
	}
}

func hasPassword(a *Answers, password string) bool {
	c, _, _ := load(a)
	return len(c.HA.Stonith) == 1 && slices.Contains(c.HA.Stonith[0].Device.Params, fence.Param{Name: "password", Value: password})
}

// FuzzPassword: a password that is accepted reaches the fence agent unchanged.
func FuzzPassword(f *testing.F) {
	for _, seed := range []string{"a, b#c", `"quoted"`, " spaces ", `back\`, "a=b", "'"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, password string) {
		a := twoNodes(t)
		_ = a.AddDevice("fence_x:" + password) // must not panic
		a.Devices = nil
		pairOf(t, a.AddDevice("serv-b=fence_ipmilan:ip=203.0.113.12,username=admin"))
		if password == "" || len(password) > 200 || a.Devices[0].SetPassword(password) != nil {
			return
		}
		if _, found, text := load(a); !found.Refused() && !hasPassword(a, password) {
			t.Errorf("%q is not read back from:\n%s", password, text)
		}
	})
}

func TestFurtherGroupsAreNamed(t *testing.T) {
	a := twoNodes(t)
	pairOf(t, a.SetAddress("192.0.2.10/24"), a.AddService("redis-server"))
	a.Groups = []string{"serv-b 192.0.2.20/24 nginx", "serv-b 192.0.2.21/24", "serv-a 192.0.2.22/24 redis-server@b", "serv-a haproxy"}
	c, found, text := load(a)
	var names []string
	for _, g := range c.Resources.Groups {
		names = append(names, g.Name)
	}
	if got := strings.Join(names, ","); got != "redis,nginx,,," || found.Refused() {
		t.Errorf("names %q, findings %+v:\n%s", got, found, text)
	}
}

func TestEncryptionOfHeartbeats(t *testing.T) {
	for _, c := range []struct {
		key       string
		off, want bool
	}{{"sha1 secret", false, true}, {"sha1 secret", true, false}, {"crc", false, false}} {
		a := twoNodes(t)
		a.Keys, a.NoEncrypt = []byte("auth 1\n1 "+c.key+"\n"), c.off
		if text := a.haext(); strings.Contains(text, "\nencrypt yes") != c.want {
			t.Errorf("%+v gives\n%s", c, text)
		}
	}
}

func TestOwnLinesCloseTheGaps(t *testing.T) {
	var a Answers
	pairOf(t, a.AddService("notes"), a.SetDisk("/dev/sdb:/srv"), a.Set("same /etc/notes"), a.Set("monitor notes /bin/check"))
	if got := a.Unknowns(); len(got) > 0 {
		t.Errorf("got %q", got)
	}
}

func TestUnmirroredFileNeedNotExistOnANode(t *testing.T) {
	const file = "/var/lib/app/index.db"
	a := twoNodes(t)
	pairOf(t, a.AddLocal(file))
	conf, _, _ := load(a)
	for verb, provided := range map[string][]string{"hb init": a.Job().Provided, "hb node add": storage.Provided(conf)} {
		if !slices.Contains(provided, file) {
			t.Errorf("%s would demand %s on each node; it only spares %q", verb, file, provided)
		}
	}
}

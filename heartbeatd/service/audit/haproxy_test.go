package audit

import (
	"strings"
	"testing"
)

const haproxyConf = "/etc/haproxy/haproxy.cfg"

var haproxyCertificates = map[string]string{
	"global\n crt-base /pki\nfrontend f\n bind :443 ssl crt a.pem crt /pki/b.crt":                                                            "/pki/a.pem /pki/b.crt /pki/b.key",
	"global\n crt-base /pki\nfrontend f\n bind :443 ssl crt sites/":                                                                          "/pki/sites",
	"global\n crt-base /pki\nfrontend f\n bind :443 ssl crt-list /pki/list":                                                                  "/pki/a.pem /pki/list",
	"global\n ca-base /pki\nfrontend f\n bind :443 ssl crt /pki/twin.pem ca-file a.pem":                                                      "/pki/a.pem /pki/twin.pem.ecdsa /pki/twin.pem.rsa",
	"crt-store web\n crt-base /pki/sites\n key-base /keys\n load crt \"c.crt\" key c.key alias c\nfrontend f\n bind :443 ssl crt \"@web/c\"": "/keys/c.key /pki/sites/c.crt",
	"global\n crt-base /pki\ncrt-store\n crt-base sites\n load crt c.crt\nfrontend f\n bind :443 ssl crt a.pem":                              "/pki/a.pem /pki/sites/c.crt",
	"frontend f\n bind :443 ssl crt a.pem # crt-base /pki":                                                                                   "",
}

func haproxyHost(t *testing.T, conf string) *Host {
	t.Helper()
	h, files := &Host{Root: t.TempDir()}, tree{haproxyConf: conf, "/pki/list": "# sites\na.pem [alpn h2] shop.example\n"}
	for name := range strings.FieldsSeq("/pki/a.pem /pki/b.crt /pki/b.key /pki/sites/c.crt /keys/c.key /pki/twin.pem.rsa /pki/twin.pem.ecdsa") {
		files[name] = "-----BEGIN CERTIFICATE-----\n"
	}
	files.write(t, h.Root)
	return h
}

func TestCertificatesOfHAProxyAreItsConfiguration(t *testing.T) {
	for conf, want := range haproxyCertificates {
		if got := strings.Join(haproxyHost(t, conf).Layout("haproxy").Config, " "); got != strings.TrimSpace("/etc/haproxy "+want) {
			t.Errorf("%q: got %s, want %s", conf, got, want)
		}
	}
}

func FuzzHAProxyCertificates(f *testing.F) {
	for conf := range haproxyCertificates {
		f.Add(conf)
	}
	f.Fuzz(func(t *testing.T, conf string) {
		if names := haproxyHost(t, " "+conf).Instance("haproxy").TLS().Names; len(names) > maxNames {
			t.Errorf("there are %d names", len(names))
		}
	})
}

package machines

import (
	"cmp"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
)

const mirrorAddress = "192.0.2.40"

// UseMirror lets apt in an image download the packages of these releases, on a Site that has called AddMirror.
func (s *System) UseMirror(suites ...string) {
	s.t.Helper()
	sources := ""
	for _, suite := range suites {
		sources += "deb http://" + mirrorAddress + "/debian " + suite + " main\n"
		if os.Getenv("DEBIAN_MIRROR") == "" {
			sources += "deb http://" + mirrorAddress + "/debian-security " + suite + "-security main\n"
		}
	}
	s.Write("/etc/apt/sources.list", sources, 0o644)
	s.Write("/etc/apt/apt.conf.d/lab", `APT::Install-Recommends "false"; Acquire::Languages "none"; Acquire::Retries "3";
DPkg::Options { "--force-unsafe-io"; "--force-confdef"; "--force-confold"; };
`, 0o644)
	s.Run("sh", "-c", "echo debconf debconf/frontend select Noninteractive | debconf-set-selections")
}

// AddMirror passes the downloads of the machines on to the mirror of the test system, and to no other host.
func (s *Site) AddMirror() {
	s.t.Helper()
	mirror, err := url.Parse(cmp.Or(os.Getenv("DEBIAN_MIRROR"), "http://deb.debian.org/debian"))
	must(s.t, err)
	s.AddWebServer(mirrorAddress, &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.Host, r.Out.URL.Scheme, r.Out.URL.Host = mirror.Host, mirror.Scheme, mirror.Host
		r.Out.URL.Path = strings.TrimSuffix(mirror.Path, "/") + strings.TrimPrefix(r.In.URL.Path, "/debian")
	}})
}

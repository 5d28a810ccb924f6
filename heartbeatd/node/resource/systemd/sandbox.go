package systemd

import (
	"path"
	"strings"
)

// sandbox is what of the file system a service may not see, or not write to
// (systemd.exec(5)). Distributions ship services with ever more of it; none of them
// knows where an administrator mounts the data.
type sandbox struct {
	system, home                      string
	tmp                               bool
	readWrite, readOnly, inaccessible []string
}

const sandboxProperties = "ProtectSystem,ProtectHome,PrivateTmp,ReadWritePaths,ReadOnlyPaths,InaccessiblePaths," +
	"StateDirectory,CacheDirectory,LogsDirectory,RuntimeDirectory"

// serviceDirs are where directories lie that systemd makes for a service, which may write there.
var serviceDirs = map[string]string{"StateDirectory": "/var/lib/", "CacheDirectory": "/var/cache/", "LogsDirectory": "/var/log/", "RuntimeDirectory": "/run/"}

func (s *sandbox) set(name, value string) {
	var paths []string
	for f := range strings.FieldsSeq(value) {
		paths = append(paths, serviceDirs[name]+strings.TrimLeft(f, "-+"))
	}
	switch name {
	case "ProtectSystem":
		s.system = value
	case "ProtectHome":
		s.home = value
	case "PrivateTmp":
		s.tmp = value != "no" && value != ""
	case "ReadOnlyPaths":
		s.readOnly = paths
	case "InaccessiblePaths":
		s.inaccessible = paths
	case "ReadWritePaths", "StateDirectory", "CacheDirectory", "LogsDirectory", "RuntimeDirectory":
		s.readWrite = append(s.readWrite, paths...)
	}
}

// Forbids names the setting that keeps a service from writing below dir, and the one that
// allows it; both are empty if it may, there or in a part of it. real follows symbolic
// links, as systemd does.
func (u Unit) Forbids(dir string, real func(string) string) (setting, remedy string) {
	s := u.sandbox
	dir = path.Clean(dir)
	allow := "ReadWritePaths=-" + dir
	dir = real(dir)
	in := func(parents ...string) int { // how long the longest of them is that dir lies in
		n := 0
		for _, p := range parents {
			if p = real(path.Clean(p)); p == "/" || dir == p || strings.HasPrefix(dir, p+"/") {
				n = max(n, len(p))
			}
		}
		return n
	}
	for _, p := range s.readWrite {
		if strings.HasPrefix(real(path.Clean(p)), dir+"/") {
			return "", ""
		}
	}
	writable := in(s.readWrite...)
	switch {
	case s.tmp && in("/tmp", "/var/tmp") > 0:
		return "PrivateTmp=yes", "PrivateTmp=no"
	case in(s.inaccessible...) > writable:
		return "InaccessiblePaths", "InaccessiblePaths="
	case in(s.readOnly...) > writable:
		return "ReadOnlyPaths", allow
	case writable > 0:
		return "", ""
	case s.home != "" && s.home != "no" && in("/home", "/root", "/run/user") > 0:
		return "ProtectHome=" + s.home, "ProtectHome=no"
	case s.system == "strict" && in("/dev", "/proc", "/sys") == 0,
		s.system == "full" && in("/usr", "/boot", "/efi", "/etc") > 0,
		s.system == "yes" && in("/usr", "/boot", "/efi") > 0:
		return "ProtectSystem=" + s.system, allow
	}
	return "", ""
}

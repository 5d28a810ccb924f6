package machines

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// basePackages are on every system, in addition to Debian's essential packages.
var basePackages = []string{"adduser", "apt", "iproute2", "mount"}

// baseScript creates what no package lists among its files.
const baseScript = `mkdir -p /sys /dev /run /tmp /root /var/tmp /var/log/apt /var/lib/apt/lists/partial /var/cache/apt/archives/partial
chmod 1777 /tmp /var/tmp
for d in "null 3" "zero 5" "urandom 9"; do set -- $d; [ -e /dev/$1 ] || mknod -m 666 /dev/$1 c 1 $2; done
ldconfig
dpkg --configure -a
[ -e /usr/bin/awk ] || update-alternatives --install /usr/bin/awk awk /usr/bin/mawk 5`

// unpackBase fills dir with the base system and the given packages, or with the archive that INSTALL_ROOT names.
func unpackBase(dir string, packages []string) error {
	if err := os.MkdirAll(filepath.Join(dir, "proc"), 0o755); err != nil {
		return err
	}
	if archive := os.Getenv("INSTALL_ROOT"); archive != "" {
		return RunOnHost("tar", "-C", dir, "--exclude=./dev/*", "-xf", archive)
	}
	return copyBase(dir, packages)
}

// copyBase copies the packages from the host by dpkg's file lists.
func copyBase(dir string, more []string) error {
	names, err := closure(more)
	if err != nil {
		return err
	}
	for _, d := range []string{"usr/bin", "usr/sbin", "usr/lib", "var/lib/dpkg/info", "var/lib/dpkg/updates", "var/lib/dpkg/triggers", "etc/alternatives"} {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
			return err
		}
	}
	// No package lists the links of a merged /usr.
	links := map[string]string{}
	for _, d := range []string{"bin", "sbin", "lib", "lib32", "lib64", "libx32"} {
		if to, err := os.Readlink("/" + d); err == nil {
			links["/"+d] = to
			if err := os.Symlink(to, filepath.Join(dir, d)); err != nil {
				return err
			}
		}
	}
	real := func(path string) string {
		top, rest, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
		if to, ok := links["/"+top]; ok {
			return "/" + to + "/" + rest
		}
		return path
	}
	list, err := exec.Command("dpkg-query", append([]string{"--listfiles"}, names...)...).Output()
	if err != nil {
		return fmt.Errorf("list the files of the packages: %w", err)
	}
	var files []string
	for f := range strings.Lines(string(list)) {
		f = strings.TrimSpace(f)
		if !strings.HasPrefix(f, "/") || links[f] != "" || f == "/." || unneeded(f) {
			continue
		}
		if _, err := os.Lstat(f); err == nil {
			files = append(files, "."+real(f))
		}
	}
	info, _ := filepath.Glob("/var/lib/dpkg/info/*")
	for _, f := range info {
		if slices.Contains(names, packageName(strings.TrimSuffix(filepath.Base(f), filepath.Ext(f)))) {
			files = append(files, "."+f)
		}
	}
	files = append(files, "./usr/bin/sh", "./var/lib/dpkg/info/format")
	slices.Sort(files)
	files = slices.Compact(files)
	pipe := exec.Command("sh", "-c", `tar -C / --no-recursion -T - -cf - | tar -C "$1" -xf -`, "sh", dir)
	pipe.Stdin = strings.NewReader(strings.Join(files, "\n") + "\n")
	if out, err := pipe.CombinedOutput(); err != nil {
		return fmt.Errorf("copy: %w: %s", err, out)
	}
	status, err := exec.Command("dpkg-query", append([]string{"--status"}, names...)...).Output()
	if err != nil {
		return err
	}
	write := map[string]string{
		"/var/lib/dpkg/status": string(status), "/var/lib/dpkg/available": "", "/var/lib/dpkg/diversions": "", "/var/lib/dpkg/statoverride": "",
		"/etc/hosts": "127.0.0.1 localhost\n", "/etc/shadow": "", "/etc/gshadow": "",
	}
	for to, from := range map[string]string{"/etc/passwd": "/usr/share/base-passwd/passwd.master", "/etc/group": "/usr/share/base-passwd/group.master"} {
		data, err := os.ReadFile(from)
		if err != nil {
			return err
		}
		write[to] = string(data)
	}
	for name, text := range write {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			return err
		}
	}
	for link, to := range map[string]string{"var/run": "/run", "var/lock": "/run/lock"} {
		_ = os.Remove(filepath.Join(dir, link))
		if err := os.Symlink(to, filepath.Join(dir, link)); err != nil {
			return err
		}
	}
	return nil
}

// unneeded reports whether a file is documentation or a translation, which no test reads.
func unneeded(file string) bool {
	return slices.ContainsFunc([]string{"doc/", "man/", "locale/", "info/", "zoneinfo/right/", "lintian/"}, func(d string) bool {
		return strings.HasPrefix(file, "/usr/share/"+d)
	}) || strings.Contains(file, "/gconv/")
}

// closure returns the essential packages, the base packages, the given ones, and all their dependencies.
func closure(more []string) ([]string, error) {
	out, err := exec.Command("dpkg-query", "-W", "-f", "${db:Status-Status}\t${Package}\t${Essential}\t${Pre-Depends}, ${Depends}\t${Provides}\n").Output()
	if err != nil {
		return nil, err
	}
	needs, provides := map[string]string{}, map[string]string{}
	todo := append(slices.Clone(basePackages), more...)
	for line := range strings.Lines(string(out)) {
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if f[0] != "installed" {
			continue
		}
		needs[f[1]] = f[3]
		for p := range strings.SplitSeq(f[4], ",") {
			if p = packageName(p); p != "" {
				provides[p] = f[1]
			}
		}
		if f[2] == "yes" {
			todo = append(todo, f[1])
		}
	}
	var names []string
	for len(todo) > 0 {
		name := todo[0]
		todo = todo[1:]
		if slices.Contains(names, name) {
			continue
		}
		if _, ok := needs[name]; !ok {
			return nil, fmt.Errorf("the package %s is not installed on the host", name)
		}
		names = append(names, name)
		for group := range strings.SplitSeq(needs[name], ",") {
			for alternative := range strings.SplitSeq(group, "|") {
				p := packageName(alternative)
				if _, ok := needs[p]; !ok {
					p = provides[p]
				}
				if p != "" {
					todo = append(todo, p)
					break
				}
			}
		}
	}
	slices.Sort(names)
	return names, nil
}

// packageName returns the name in a relation such as "libc6:any (>= 2.34)".
func packageName(s string) string {
	s, _, _ = strings.Cut(strings.TrimSpace(s), " ")
	s, _, _ = strings.Cut(s, ":")
	return s
}

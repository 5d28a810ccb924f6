package systemd

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// skipRedirect are the variables that keep an init script from handing over: those of Debian,
// of the RHEL family and of SUSE.
var skipRedirect = []string{"SYSTEMCTL_SKIP_REDIRECT", "_SYSTEMCTL_SKIP_REDIRECT", "SYSTEMD_NO_WRAP"}

// OwnWork is the environment in which an init script does its work itself.
func OwnWork() []string {
	var env []string
	for _, name := range skipRedirect {
		env = append(env, name+"=1")
	}
	return env
}

// SaysDead judges a status run of an init script: by the rules of LSB 1, 2 and 3 are said of what
// does not run. Those that know no status end with one of them as well, and say how they are used.
func SaysDead(exit int, text string) bool {
	return exit >= 1 && exit <= 3 && !strings.Contains(strings.ToLower(text), "usage:")
}

// InitDir is where init scripts are.
const InitDir = "/etc/init.d"

// HandsOver finds the unit to which an init script leaves start, stop and status: the
// functions that Debian's, SUSE's and the RHEL family's scripts read call systemctl
// where systemd runs. path is the script as it is called, perhaps a link to one in
// dir. Empty: the script does its work itself.
func HandsOver(path, dir string, env []string) string {
	if slices.ContainsFunc(env, func(kv string) bool {
		name, value, _ := strings.Cut(kv, "=")
		return value != "" && slices.Contains(skipRedirect, name)
	}) {
		return ""
	}
	real, err := filepath.EvalSymlinks(path)
	if err != nil {
		return ""
	}
	if initd, err := filepath.EvalSymlinks(dir); err != nil || filepath.Dir(real) != initd {
		return ""
	}
	text := readScript(real)
	line, _, _ := strings.Cut(text, "\n")
	if !strings.Contains(line, "init-d-script") && !redirects(text, 3) {
		return ""
	}
	return UnitName(strings.TrimSuffix(filepath.Base(path), ".sh")+".service", nil)
}

// IsLSB tells whether an init script follows the rules of LSB: its first argument is the
// operation.
func IsLSB(path string) bool { return strings.Contains(readScript(path), "### BEGIN INIT INFO") }

// redirects: one of the files that a script reads has the functions that hand over.
func redirects(text string, depth int) bool {
	for _, file := range sourced(text) {
		lib := readScript(file)
		if strings.Contains(lib, "systemctl_redirect") || strings.Contains(lib, "_use_systemctl") || file == "/etc/rc.status" && strings.Contains(lib, "systemctl") {
			return true
		}
		if depth > 1 && redirects(lib, depth-1) {
			return true
		}
	}
	return false
}

// sourced are the files that a shell script reads, as far as it names them in full or by a variable that it has set
// to a full name, as the functions of Debian's PostgreSQL do. The functions of LSB read all files of their own directory.
func sourced(text string) []string {
	var files []string
	variables := map[string]string{}
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) > 0 {
			if name, value, ok := strings.Cut(words[0], "="); ok {
				variables[name] = strings.Trim(value, `"';`)
			}
		}
		for i, w := range words {
			if (w != "." && w != "source") || i+1 == len(words) {
				continue
			}
			file := os.Expand(strings.Trim(words[i+1], `"';)`), func(name string) string { return cmp.Or(variables[name], "$") })
			if !strings.HasPrefix(file, "/") || slices.Contains(files, file) {
				continue
			}
			files = append(files, file)
			if strings.HasSuffix(file, "/lsb/init-functions") {
				hooks, _ := filepath.Glob(file + ".d/*")
				files = append(files, hooks...)
			}
		}
	}
	return files
}

// maxScript bounds what is read of a script.
const maxScript = 256 << 10

func readScript(path string) string {
	fi, err := os.Stat(path)
	if err != nil || !fi.Mode().IsRegular() || fi.Size() > maxScript {
		return ""
	}
	data, _ := os.ReadFile(path)
	return string(data)
}

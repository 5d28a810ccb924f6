package audit

import (
	"cmp"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/service/samefiles"
)

var (
	// settingsDirs hold settings, and the programs that the operator has installed as single files.
	settingsDirs = []string{"/etc", "/usr/local/etc", "/usr/local/bin", "/usr/local/sbin"}
	packageDirs  = []string{"/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64", "/usr/libexec", "/usr/share", "/bin", "/sbin", "/lib", "/etc/init.d"}
	// commonDirs have one file for each of many services.
	commonDirs = []string{"/etc/default", "/etc/sysconfig", "/etc/pam.d", "/etc/sasl2"}
	// unusedFile matches examples, and what is used only through a link.
	unusedFile = regexp.MustCompile(`(?i)[-./]available/|^/etc/pam\.d/|readme|\.(proto|dist|orig|example|sample|template|md)$`)
)

// findFiles sets files and mentioned.
func (d *discovery) findFiles() {
	paths := slices.Concat(d.packagedFiles(), d.s.unit.list("EnvironmentFiles"))
	for _, name := range d.s.unit.list("ConfigurationDirectory") {
		paths = append(paths, "/etc/"+name)
	}
	for _, name := range d.names {
		for _, pattern := range []string{"/etc/?", "/etc/?.conf", "/etc/?.d", "/etc/default/?", "/etc/sysconfig/?", "/usr/local/etc/?", "/usr/local/etc/?.conf"} {
			paths = append(paths, strings.Replace(pattern, "?", name, 1))
			if d.s.instance != "" {
				paths = append(paths, strings.Replace(pattern, "?", name+"-"+d.s.instance, 1))
			}
		}
	}
	for _, name := range d.arguments {
		if services.Within(name, settingsDirs...) {
			paths = append(paths, name)
		}
	}
	d.take(paths...)
	for read := []string(nil); len(read) < len(d.files); { // A file may include another one.
		unread := slices.Clone(d.files[len(read):])
		read = append(read, unread...)
		d.eachLine(unread, func(_, line string) { d.follow(line) })
	}
	slices.Sort(d.files)
	d.files = outermost(d.files)
}

// packagedFiles returns what the package has in /etc. It leaves out the files that it adds to the settings of other programs,
// which are named after the package and lie in a subdirectory.
func (d *discovery) packagedFiles() (paths []string) {
	for _, file := range d.pkg.Files {
		parts := strings.SplitN(file, "/", 4)
		if len(parts) < 3 || parts[1] != "etc" || d.isDir(file) && len(parts) > 3 {
			continue
		}
		switch top := "/etc/" + parts[2]; {
		case slices.Contains(commonDirs, top), len(parts) == 3 && !d.isDir(file):
			paths = append(paths, file)
		case len(parts) == 3 && d.isNamedIn(top), len(parts) > 3 && (!strings.Contains(parts[3], "/") || !d.isNamedIn(parts[3])):
			paths = append(paths, top)
		}
	}
	return paths
}

func (d *discovery) isNamedIn(text string) bool {
	return slices.ContainsFunc(d.names, func(name string) bool { return strings.Contains(text, name) })
}

// take adds the paths that exist, and that all nodes can share.
func (d *discovery) take(paths ...string) {
	for _, name := range paths {
		if !path.IsAbs(name) || services.Within(name, d.files...) || !d.isShareable(name) {
			continue
		}
		target := d.resolve(name).path
		info, err := os.Stat(d.Root + target)
		if err == nil && d.isShareable(target) && (info.IsDir() || info.Mode().IsRegular() && info.Size() <= samefiles.MaxFileSize) {
			d.files = append(d.files, name)
		}
	}
}

func (d *discovery) isShareable(name string) bool {
	return !services.BelongsToNode(name) && !slices.Contains(settingsDirs, name) && !nodeCertificate.MatchString(name) && !generatedKey.MatchString(name) &&
		!services.Within(name, services.Volatile...) && !services.Within(name, packageDirs...) && !strings.ContainsAny(name, "*?[\\")
}

// follow takes the settings, lookup tables and certificates that a line names.
func (d *discovery) follow(line string) {
	for _, name := range pathsIn(line) {
		if slices.Contains(d.mentioned, name) {
			continue
		}
		d.mentioned = append(d.mentioned, name)
		if m := certbotLineage.FindStringSubmatch(d.resolve(name).path); m != nil {
			d.take(d.lineage(m[1])...)
		} else if services.Within(name, "/etc", "/usr/local/etc") && (!d.isDir(name) || d.isNamedIn(name)) {
			d.take(name, name+".db", name+".lmdb", name+".cdb")
		} else if aboutTLS.MatchString(line) && !services.Within(name, "/var") {
			if text, _ := d.read(name); strings.Contains(text, "-----BEGIN ") {
				d.take(name)
			}
		}
	}
}

var commentLine = regexp.MustCompile(`^\s*(#|;|//|--)`)

// eachLine passes the settings in the text files below some paths to visit. It leaves out comments and scripts.
func (d *discovery) eachLine(paths []string, visit func(file, line string)) {
	left := 5000
	for _, top := range paths {
		root := d.Root + d.resolve(top).path
		_ = filepath.WalkDir(root, func(name string, e fs.DirEntry, err error) error { // What cannot be read names nothing.
			file := top + name[len(root):]
			if left--; left < 0 {
				return fs.SkipAll
			} else if err != nil || e.IsDir() || unusedFile.MatchString(file) || samefiles.IsLeftover(e.Name()) || !d.isShareable(d.resolve(file).path) {
				return nil
			}
			if text, _ := d.read(file); !strings.HasPrefix(text, "#!") && !strings.Contains(text, "\x00") {
				for line := range strings.Lines(text) {
					if !commentLine.MatchString(line) {
						visit(file, line)
					}
				}
			}
			return nil
		})
	}
}

// personal returns the files that have this node's name or one of its addresses as a whole word.
func (d *discovery) personal(paths []string) (list []services.Personal) {
	if d.Identity == nil {
		return nil
	}
	var words []string
	for _, word := range d.Identity() {
		words = append(words, regexp.QuoteMeta(word))
	}
	own := regexp.MustCompile(`(?i)(?:^|[^\w./-]|//)(` + cmp.Or(strings.Join(words, "|"), `\b\B`) + `)(?:$|[^\w-])`)
	d.eachLine(paths, func(file, line string) {
		for _, m := range own.FindAllStringSubmatch(line, -1) {
			if p := (services.Personal{File: file, Word: strings.ToLower(m[1])}); !slices.Contains(list, p) {
				list = append(list, p)
			}
		}
	})
	return list
}

// unpackaged returns the files on the command line that no package provides, and that are not taken. They belong to an
// installation whose extent only the operator knows.
func (d *discovery) unpackaged() (list []string) {
	for _, name := range pathsIn(" " + strings.Join(d.s.unit.command(), " ")) {
		installed := services.Within(name, "/opt", "/srv", "/home", "/root", "/usr/local", "/var/www") && d.exists(name) && !d.isDir(name)
		if installed && !services.Within(name, d.files...) && !slices.Contains(d.pkg.Files, name) && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list
}

package audit

import (
	"cmp"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// webRoots returns the document roots and aliases of Apache or nginx, and the directories to which links in them lead.
// It reads their files, because apachectl -S omits the roots of
// virtual hosts, and nginx -T creates files.
func (a *audit) webRoots(s service) (list []location, err error) {
	base, file := a.webFile(s)
	if !a.exists(file) {
		return nil, nil
	}
	var conf settings
	err = a.load(&conf, file, webSyntax(base, webDirective))
	for _, dir := range slices.Sorted(maps.Keys(conf.values)) {
		if v := conf.values[dir]; !isAlias(v.value) || a.exists(dir) && !isScratch(dir) {
			list = append(list, location{dir: path.Clean(dir), source: v.value + " in " + v.file, served: true})
		}
	}
	for _, root := range list {
		for _, link := range a.linksIn(root.dir) {
			if to := a.resolve(link).path; a.isDir(to) && !isSystemDir(to) && !isScratch(to) && !within(a.resolve(root.dir).path, to) {
				list = append(list, location{dir: to, source: "the link " + link, served: true})
			}
		}
	}
	return list, err
}

func isAlias(directive string) bool { return strings.Contains(strings.ToLower(directive), "alias") }

// isScratch reports whether each node fills a directory by itself.
func isScratch(dir string) bool {
	return services.Within(dir, "/var/cache", "/var/log", "/var/lib/letsencrypt")
}

// linksIn returns the symbolic links among the first entries of a directory, which may have millions of uploads.
func (a *audit) linksIn(dir string) (links []string) {
	if !path.IsAbs(dir) || !a.isDir(dir) {
		return nil
	}
	f, err := os.OpenFile(filepath.Clean(a.Root+a.resolve(dir).path), os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	entries, _ := f.ReadDir(1000)
	for _, e := range entries {
		if e.Type() == fs.ModeSymlink {
			links = append(links, path.Join(dir, e.Name()))
		}
	}
	slices.Sort(links)
	return links
}

// applicationConfig returns /etc/NAME for each application that is served from a path with NAME in it, and has a link to there.
// Packages lay themselves out like that. Another directory in /etc may have to differ between the nodes.
func (a *audit) applicationConfig(s service) (dirs []string) {
	roots, _ := a.webRoots(s)
	for _, root := range roots {
		for _, link := range a.linksIn(root.dir) {
			to, inEtc := strings.CutPrefix(a.resolve(link).path, "/etc/")
			if name, _, _ := strings.Cut(to, "/"); inEtc && strings.Contains(root.dir+"/", "/"+name+"/") {
				dirs = append(dirs, "/etc/"+name)
			}
		}
	}
	return dirs
}

// webFile returns the directory of relative paths, and the main configuration file.
func (a *audit) webFile(s service) (base, file string) {
	if !s.is("apache") {
		return path.Dir(nginxFile(s)), nginxFile(s)
	}
	if base = strings.TrimSuffix("/etc/apache2-"+s.instance, "-"); a.exists(base + "/apache2.conf") {
		return base, base + "/apache2.conf"
	}
	return "/etc/httpd", "/etc/httpd/conf/" + cmp.Or(s.instance, "httpd") + ".conf"
}

func nginxFile(s service) string { return cmp.Or(s.unit.option("-c"), "/etc/nginx/nginx.conf") }

var webDirective = regexp.MustCompile(`(?i)(?:^|[;{}])\s*(include|includeoptional|root|(?:virtual)?documentroot|(?:script)?alias(?:match)?)\s+((?:"[^"]*"|'[^']*'|[^;])+)`)

var quotedOrComment = regexp.MustCompile(`(?m)("[^"\n]*"|'[^'\n]*')|(^|[\s;{}])#.*`)

// withoutComments takes the text of a web or mail server. A # within a word or in quotes belongs to the value.
func withoutComments(text string) string { return quotedOrComment.ReplaceAllString(text, "$1$2") }

var escapedOrComment = regexp.MustCompile(`("[^"\n]*"|'[^'\n]*'|\\.)|#.*`)

// readFor returns a file for withoutComments. HAProxy also begins a comment within a word.
func (a *audit) readFor(s service, file string) string {
	text, _ := a.read(file)
	if s.is("haproxy") {
		return escapedOrComment.ReplaceAllString(text, "$1")
	}
	return text
}

// webSyntax reads the files of both servers. A directive can occur often, so each path becomes the name of a setting.
func webSyntax(base string, directive *regexp.Regexp) syntax {
	return func(text string, set func(name, value string), include func(pattern string)) {
		for line := range strings.Lines(withoutComments(strings.ReplaceAll(text, "\\\n", " "))) {
			for _, m := range directive.FindAllStringSubmatch(line, -1) {
				words := splitWords(m[2])
				if len(words) == 0 {
					continue
				}
				value := words[0]
				if isAlias(m[1]) { // Apache may have the URL first.
					value = words[len(words)-1]
				}
				if !strings.HasPrefix(strings.ToLower(m[1]), "include") {
					set(fixedPart(value), m[1])
					continue
				}
				if strings.HasSuffix(value, "/") {
					value += "*"
				}
				if !path.IsAbs(value) {
					value = path.Join(base, value)
				}
				include(value)
			}
		}
	}
}

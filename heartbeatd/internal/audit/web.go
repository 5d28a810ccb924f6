package audit

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// webRoots returns the document roots of Apache or nginx. It reads their files, because apachectl -S omits the roots of
// virtual hosts, and nginx -T creates files.
func (a *audit) webRoots(s service) (list []location, err error) {
	base, file := a.webFile(s)
	if !a.exists(file) {
		return nil, nil
	}
	var conf settings
	err = a.load(&conf, file, webSyntax(base, webDirective))
	for _, dir := range slices.Sorted(maps.Keys(conf.values)) {
		list = append(list, location{dir: dir, source: conf.values[dir].value + " in " + conf.values[dir].file, served: true})
	}
	return list, err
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

var webDirective = regexp.MustCompile(`(?i)(?:^|[;{}])\s*(include|includeoptional|root|(?:virtual)?documentroot)\s+([^;]+)`)

// webSyntax reads the files of both servers. A directive can occur often, so each path becomes the name of a setting.
func webSyntax(base string, directive *regexp.Regexp) syntax {
	return func(text string, set func(name, value string), include func(pattern string)) {
		for line := range strings.Lines(text) {
			line, _, _ = strings.Cut(line, "#")
			for _, m := range directive.FindAllStringSubmatch(line, -1) {
				value := firstValue(m[2])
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

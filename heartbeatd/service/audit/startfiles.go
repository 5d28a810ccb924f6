package audit

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// StartFiles returns the keys, certificates and log directories that a service's configuration names, and without which
// it does not start.
// A configuration that cannot be read names nothing.
func (h *Host) StartFiles(word string) []services.Need {
	a, s := h.examine(word)
	return a.startFiles(s)
}

func (a *audit) startFiles(s service) (list []services.Need) {
	conf, _ := a.settings(s)
	var owner unix.Stat_t // PostgreSQL opens its files as the user that owns the instance.
	add := func(kind services.NeedKind, name string) {
		if path.IsAbs(name) && !strings.Contains(name, "$") && (kind != services.NeedsDirectory || s.unit["LogsDirectory"] == "") {
			list = append(list, services.Need{Unit: s.name(), Kind: kind, Name: name, UID: owner.Uid, GID: owner.Gid})
		}
	}
	addFiles := func(names ...string) {
		for _, name := range names {
			add(services.NeedsFile, conf.values[name].value)
		}
	}
	switch {
	case s.is("postgresql"):
		dirs, _ := a.clusters(s)
		for _, dir := range dirs {
			conf, owner = settings{}, unix.Stat_t{}
			_ = unix.Stat(a.Root+dir+"/postgresql.conf", &owner)
			_ = a.load(&conf, dir+"/postgresql.conf", parsePostgres)
			if slices.Contains([]string{"on", "true", "yes", "1"}, strings.ToLower(conf.values["ssl"].value)) {
				addFiles("ssl_cert_file", "ssl_key_file", "ssl_ca_file")
			}
			addFiles("hba_file")
			for dir := range strings.SplitSeq(conf.values["unix_socket_directories"].value, ",") {
				add(services.NeedsDirectory, strings.Trim(dir, `" `))
			}
		}
	case s.is("redis"):
		if cmp.Or(conf.values["tls-port"].value, "0") != "0" {
			addFiles("tls-cert-file", "tls-key-file", "tls-ca-cert-file")
		}
		addFiles("aclfile")
		add(services.NeedsDirectory, path.Dir(conf.values["logfile"].value))
	case s.is("mariadb"):
		addFiles("ssl_cert", "ssl_key", "ssl_ca", "file_key_management_filename")
	case s.is("nginx"), s.is("apache"):
		base, file := a.webFile(s)
		_ = a.load(&conf, file, func(text string, set func(name, value string), include func(pattern string)) {
			text = moduleSection.ReplaceAllStringFunc(text, func(section string) string {
				load := moduleSection.FindStringSubmatch(section)[1] + ".load"
				if a.exists(base+"/mods-available/"+load) && !a.exists(base+"/mods-enabled/"+load) {
					return ""
				}
				return section
			})
			webSyntax(base, webStartDirective)(optionalSection.ReplaceAllString(text, ""), set, include)
		})
		for _, name := range slices.Sorted(maps.Keys(conf.values)) {
			if strings.HasSuffix(strings.ToLower(conf.values[name].value), "log") {
				add(services.NeedsDirectory, path.Dir(name))
			} else if !generatedKey.MatchString(name) {
				add(services.NeedsFile, name)
			}
		}
	}
	return list
}

var (
	webStartDirective = regexp.MustCompile(`(?i)(?:^|[;{}])\s*(include(?:optional)?|ssl_certificate(?:_key)?|ssl_dhparam|ssl(?:ca)?certificate(?:key|chain)?file|` +
		`(?:error_?|access_|custom)log)\s+("[^"]*"|'[^']*'|[^;\s]+)`)
	// Apache may skip these sections, so it can start without the files that they name.
	optionalSection = regexp.MustCompile(`(?ism)^\s*(?:<IfFile.*?</IfFile>|<IfDefine.*?</IfDefine>|<IfModule\s+!.*?</IfModule>|<Macro.*?</Macro>)`)
	moduleSection   = regexp.MustCompile(`(?ism)^\s*<IfModule\s+(?:mod_)?(\w+)(?:\.c|_module)\s*>.*?</IfModule>`)
	// httpd-init.service creates these files before the first start.
	generatedKey = regexp.MustCompile(`^/etc/pki/tls/\w+/localhost\.(crt|key)$`)
)

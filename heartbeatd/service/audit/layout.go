package audit

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// examine looks at a service that need not be in haresources yet.
func (h *Host) examine(word string) (*audit, service) {
	a := &audit{Host: h}
	return a, a.service(entry{Resource: config.ParseResource(word, config.Env{})})
}

// Layout examines how the service behind a word of haresources is set up on the host.
// For a known service that is not installed, it returns the stock layout.
func (h *Host) Layout(word string) services.Layout {
	a, s := h.examine(word)
	l := services.StockLayout(word)
	switch {
	case s.Spec().GuestDir() != "":
		return services.Layout{Data: []string{s.Spec().GuestDir()}}
	case !s.Spec().RunsProgram(), services.IsTrigger(word), s.stock != nil && s.stock.StatusIsEnough:
		return services.Layout{Refusal: l.Refusal}
	case s.stock == nil || s.custom: // The status of a script or an agent is its own check.
		l.Monitor, l.With = "", a.triggers(s)
		l.Gaps = services.Gaps{Data: s.Spec().DataParam == "", Config: len(l.Config) == 0, Check: !s.custom}
		if s.unit != nil {
			l.Data, _ = a.dataDirs(s)
			a.discover(s).complete(&l)
		}
		l.Unknown = l.Gaps.Explain(word)
		return l
	}
	l.Monitor, l.With = a.monitor(s), append(a.with(s), a.triggers(s)...)
	gaps := services.Gaps{Check: l.Monitor == ""}
	if paths := a.configPaths(s); len(paths) > 0 || s.unit != nil {
		// A stock path that is missing beside others, such as /etc/exports.d, may be created later.
		if l.Config = paths; slices.ContainsFunc(s.stock.Config, a.exists) {
			l.Config = outermost(slices.Concat(s.stock.Config, paths))
		}
		gaps.Config = len(paths) == 0 && s.unit.variable("PGDATA") == "" // PGDATA contains the configuration.
		if len(s.stock.Data) > 0 {
			l.Data, gaps.Data = a.dataDirs(s)
		}
		l.Config = slices.DeleteFunc(l.Config, func(p string) bool { return services.Within(p, l.Data...) })
		l.Needs = slices.DeleteFunc(a.startFiles(s), func(n services.Need) bool { return !a.exists(n.Name) })
	}
	if l.PrepareText = a.preparation(s); l.PrepareText != "" {
		l.Prepare = services.PrepareScript(word)
	}
	l.Gaps, l.Unknown = gaps, gaps.Explain(word)
	return l
}

// dataDirs returns the directories that a setup may move to the mirror without being told to.
func (a *audit) dataDirs(s service) (dirs []string, incomplete bool) {
	list, err := a.locations(s)
	list = a.withObserved(s, list)
	var stockDirs []string
	if s.stock != nil {
		stockDirs = slices.Concat(s.stock.Data, s.stock.MoreData)
	}
	if len(list) == 0 && len(stockDirs) > 0 && !s.is("nginx") && !s.is("apache") {
		list = []location{{dir: stockDirs[0]}}
	}
	for _, l := range list {
		if !path.IsAbs(l.dir) {
			incomplete = true
			continue
		}
		dir := a.resolve(l.dir).path
		for _, stock := range stockDirs { // The whole stock directory also covers what is added to it later.
			if stock = a.resolve(stock).path; within(dir, stock) && stock != "/home" {
				dir = stock
			}
		}
		if isFile := l.file || l.served && a.exists(dir) && !a.isDir(dir); !isFile && !isSystemDir(dir) && !a.holdsSSHKeys(dir) && !(catalog.FS{Type: a.mountOf(dir).Type}).IsShared() {
			dirs = append(dirs, dir)
		}
	}
	return outermost(dirs), incomplete || err != nil
}

// isSystemDir reports whether a directory belongs to the node, so that no mount of the cluster may replace it.
func isSystemDir(dir string) bool {
	trees := strings.Fields("/bin /boot /dev /etc /lib /media /proc /root /run /sbin /sys /tmp /usr /var/tmp")
	return slices.Contains(strings.Fields("/ /var /var/cache /var/lib /var/log /var/spool"), dir) ||
		slices.ContainsFunc(trees, func(tree string) bool { return within(dir, tree) }) && !strings.HasPrefix(dir, "/usr/local/")
}

// outermost replaces each path by the outermost one that contains it, and removes repetitions.
func outermost(paths []string) (list []string) {
	for _, p := range paths {
		for _, other := range paths {
			if within(p, other) {
				p = other
			}
		}
		if !slices.Contains(list, p) {
			list = append(list, p)
		}
	}
	return list
}

// configPaths returns the configuration of a known service that exists on the host.
func (a *audit) configPaths(s service) []string {
	paths := slices.Concat(s.stock.Config, s.stock.MoreConfig)
	conf, _ := a.settings(s)
	for _, v := range conf.values {
		if path.IsAbs(v.file) {
			paths = append(paths, v.file)
		}
	}
	// MariaDB cannot read encrypted tables or logs without its keys.
	paths = append(paths, conf.values["file_key_management_filename"].value, conf.values["aclfile"].value)
	if file, ok := strings.CutPrefix(conf.values["file_key_management_filekey"].value, "FILE:"); ok {
		paths = append(paths, file)
	}
	if s.is("apache") && s.instance != "" {
		paths = append(paths, "/etc/apache2-"+s.instance)
	}
	paths = append(paths, a.certificates(s, paths)...)
	if s.is("apache") || s.is("nginx") {
		paths = append(paths, a.applicationConfig(s)...)
	}
	slices.Sort(paths)
	return outermost(slices.DeleteFunc(paths, func(p string) bool { return !path.IsAbs(p) || !a.exists(p) }))
}

func (a *audit) helper() string {
	return path.Join(cmp.Or(a.HelperDir, path.Dir(services.Helper)), path.Base(services.Helper))
}

// monitor returns the options and the check for a known service.
func (a *audit) monitor(s service) string {
	return strings.Replace(s.stock.MonitorOf(s.Raw), services.Helper, a.helper(), 1)
}

// with returns the services that use the data of s, and either run or have been stopped by a setup.
func (a *audit) with(s service) (words []string) {
	for _, word := range s.stock.With {
		if u := a.loaded(word + ".service"); u["Id"] == word+".service" && (u["ActiveState"] == "active" || len(a.guards(u)) > 0) {
			words = append(words, word)
		}
	}
	return words
}

// triggers returns the socket, timer and path units that start a service now or after a boot. It may not work without them.
func (a *audit) triggers(s service) []string {
	return slices.DeleteFunc(s.unit.list("TriggeredBy"), func(name string) bool {
		u := a.loaded(name)
		return !services.IsTrigger(name) || u["ActiveState"] != "active" && !u.enabled()
	})
}

package audit

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/writes"
)

// location is a directory in which a service keeps data.
type location struct {
	dir      string
	source   string // the setting that names it
	optional bool   // the service may keep nothing of value there
	served   bool   // the service may only read it, so a copy on each node can be enough
	file     bool   // dir is a single file
	guide    string // the end of the remedy, if no setting names the directory
}

var errUnknownService = errors.New("hb check cannot read the configuration of this service")

// locations returns where a service keeps its data. With an error, the list is incomplete.
func (a *audit) locations(s service) ([]location, error) {
	spec := s.Spec()
	if name := spec.DataParam; name != "" {
		dir := spec.Params[name]
		switch {
		case dir == "":
			return nil, fmt.Errorf("the parameter %s is not set", name)
		case name == "pgdata":
			return a.postgresLinks(location{dir: dir, source: "the parameter pgdata"})
		}
		return []location{{dir: dir, source: "the parameter " + name}}, nil
	}
	name := strings.TrimSuffix(s.Script, ".service")
	if s.stock != nil {
		name = s.stock.Name
	}
	switch {
	case spec.Has(catalog.ExportsNFS):
		return a.exports()
	case s.Script == catalog.Compose && len(s.Args) > 0 && a.resolve(s.Args[0]).on != nil: // The script checks the volumes itself.
		return []location{{dir: s.Args[0], source: "its project directory"}}, nil
	case spec.GuestDir() != "": // checkGuest looks at the disks.
		return []location{{dir: spec.GuestDir(), source: "the guest's directory"}}, nil
	case services.IsTrigger(s.Raw), s.stock != nil && len(s.stock.Data) == 0:
		return nil, nil
	case s.custom: // A script can give the service any configuration file.
		return nil, errUnknownService
	case name == "postgresql":
		return a.postgres(s)
	case name == "mariadb":
		return a.mysql(s)
	case name == "redis":
		return a.redis(s)
	case name == "mosquitto":
		return a.mosquitto()
	case name == "cyrus":
		return a.cyrus(s)
	case name == "dovecot":
		return a.dovecot(s)
	case name == "samba":
		return a.samba(s)
	case name == "apache", name == "nginx":
		return a.webRoots(s)
	}
	var list []location
	for _, dir := range writes.StateDirs(s.unit["StateDirectory"]) {
		if s.unit["DynamicUser"] == "yes" { // systemd links to it, but only at the first start.
			dir = "/var/lib/private" + strings.TrimPrefix(dir, "/var/lib")
		}
		list = append(list, location{dir: dir, source: "StateDirectory of " + s.unit["Id"], optional: true})
	}
	if len(list) == 0 {
		return nil, errUnknownService
	}
	return list, nil
}

// checkData checks that the data of a service follows it to the next node, and is mounted before the service starts.
func (a *audit) checkData(s service) {
	var mounts []string
	for _, f := range a.filesystems {
		if f.group == s.group && f.moves() && !f.bind {
			mounts = append(mounts, f.dir)
		}
	}
	list, err := a.locations(s)
	if len(mounts) > 0 {
		list = a.withObserved(s, list)
	}
	for _, l := range list {
		if !path.IsAbs(l.dir) {
			err = fmt.Errorf("%s is the relative path %q", l.source, l.dir)
			continue
		}
		p := a.resolve(l.dir)
		what := fmt.Sprintf("%s keeps data in %s (%s)", s.name(), l.dir, l.source)
		if p.path != path.Clean(l.dir) {
			what = fmt.Sprintf("%s keeps data in %s (%s, which leads to %s)", s.name(), l.dir, l.source, p.path)
		}
		switch {
		case p.on != nil && p.on.moves():
			a.checkOrder(s, what, p)
		case p.on == nil && a.isShared(p.path), services.Within(l.dir, a.excluded()...), services.Within(p.path, a.excluded()...):
		case l.served:
			if len(mounts) > 0 && !isSystemDir(p.path) && !a.isListed(l.dir) {
				a.add(a.gapLevel(s), s.Pos, "move the files below "+strings.Join(mounts, " or ")+", or "+addLine(config.SameLine(l.dir)),
					"%s, which is neither on the mirror nor compared: after a failover from %s the service may serve other files", what, a.Name)
			}
		case len(mounts) > 0 && a.foresees:
			a.add(config.Fail, s.Pos, setupRemedy(l, p, mounts), "%s, which the mirror would not hold: after a failover from %s the service would run without this data", what, a.Name)
		case len(mounts) > 0:
			level := config.Fail
			if l.optional {
				level = config.Warn
			}
			a.add(level, s.Pos, "stop the service, move the data below "+strings.Join(mounts, " or ")+cmp.Or(l.guide, ", and set the new path on all nodes"),
				"%s, which is not on the mirror: after a failover from %s the service would run without this data", what, a.Name)
		case slices.ContainsFunc(a.mirrors, func(m mirror) bool { return m.by.group == s.group }):
			a.add(config.Warn, s.Pos, "add a Filesystem resource that mounts the mirror there", "%s on the local disk of %s, and the group does not mount its mirror", what, a.Name)
		case !l.optional:
			a.add(config.Info, s.Pos, "put the data on a mirror, unless the service replicates it by itself",
				"%s on the local disk of %s, so a failover does not take the data along", what, a.Name)
		}
	}
	if err == nil || len(mounts) == 0 {
		return
	}
	remedy := rootHint(err)
	if remedy == "" {
		remedy = "make sure that the data is below " + strings.Join(mounts, " or ") + ", and that the service is listed after that file system"
	}
	a.add(config.Info, s.Pos, remedy, "cannot tell on %s whether all data of %s is on the mirror: %v", a.Name, s.name(), err)
}

// setupRemedy is for hb init and hb add.
func setupRemedy(l location, p place, mounts []string) string {
	remedy := "name " + p.path + " after the disk, as in DISK:DIR,DIR"
	if l.guide != "" || isSystemDir(p.path) || l.file {
		remedy = "stop the service, move the data below " + strings.Join(mounts, " or ") + cmp.Or(l.guide, ", and set the new path on all nodes")
	}
	return remedy + "; if this data need not fail over, add --unmirrored=" + p.path
}

// name leaves out the arguments of a script, which can be long.
func (s service) name() string {
	switch {
	case s.Spec().IsOCF():
		return s.Spec().Name
	case s.custom:
		return s.Script
	}
	return s.Raw
}

// checkOrder checks that each file system on the way to the data is mounted before the service starts.
func (a *audit) checkOrder(s service, what string, p place) {
	for _, f := range p.needs {
		switch {
		case f.group == s.group && f.index < s.index:
			continue
		case f.group == s.group:
			a.add(config.Fail, s.Pos, "list "+s.name()+" after "+f.Raw, "%s, but is listed before the file system %s: it would start on the local disk instead of the mirror", what, f.dir)
		default:
			level := config.Fail
			if !a.conf.GroupsMoveAlone() && f.group < s.group && a.groups[f.group].Home == a.groups[s.group].Home { // They normally run together.
				level = config.Warn
			}
			a.add(level, s.Pos, "put the service and its file system into one group", "%s, but %s is mounted by another group, in line %d", what, f.dir, f.Pos.Line)
		}
		return
	}
}

// isShared reports whether a path is on shared or replicated storage that is mounted by other means than haresources.
func (a *audit) isShared(name string) bool {
	inner := a.mountOf(name)
	return catalog.FS{Type: inner.Type}.IsShared() || strings.HasPrefix(inner.Source, "/dev/drbd")
}

// mountOf returns the mounted file system that contains a path.
func (a *audit) mountOf(name string) (inner Mount) {
	for _, m := range a.Mounts {
		if within(name, m.Dir) && len(m.Dir) >= len(inner.Dir) {
			inner = m
		}
	}
	return inner
}

package audit

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// postgres returns the data of the PostgreSQL clusters that a resource starts.
func (a *audit) postgres(s service) (list []location, err error) {
	var dirs []string                                // those that have a postgresql.conf
	if dir := s.unit.variable("PGDATA"); dir != "" { // the RHEL family
		return a.postgresLinks(location{dir: dir, source: "PGDATA of " + s.unit["Id"]})
	} else if dirs, err = a.clusters(s); len(dirs) == 0 {
		return nil, cmp.Or(err, errors.New("/etc/postgresql has no cluster that starts automatically"))
	}
	for _, dir := range dirs {
		var conf settings
		if loadErr := a.load(&conf, dir+"/postgresql.conf", parsePostgres); loadErr != nil {
			err = cmp.Or(err, loadErr)
			continue
		}
		data := conf.location("data_directory")
		if data.dir == "" {
			data = location{dir: dir, source: "the directory of postgresql.conf"}
			if a.exists(dir + "/pgdata") {
				data = location{dir: dir + "/pgdata", source: "the link to the data directory"}
			}
		}
		more, linkErr := a.postgresLinks(data)
		list, err = append(list, more...), cmp.Or(err, linkErr)
	}
	return list, err
}

// clusters returns the configuration directories of the clusters that a resource starts on Debian.
func (a *audit) clusters(s service) ([]string, error) {
	if s.instance != "" {
		return []string{"/etc/postgresql/" + strings.Replace(s.instance, "-", "/", 1)}, nil
	}
	return a.autoClusters()
}

// autoClusters returns the configuration directories of the clusters that Debian's umbrella unit starts.
func (a *audit) autoClusters() (dirs []string, err error) {
	files, err := a.glob(services.ClusterFiles)
	for _, file := range files {
		dir := path.Dir(file)
		if text, _ := a.read(dir + "/start.conf"); services.AutoUnit(dir, text, a.exists) != "" {
			dirs = append(dirs, dir)
		}
	}
	return dirs, err
}

// postgresLinks returns a data directory, and the symbolic links in it to the write-ahead log and to tablespaces.
func (a *audit) postgresLinks(data location) ([]location, error) {
	list := []location{data}
	p := a.resolve(data.dir)
	if !p.visible() {
		return list, fmt.Errorf("the links to its write-ahead log and tablespaces cannot be read, because %s %w", data.dir, errNotMounted)
	}
	links, err := a.glob(data.dir + "/pg_tblspc/*")
	for _, link := range append(links, data.dir+"/pg_wal", data.dir+"/pg_xlog") {
		if !within(a.resolve(link).path, p.path) {
			source := "the write-ahead log"
			if path.Base(path.Dir(link)) == "pg_tblspc" {
				source = "a tablespace"
			}
			list = append(list, location{dir: link, source: source, guide: ", and correct the link; see /usr/share/doc/heartbeatd/how-to/postgresql.md"})
		}
	}
	return list, err
}

// parsePostgres reads postgresql.conf, in which the = is optional.
func parsePostgres(text string, set func(name, value string), include func(pattern string)) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		end := strings.IndexAny(line, " \t='#")
		if end <= 0 {
			continue
		}
		value := firstValue(strings.TrimLeft(line[end:], " \t="))
		switch name := strings.ToLower(line[:end]); name {
		case "include", "include_if_exists":
			include(value)
		case "include_dir":
			include(value + "/[^.]*.conf")
		default:
			set(name, value)
		}
	}
}

// PostgresAccess is what the files of a PostgreSQL server say about who can connect.
type PostgresAccess struct {
	HBA                   string // This is the text of pg_hba.conf, or empty if it cannot be read.
	Connections, Reserved int
}

// PostgresAccess reads the files of the postmaster that has this data directory and this command line.
func (h *Host) PostgresAccess(dataDir string, args []string) PostgresAccess {
	a, options := &audit{Host: h}, map[string]string{}
	for i, arg := range args {
		if name, value, ok := strings.Cut(strings.TrimLeft(strings.TrimPrefix(arg, "-c"), "-"), "="); ok {
			options[strings.ReplaceAll(name, "-", "_")] = value
		} else if i > 0 && args[i-1] == "-N" {
			options["max_connections"] = arg
		}
	}
	var conf settings
	for _, file := range []string{cmp.Or(options["config_file"], dataDir+"/postgresql.conf"), dataDir + "/postgresql.auto.conf"} {
		_ = a.load(&conf, file, parsePostgres) // The defaults apply then.
	}
	value := func(name, preset string) string { return cmp.Or(options[name], conf.values[name].value, preset) }
	number := func(name string, preset int) int {
		if n, err := strconv.Atoi(value(name, "")); err == nil {
			return n
		}
		return preset
	}
	hba, _ := a.read(value("hba_file", dataDir+"/pg_hba.conf"))
	return PostgresAccess{hba, number("max_connections", 100), number("superuser_reserved_connections", 3) + number("reserved_connections", 0)}
}

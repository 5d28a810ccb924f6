package audit

import (
	"path"
	"regexp"
	"strings"
)

// mysql returns the data of MariaDB or MySQL.
func (a *audit) mysql(s service) ([]location, error) {
	command := s.unit.command()
	files := []string{"/etc/my.cnf", "/etc/mysql/my.cnf", lastWithPrefix(command, "--defaults-extra-file=")}
	if only := lastWithPrefix(command, "--defaults-file="); only != "" {
		files = []string{only}
	}
	suffix := lastWithPrefix(command, "--defaults-group-suffix=")
	var conf settings
	for _, file := range files {
		if file == "" || !a.exists(file) {
			continue
		}
		if err := a.load(&conf, file, mysqlSyntax(suffix)); err != nil {
			return nil, err
		}
	}
	data := conf.location("datadir")
	switch dir := lastWithPrefix(command, "--datadir="); {
	case dir != "":
		data = location{dir: dir, source: "--datadir in " + s.unit["Id"]}
	case conf.files == 0:
		return nil, errNoConfiguration
	case data.dir == "":
		data = location{dir: s.stock.Data[0], source: "the default datadir"}
	}
	list := []location{data}
	for _, name := range []string{"innodb_data_home_dir", "innodb_log_group_home_dir", "innodb_undo_directory", "aria_log_dir_path"} {
		if l := conf.location(name); path.IsAbs(l.dir) && !within(path.Clean(l.dir), path.Clean(data.dir)) {
			list = append(list, l)
		}
	}
	return list, nil
}

// serverGroup matches the groups of my.cnf that the server reads.
var serverGroup = regexp.MustCompile(`^(server|client-server|galera|(mysqld|mariadbd?)(-[0-9]+\.[0-9]+)?)$`)

// mysqlSyntax reads my.cnf for a server that also reads the groups with a suffix, as an instance does.
func mysqlSyntax(suffix string) syntax {
	return func(text string, set func(name, value string), include func(pattern string)) {
		forServer := false
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			if dir, ok := strings.CutPrefix(line, "!includedir"); ok {
				include(strings.TrimSpace(dir) + "/*.cnf")
			} else if file, ok := strings.CutPrefix(line, "!include"); ok {
				include(strings.TrimSpace(file))
			} else if group, ok := strings.CutPrefix(line, "["); ok {
				group, _, _ = strings.Cut(group, "]")
				forServer = serverGroup.MatchString(strings.ToLower(strings.TrimSuffix(strings.TrimSpace(group), suffix)))
			} else if name, value, ok := strings.Cut(line, "="); ok && forServer {
				set(strings.TrimPrefix(strings.ReplaceAll(strings.TrimSpace(name), "-", "_"), "loose_"), firstValue(value))
			}
		}
	}
}

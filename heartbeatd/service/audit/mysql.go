package audit

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
)

// mysqlSettings returns the options with which MariaDB or MySQL would start.
func (a *audit) mysqlSettings(s service) (settings, error) {
	command := s.unit.command()
	files := []string{"/etc/my.cnf", "/etc/mysql/my.cnf", lastWithPrefix(command, "--defaults-extra-file=")}
	if only := lastWithPrefix(command, "--defaults-file="); only != "" {
		files = []string{only}
	}
	suffix := lastWithPrefix(command, "--defaults-group-suffix=")
	conf := settings{values: map[string]setting{}}
	for _, file := range files {
		if file == "" || !a.exists(file) {
			continue
		}
		if err := a.load(&conf, file, mysqlSyntax(suffix)); err != nil {
			return conf, err
		}
	}
	override := func(option, source string) {
		if name, value := mysqlOption(option); conf.values[name].value != value || conf.values[name].file == "" {
			conf.values[name] = setting{value, source}
		}
	}
	// The server may read further files. Unlike --help, this option makes it write nothing to the data directory.
	args := slices.DeleteFunc(slices.Clone(command), func(w string) bool { return !strings.HasPrefix(w, "--defaults-") })
	printed, _ := a.ask("mariadbd", append(args, "--print-defaults")...)
	for _, option := range strings.Split(strings.ReplaceAll(printed, "\n", " "), " --")[1:] {
		override(option, "the output of mariadbd --print-defaults")
	}
	for _, word := range command {
		if option, ok := strings.CutPrefix(word, "--"); ok {
			override(option, s.unit["Id"])
		}
	}
	if conf.files == 0 && conf.values["datadir"].value == "" {
		return conf, errNoConfiguration
	}
	return conf, nil
}

// These options name directories and files that crash recovery or replication needs. The binary log, for example,
// decides whether a prepared transaction was committed.
var (
	mysqlDirs = strings.Fields(`innodb_data_home_dir innodb_log_group_home_dir innodb_undo_directory innodb_doublewrite_dir
		innodb_directories aria_log_dir_path rocksdb_datadir rocksdb_wal_dir binlog_directory`)
	mysqlFiles = strings.Fields(`innodb_data_file_path log_bin log_bin_index log_tc log_ddl_recovery
		relay_log relay_log_index relay_log_info_file master_info_file`)
)

var builtInDatadir = regexp.MustCompile(`(?m)^datadir +(/.*)$`)

// mysqlDatadir asks the server for its default, which differs between the packages. With --help, some versions create
// files in the data directory if they can.
func (a *audit) mysqlDatadir(s service, conf *settings) location {
	if data := conf.location("datadir"); data.dir != "" {
		return data
	}
	programs := []string{"mariadbd", "mysqld"}
	if command := s.unit.command(); len(command) > 0 && slices.Contains(programs, path.Base(command[0])) {
		programs = command[:1]
	}
	for i := 0; i < len(programs) && a.AskAsNobody != nil; i++ {
		printed, _ := a.AskAsNobody(programs[i], "--no-defaults", "--verbose", "--help")
		if m := builtInDatadir.FindStringSubmatch(printed); m != nil {
			return location{dir: path.Clean(m[1]), source: "the default datadir of " + path.Base(programs[i])}
		}
	}
	return location{dir: s.stock.Data[0], source: "the default datadir"}
}

// mysql returns the data of MariaDB or MySQL.
func (a *audit) mysql(s service) ([]location, error) {
	conf, err := a.mysqlSettings(s)
	if err != nil {
		return nil, err
	}
	data := a.mysqlDatadir(s, &conf)
	list := []location{data}
	add := func(dir, source string) {
		if !path.IsAbs(dir) {
			dir = path.Join(data.dir, dir)
		}
		if !slices.ContainsFunc(list, func(l location) bool { return within(a.resolve(dir).path, a.resolve(l.dir).path) }) {
			list = append(list, location{dir: dir, source: source})
		}
	}
	for _, name := range slices.Concat(mysqlDirs, mysqlFiles) {
		l := conf.location(name)
		for value := range strings.SplitSeq(l.dir, ";") {
			if slices.Contains(mysqlFiles, name) {
				value = path.Dir(value)
			}
			add(value, l.source)
		}
	}
	if p := a.resolve(data.dir); !p.visible() || p.on != nil && a.damage(p.on) != "" { // A walk could turn it read-only.
		return list, nil
	}
	// A database can be a link, and a table with DATA DIRECTORY leaves a link or an .isl file with its path.
	root := a.Root + a.resolve(data.dir).path
	err = fs.WalkDir(os.DirFS(root), ".", func(name string, e fs.DirEntry, err error) error {
		switch name = path.Join(data.dir, name); {
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return err
		case err != nil:
		case e.Type() == fs.ModeSymlink && !slices.Contains([]string{".sock", ".pem", ".cnf", ".log", ".err"}, path.Ext(name)):
			target := a.resolve(name).path
			if info, err := os.Stat(a.Root + target); err == nil && !info.IsDir() {
				target = path.Dir(target)
			}
			add(target, "the link "+name)
		case path.Ext(name) == ".isl":
			text, _ := a.read(name)
			add(path.Dir(text), "the table "+name)
		}
		return nil
	})
	return list, err
}

// checkMySQL checks that a commit reaches the mirror before it is acknowledged, and that backups can list the databases.
func (a *audit) checkMySQL(s service) {
	if !s.is("mariadb") {
		return
	}
	conf, err := a.mysqlSettings(s)
	data := a.resolve(a.mysqlDatadir(s, &conf).dir)
	if err != nil || data.on == nil || !data.on.moves() {
		return
	}
	const effect = "%s on %s can lose acknowledged commits if the active node fails, because %s"
	if flush := "innodb_flush_log_at_trx_commit"; conf.is(flush, "0") || conf.is(flush, "2") {
		a.add(config.Warn, s.Pos, "set it to 1 on all nodes", effect, s.name(), a.Name, conf.location(flush).source+" is not 1")
	}
	decided := conf.values["log_bin"].file != ""
	if a.isOracle(s) { // It has a binary log by default, and syncs it.
		decided = conf.values["sync_binlog"].file != ""
	}
	if decided && !conf.is("log_bin", "off") && !conf.is("sync_binlog", "1") {
		a.add(config.Warn, s.Pos, "set sync_binlog = 1 on all nodes", effect, s.name(), a.Name, "it has a binary log, and sync_binlog is not set to 1")
	}
	if !a.isOracle(s) && data.visible() && a.exists(data.path+"/lost+found") && conf.values[IgnoresLostFound].file == "" {
		a.add(config.Warn, s.Pos, "run "+a.helper()+" prepare "+s.Raw+" on all nodes, and restart the service",
			"%s on %s takes %s/lost+found for a database, so mariadb-dump --all-databases fails", s.name(), a.Name, data.path)
	}
}

// isOracle tells MySQL from MariaDB, for which mysql.service and mysqld.service are only aliases.
func (a *audit) isOracle(s service) bool {
	return strings.HasPrefix(s.unit["Id"], "mysql") && !slices.ContainsFunc([]string{"/usr/sbin/mariadbd", "/usr/libexec/mariadbd", "/usr/bin/aria_chk"}, a.exists)
}

// IgnoresLostFound is a setting of its own, because the values of that option add up.
const IgnoresLostFound = "ignore_db_dirs=lost+found"

// mysqlOption splits an option, and gives its name one spelling.
func mysqlOption(option string) (name, value string) {
	name, value, _ = strings.Cut(option, "=")
	name, value = strings.TrimPrefix(strings.ReplaceAll(firstValue(name), "-", "_"), "loose_"), firstValue(value)
	switch {
	case name == "skip_log_bin", name == "disable_log_bin":
		return "log_bin", "off"
	case strings.HasPrefix(name, "ignore_db_dir") && value == "lost+found":
		return IgnoresLostFound, value
	}
	return name, value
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
			} else if forServer {
				set(mysqlOption(line))
			}
		}
	}
}

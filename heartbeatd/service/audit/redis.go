package audit

import (
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// redisSettings returns the settings with which Redis would start: its defaults, its file, and the options of its unit.
func (a *audit) redisSettings(s service) (settings, error) {
	dir := s.stock.Config[0]
	stem := path.Join(dir, path.Base(dir))
	files := []string{stem + ".conf", dir + ".conf"}
	if s.instance != "" {
		files = []string{stem + "-" + s.instance + ".conf"}
	}
	command := s.unit.command()
	if len(command) > 1 && strings.HasPrefix(command[1], "/") {
		files = command[1:2]
	}
	conf := settings{values: map[string]setting{}}
	i := slices.IndexFunc(files, a.exists)
	for name, value := range map[string]string{"dir": "./", "dbfilename": "dump.rdb", "appendfilename": "appendonly.aof", "appenddirname": "appendonlydir"} {
		conf.values[name] = setting{value, files[max(i, 0)]}
	}
	var err error
	if i >= 0 {
		err = a.load(&conf, files[i], parseRedis)
	} else if !slices.Contains(command, "--dir") {
		err = errNoConfiguration
	}
	for i := 1; i < len(command); i++ {
		if name, ok := strings.CutPrefix(command[i-1], "--"); ok {
			conf.values[name] = setting{command[i], s.unit["Id"]}
		}
	}
	return conf, err
}

func (s *settings) is(name, value string) bool { return strings.EqualFold(s.values[name].value, value) }

func (s *settings) isRedisCache() bool {
	save, ok := s.values["save"]
	return ok && save.value == "" && !s.is("appendonly", "yes")
}

// redis returns the directory of Redis, or nothing if Redis is a cache that writes no files.
func (a *audit) redis(s service) ([]location, error) {
	conf, err := a.redisSettings(s)
	if err != nil || conf.isRedisCache() {
		return nil, err
	}
	return []location{conf.location("dir")}, nil
}

// checkRedis checks that Redis writes what it acknowledges to the mirror, and that its next start finds the data.
func (a *audit) checkRedis(s service) {
	if !s.is("redis") {
		return
	}
	conf, err := a.redisSettings(s)
	dir := conf.values["dir"].value
	if err != nil || !path.IsAbs(dir) { // checkData reports it.
		return
	}
	if conf.is("appendonly", "yes") {
		a.checkAppendOnlyFile(s, &conf)
	}
	if on := a.resolve(dir).on; on == nil || !on.moves() {
		return
	}
	const effect = "%s on %s loses acknowledged writes if the active node fails, because %s"
	switch {
	case !conf.is("appendonly", "yes"):
		a.add(config.Warn, s.Pos, "do not just edit the file, because Redis would then start empty; on the active node, run "+a.helper()+" prepare "+s.Raw+" and then hb apply", effect, s.name(), a.Name, `appendonly is not "yes"`)
	case !conf.is("appendfsync", "always"):
		a.add(config.Warn, s.Pos, "run "+s.stock.Account+"-cli config set appendfsync always, and set it in the file on all nodes", effect, s.name(), a.Name, `appendfsync is not "always"`)
	case conf.is("no-appendfsync-on-rewrite", "yes"):
		a.add(config.Warn, s.Pos, "run "+s.stock.Account+"-cli config set no-appendfsync-on-rewrite no, and set it in the file on all nodes", effect, s.name(), a.Name, `no-appendfsync-on-rewrite is "yes"`)
	}
}

// checkAppendOnlyFile finds an "appendonly yes" that was only written into the file. Redis then ignores its dump at the next start.
func (a *audit) checkAppendOnlyFile(s service, conf *settings) {
	dir := conf.values["dir"].value
	if _, err := a.onDisk(dir); err != nil {
		a.add(config.Info, s.Pos, rootHint(err), "cannot tell on %s whether %s has an append-only file: %v", a.Name, s.name(), err)
		return
	}
	if a.lacksAppendOnlyFile(s, conf) {
		a.add(config.Fail, s.Pos, `if Redis is running, run "`+strings.Replace(services.RedisEnableAOF, "redis", s.stock.Account, 1)+`" before any restart or switchover; otherwise set "appendonly no" before it starts; see hb_service(8)`,
			`%s would lose all its keys at the next start: %s has "appendonly yes", but %s on %s has no append-only file, and Redis does not read its dump instead`,
			s.name(), conf.values["appendonly"].file, dir, a.Name)
	}
}

// lacksAppendOnlyFile reports whether Redis may have keys, but has no append-only file.
func (a *audit) lacksAppendOnlyFile(s service, conf *settings) bool {
	dir, name := conf.values["dir"].value, conf.values["appendfilename"].value
	// Redis 7 has a manifest, and also reads the single file of older versions.
	if a.exists(path.Join(dir, conf.values["appenddirname"].value, name+".manifest")) || a.exists(path.Join(dir, name)) {
		return false
	}
	// A running server writes its dump when it stops.
	return a.exists(path.Join(dir, conf.values["dbfilename"].value)) || s.unit["ActiveState"] == "active"
}

func parseRedis(text string, set func(name, value string), include func(pattern string)) {
	for line := range strings.Lines(text) {
		switch words := splitWords(line); {
		case len(words) < 2:
		case strings.EqualFold(words[0], "include"):
			include(words[1])
		default:
			set(strings.ToLower(words[0]), words[1])
		}
	}
}

package audit

import (
	"slices"
	"strings"
)

// redis returns the directory of Redis, or nothing if Redis is a cache that writes no files.
func (a *audit) redis(s service) ([]location, error) {
	files := []string{"/etc/redis/redis.conf", "/etc/redis.conf"}
	if s.instance != "" {
		files = []string{"/etc/redis/redis-" + s.instance + ".conf"}
	}
	command := s.unit.command()
	if len(command) > 1 && strings.HasPrefix(command[1], "/") {
		files = command[1:2]
	}
	if i := slices.Index(command, "--dir"); i >= 0 && i+1 < len(command) {
		return []location{{dir: command[i+1], source: "--dir in " + s.unit["Id"]}}, nil
	}
	i := slices.IndexFunc(files, a.exists)
	if i < 0 {
		return nil, errNoConfiguration
	}
	conf := settings{values: map[string]setting{"dir": {"./", files[i]}}}
	if err := a.load(&conf, files[i], parseRedis); err != nil {
		return nil, err
	}
	if save, ok := conf.values["save"]; ok && save.value == "" && !strings.EqualFold(conf.values["appendonly"].value, "yes") {
		return nil, nil
	}
	return []location{conf.location("dir")}, nil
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

package audit

import (
	"path"
	"strings"
)

func (a *audit) mosquittoSettings() (conf settings, err error) {
	err = a.load(&conf, "/etc/mosquitto/mosquitto.conf", parseMosquitto)
	return conf, err
}

func (a *audit) mosquitto() ([]location, error) {
	conf, err := a.mosquittoSettings()
	if err != nil || !conf.is("persistence", "true") {
		return nil, err
	}
	l := conf.location("persistence_location")
	if l.dir == "" {
		return nil, errUnknownService
	}
	l.dir = path.Clean(l.dir)
	return []location{l}, nil
}

func parseMosquitto(text string, set func(name, value string), include func(pattern string)) {
	for line := range strings.Lines(text) {
		switch words := strings.Fields(line); {
		case len(words) < 2:
		case words[0] == "include_dir":
			include(path.Join(words[1], "*.conf"))
		default:
			set(words[0], words[1])
		}
	}
}

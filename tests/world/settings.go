package world

import (
	"errors"
	"regexp"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/setup"
)

// initSettings is what hb_init writes for two nodes with a mirror and fence devices.
type initSettings struct {
	ha                *config.HA
	ext               *config.Ext
	bootWait, handler time.Duration
}

var (
	withoutWitness = sync.OnceValue(func() initSettings { return settingsOfInit("") })
	withWitness    = sync.OnceValue(func() initSettings { return settingsOfInit("witness") })
)

func settingsOfInit(witness string) (s initSettings) {
	a := &setup.Answers{Links: []string{"eth0", "eth1"}, Witness: witness}
	if err := errors.Join(a.AddNode("serv-a=192.0.2.11"), a.AddNode("serv-b=192.0.2.12"), a.SetDisk("/dev/sdb:/srv"), a.AddDevice("fence_ipmilan:ip=192.0.2.21")); err != nil {
		panic(err)
	}
	texts := map[string][]byte{}
	for _, f := range a.Files() {
		texts[f.Name] = []byte(f.Text)
	}
	secondsAfter := func(words string) time.Duration {
		d, _ := time.ParseDuration(string(regexp.MustCompile(words + ` (\d+)`).FindSubmatch(texts["drbd.conf"])[1]) + "s")
		return d
	}
	s.ha, _ = config.ParseHA(config.HACfName, texts[config.HACfName], config.Env{})
	s.ext, _ = config.ParseExt(config.ExtName, texts[config.ExtName])
	s.bootWait, s.handler = secondsAfter(" wfc-timeout"), secondsAfter("outdater -t")
	return s
}

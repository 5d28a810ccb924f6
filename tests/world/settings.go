package world

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/drbdd/control/options"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon"
	"example.org/classicha.git/heartbeatd/daemon/daemontest"
	"example.org/classicha.git/heartbeatd/fencing/watchdog"
)

// Setups are the clusters of hb init: with fence devices, a witness host, both, or a bucket. A suffix stands for
// --timings=fast, or for the slowest store that the nodes accept.
var Setups = []string{"F", "W", "FW", "B", "F-fast", "W-fast", "FW-fast", "B-slow"}

// Plain is the cluster of hb init without fence devices and a witness. Its failover needs the operator, so X2 does not apply.
const Plain = "P"

// Rented is W with a single private network and a load balancer. The virtual IP stands for the balancer's choice of a node.
const Rented = "W-rented"

// settings is what hb init writes for PostgreSQL on two nodes, as the daemons read it.
type settings struct {
	core model.Config
	ext  *config.Ext
	net  replica.NetOptions
	disk replica.DiskOptions

	watchdog                                       time.Duration // It is 0 without a device.
	wfc, degrWFC, outdatedWFC, handler, evictAfter time.Duration
}

var settingsOfInit = sync.OnceValue(func() map[string]*settings {
	all := map[string]*settings{}
	for _, name := range append(Setups, Plain, Rented) {
		all[name] = readSettings(filesOfInit(name))
	}
	return all
})

func filesOfInit(name string) map[string]config.File {
	a := &setup.Answers{Links: []string{eth, direct, "eth2"}, NoEncrypt: true, Pausable: true, Keys: []byte("auth 1\n1 sha1 0123456789abcdef0123456789abcdef\n")}
	gateway := "192.0.2.1"
	if name == Rented {
		a.Links, gateway = []string{eth}, "none"
	}
	err := errors.Join(a.AddNode("serv-a=192.0.2.11"), a.AddNode("serv-b=192.0.2.12"), a.SetAddress("192.0.2.10/24"), a.SetGateway(gateway),
		a.AddService("postgresql"), a.SetDisk("/dev/sdb:/var/lib/postgresql"))
	if strings.Contains(name, "F") {
		err = errors.Join(err, a.AddDevice("serv-a=fence_ipmilan:ip=192.0.2.21"), a.AddDevice("serv-b=fence_ipmilan:ip=192.0.2.22"))
	}
	if strings.Contains(name, "W") {
		err = errors.Join(err, a.SetWitness("192.0.2.31"))
	}
	if strings.HasSuffix(name, "-fast") {
		err = errors.Join(err, a.SetTimings("fast"))
	}
	if strings.Contains(name, "B") {
		err = errors.Join(err, a.SetWitness("s3://example-ha/db endpoint=https://s3.example.org secrets=/etc/ha.d/bucket.secrets"))
	}
	files := map[string]config.File{}
	for _, f := range must(a, err).Files() {
		files[f.Name] = config.File{Name: f.Name, Data: []byte(f.Text), Mode: 0o600}
	}
	return files
}

func readSettings(files map[string]config.File) *settings {
	conf, findings := config.Load(config.Files{HA: files[config.HACfName], Authkeys: files[config.AuthkeysName],
		Haresources: files[config.HaresourcesName], Ext: files[config.ExtName]}, config.Env{Hostname: "serv-a"})
	if findings.Refused() {
		panic(fmt.Sprint(findings))
	}
	drbd := string(files["drbd.conf"].Data)
	find := func(pattern string) string { return regexp.MustCompile(pattern).FindStringSubmatch(drbd)[1] }
	seconds := func(number string) time.Duration { return must(time.ParseDuration(number + "s")) }
	section := func(name string) map[string]string {
		values := map[string]string{}
		for _, m := range regexp.MustCompile(`(?m)^ +([a-z-]+) (\w\S*);`).FindAllStringSubmatch(find(name+` \{([^}]*)`), -1) {
			values[m[1]] = m[2]
		}
		return values
	}
	startup := section("startup")
	s := &settings{core: daemon.CoreConfig(conf), ext: conf.Ext,
		net: must(options.Net(section("net"))), disk: must(options.Disk(section("disk"))),
		wfc: seconds(startup["wfc-timeout"]), degrWFC: seconds(startup["degr-wfc-timeout"]), outdatedWFC: seconds(startup["outdated-wfc-timeout"]),
		handler: seconds(find(`outdater -t (\d+)`)), evictAfter: seconds(daemontest.EvictAfter)}
	if conf.HA.Watchdog != "" {
		s.watchdog = time.Duration(watchdog.Timeout(watchdog.Deadtime(conf))) * second
	}
	s.disk.ALExtents = min(s.disk.ALExtents, 919) // The simulated activity log holds no more.
	return s
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// coreConfig returns the settings with the links, groups and policy of a world. Each group gets the monitors of PostgreSQL.
func (s *settings) coreConfig(world model.Config) model.Config {
	c := s.core
	c.Links, c.Keys, c.PerGroup, c.FindStrays = world.Links, world.Keys, world.PerGroup, true
	c.Groups, c.Monitors = nil, nil
	for g, own := range world.Groups {
		group := s.core.Groups[0]
		group.Home, group.Key, group.Resources, group.Name, group.IDs = own.Home, own.Key, own.Resources, "", nil
		c.Groups = append(c.Groups, group)
		for _, m := range s.core.Monitors {
			m.Group = g
			c.Monitors = append(c.Monitors, m)
		}
	}
	return c
}

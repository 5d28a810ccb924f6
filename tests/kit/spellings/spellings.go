// Package spellings has, for tests, the rows of a table: equivalent ways to write a resource. Each feature is a column,
// and checks in its TestSpellings that all rows give the same result.
package spellings

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

// Spelling is one way to write a resource.
type Spelling struct {
	Name, Word string
	file, text string // These are its parameter file or mount unit.
}

// Devices are the names of volume 2 of Mirrors.
var Devices = []string{"/dev/drbd7", "/dev/drbd_data", "/dev/drbd/by-res/r0/2"}

// Mirrors is a drbd.conf whose resource r0 has the volumes 1 and 2.
func Mirrors() config.Mirrors {
	return config.Mirrors{File: "/etc/drbd.conf", List: []config.Mirror{{
		Name: "r0", Here: true, Hosts: []string{"node1", "node2"},
		Devices: []string{"/dev/drbd6", "/dev/drbd_data"}, Disks: []string{"/dev/sdb1", "/dev/sdb2"},
		Volumes: []config.MirrorVolume{
			{Number: 1, Minor: 6, Device: "/dev/drbd6", Disk: "/dev/sdb1"},
			{Number: 2, Minor: 7, Device: "/dev/drbd_data", Disk: "/dev/sdb2"},
		},
	}}}
}

// Mounts returns the ways to mount each of the devices on /srv/data as ext4.
func Mounts(devices ...string) (list []Spelling) {
	for _, device := range devices {
		list = append(list,
			Spelling{Name: "script " + device, Word: "Filesystem::" + device + "::/srv/data::ext4"},
			Spelling{"mount unit " + device, "srv-data.mount", "srv-data.mount", "[Mount]\nWhat=" + device + "\nWhere=/srv/data\nType=ext4\n"})
		list = append(list, agent("Filesystem", "device", device, "directory", "/srv/data", "fstype", "ext4")...)
	}
	return list
}

// Addresses returns the ways to put 192.0.2.10 on eth0.
func Addresses() []Spelling {
	return append(agent("IPaddr2", "ip", "192.0.2.10", "nic", "eth0"),
		Spelling{Name: "bare", Word: "192.0.2.10/24/eth0"}, Spelling{Name: "script", Word: "IPaddr2::192.0.2.10/24/eth0:web"})
}

// Service is one way to write a unit.
type Service struct{ Word, Unit string }

// Services returns the ways to write a plain unit, an instance of a template, and a unit of another kind.
func Services() []Service {
	return []Service{
		{"mailer", "mailer.service"}, {"mailer.service", "mailer.service"}, {"Mailer", "mailer.service"},
		{"worker@a", "worker@a.service"}, {"worker::a", "worker@a.service"}, {"worker@::a", "worker@a.service"},
		{"worker::a/b", "worker@a-b.service"}, {"app.socket::a", "app@a.socket"},
	}
}

func agent(name string, params ...string) []Spelling {
	each := func(format string) (text string) {
		for pair := range slices.Chunk(params, 2) {
			text += fmt.Sprintf(format, pair[0], pair[1])
		}
		return text
	}
	word, file := "OCF::heartbeat:"+name+"::x", config.HADir+"/conf/OCF/"+name+"/x"
	return []Spelling{
		{"arguments " + params[1], word + each("::%s=%s"), file, params[0] + "=overridden\n"},
		{"file " + params[1], word, file, each("%s=%s\n")},
		{"exports " + params[1], word, file, each("export OCF_RESKEY_%s=\"%s\" # comment\r\n")},
		{"no provider " + params[1], "OCF::" + name + "::x", file, each("  OCF_RESKEY_%s='%s';\n")},
	}
}

// Env is node1 with the files of the spelling.
func (s Spelling) Env() config.Env {
	return config.Env{
		Hostname:  "node1",
		UnitFiles: func(unit string) []string { return []string{unit} },
		MirrorOf: func(device string) string {
			m, _, _ := Mirrors().ByDevice(device)
			return m.Name
		},
		ReadFile: func(name string) ([]byte, error) {
			if name != s.file {
				return nil, fs.ErrNotExist
			}
			return []byte(s.text), nil
		},
	}
}

// Files returns a configuration in whose haresources the spelling replaces WORD.
func (s Spelling) Files(haresources, ext string) config.Files {
	files := configtest.Files(configtest.GoodHA, configtest.Auth, strings.ReplaceAll(haresources, "WORD", s.Word)+"\n")
	files.Ext = configtest.Present(config.ExtName, ext+"\n", 0o644)
	return files
}

// Load parses Files.
func (s Spelling) Load(haresources, ext string) *config.Config {
	c, _ := config.Load(s.Files(haresources, ext), s.Env())
	return c
}

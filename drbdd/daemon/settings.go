package daemon

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/metadata/lastknown"
	"example.org/classicha.git/drbdd/status"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/metrics"
)

// Settings are those of drbdd.cf and of the command line. The classic files have
// no room for them: the original programs refuse words that they do not know.
type Settings struct {
	Socket   string // control socket
	RunDir   string // state, keeper, mounts of devices
	StateDir string // for the location of metadata and the records of failed disks; it has no word in drbdd.cf
	ProcFile string // copy of the text of /proc/drbd
	DevDir   string // where devices appear
	Config   string // drbd.conf for handlers; empty: drbdadm's own
	Helper   string // program that runs handlers; empty: none
	FrontEnd string // auto, ublk, fuse, export
	Style    status.Style
	LogFile  string
	Facility string
	Buffers  int // bytes of each of the two pools of a resource
	MLock    bool
	Poll     time.Duration // see uring.Options
	Metrics  string        // address of the page for Prometheus; empty: none
	Features wire.Feature
	Strict   bool // order of writes on the peer, see replica.Config

	EvictAfter  time.Duration // see replica.Config
	RetireAfter time.Duration // see replica.Config

	TLSCertificate, TLSKey, TLSTrust string // PEM files for tls yes; all or none

	snapshots *snapconfig.Settings
	scrubs    *snapconfig.Scrubs
	source    *settingsSource // nil unless Main has loaded the settings
	lines     string          // the text of drbdd.cf
}

// DefaultSettings are those without a drbdd.cf.
func DefaultSettings() Settings {
	return Settings{
		Socket: "/run/drbdd/ctl", RunDir: "/run/drbdd", StateDir: lastknown.Dir, ProcFile: "/run/drbd/proc", DevDir: "/dev",
		Helper: "/sbin/drbdadm", FrontEnd: "auto", Style: status.Style84, Facility: "kern", Buffers: 16 << 20, MLock: true, Poll: 250 * time.Microsecond,
		Features: wire.AllFeatures, RetireAfter: 10 * time.Minute,
	}
}

// styles are the words of proc-format.
var styles = map[string]status.Style{"8.4": status.Style84, "8.3": status.Style83, "8.0": status.Style80, "0.7": status.Style07}

// setting is a word of drbdd.cf.
type setting struct {
	name string
	set  func(s *Settings, v string) error
}

func text(at func(*Settings) *string) func(*Settings, string) error {
	return func(s *Settings, v string) error { *at(s) = v; return nil }
}

// pemFile is a setting that names a file. The daemon opens it later, whatever its working directory is then.
func pemFile(name string, at func(*Settings) *string) setting {
	return setting{name, func(s *Settings, v string) error {
		if !filepath.IsAbs(v) {
			return fmt.Errorf("%s takes the absolute path of a file in PEM format", name)
		}
		*at(s) = v
		return nil
	}}
}

// settingTable are the words of drbdd.cf; each takes one value, except those of takesWords.
var settingTable = []setting{
	{"socket", text(func(s *Settings) *string { return &s.Socket })},
	{"run-dir", text(func(s *Settings) *string { return &s.RunDir })},
	{"proc-file", text(func(s *Settings) *string { return &s.ProcFile })},
	{"dev-dir", text(func(s *Settings) *string { return &s.DevDir })},
	{"config", text(func(s *Settings) *string { return &s.Config })},
	{"helper", func(s *Settings, v string) error {
		if s.Helper = v; strings.EqualFold(v, "none") {
			s.Helper = ""
		}
		return nil
	}},
	{"front-end", func(s *Settings, v string) error {
		if !slices.Contains([]string{frontAuto, frontUblk, frontFuse, frontExport}, v) {
			return fmt.Errorf("%q is not a front end; write auto, ublk, fuse or export", v)
		}
		s.FrontEnd = v
		return nil
	}},
	{"proc-format", func(s *Settings, v string) error {
		st, ok := styles[v]
		if !ok {
			return fmt.Errorf("%q is not a valid proc-format; write 8.4, 8.3, 8.0 or 0.7", v)
		}
		s.Style = st
		return nil
	}},
	{"logfile", text(func(s *Settings) *string { return &s.LogFile })},
	{"logfacility", text(func(s *Settings) *string { return &s.Facility })},
	{"buffers", func(s *Settings, v string) error {
		n, err := strconv.Atoi(v)
		if err != nil || n < 4 || n > 4096 {
			return fmt.Errorf("%q is not a number of MiB from 4 to 4096", v)
		}
		s.Buffers = n << 20
		return nil
	}},
	{"mlock", func(s *Settings, v string) error {
		if v != "yes" && v != "no" {
			return fmt.Errorf("%q is neither yes nor no", v)
		}
		s.MLock = v == "yes"
		return nil
	}},
	{"poll", func(s *Settings, v string) error {
		n, err := strconv.Atoi(v)
		if err != nil || n < 0 || n > 1000 {
			return fmt.Errorf("%q is not a number of microseconds from 0 to 1000", v)
		}
		s.Poll = time.Duration(n) * time.Microsecond
		return nil
	}},
	{"write-order", func(s *Settings, v string) error {
		if v != "flush" && v != "strict" {
			return fmt.Errorf("%q is not a valid write-order; write flush or strict", v)
		}
		s.Strict = v == "strict"
		return nil
	}},
	{"al-retire-after", func(s *Settings, v string) error {
		n, err := strconv.Atoi(v)
		if err != nil || n < 0 || n > 604800 {
			return fmt.Errorf("%q is not a number of seconds from 0 to 604800", v)
		}
		s.RetireAfter = time.Duration(n) * time.Second
		return nil
	}},
	{"evict-after", func(s *Settings, v string) error {
		n, err := strconv.Atoi(v)
		if err != nil || n != 0 && (n < 4 || n > 600) {
			return fmt.Errorf("%q is neither 0 nor a number of seconds from 4 to 600", v)
		}
		s.EvictAfter = time.Duration(n) * time.Second
		return nil
	}},
	{"metrics", func(s *Settings, v string) error {
		address, wrong, write := metrics.Address(v, metricsPort)
		if wrong != "" {
			return fmt.Errorf("metrics: %s; write metrics %s", wrong, write)
		}
		s.Metrics = address
		return nil
	}},
	pemFile("tls-certificate", func(s *Settings) *string { return &s.TLSCertificate }),
	pemFile("tls-key", func(s *Settings) *string { return &s.TLSKey }),
	pemFile("tls-trust", func(s *Settings) *string { return &s.TLSTrust }),
	{"snapshot-store", func(s *Settings, v string) (err error) {
		s.snapshots, err = s.snapshots.WithStore(v)
		return err
	}},
	{"snapshot", func(s *Settings, v string) (err error) {
		s.snapshots, err = s.snapshots.WithSchedule(v)
		return err
	}},
	{"scrub", func(s *Settings, v string) (err error) {
		s.scrubs, err = s.scrubs.With(v)
		return err
	}},
}

// takesWords reports whether the value of a setting consists of several words. It also accepts misspellings, so that
// the error is about the name.
func takesWords(name string) bool {
	name = strings.ToLower(name)
	return strings.HasPrefix(name, "snapshot") || strings.HasPrefix(name, "scrub")
}

// Set sets one word.
func (s *Settings) Set(word, value string) error {
	s.unshare()
	return s.set(word, value)
}

// unshare keeps the following changes from reaching earlier copies of s.
func (s *Settings) unshare() { s.snapshots, s.scrubs = s.snapshots.Clone(), s.scrubs.Clone() }

func (s *Settings) set(word, value string) error {
	for _, t := range settingTable {
		if t.name == word {
			return t.set(s, value)
		}
		if strings.EqualFold(t.name, word) {
			return fmt.Errorf("unknown setting %q; write %s", word, t.name)
		}
	}
	return fmt.Errorf("unknown setting %q; the settings are %s", word, strings.Join(SettingNames(), ", "))
}

// SettingNames are the words of drbdd.cf.
func SettingNames() (names []string) {
	for _, t := range settingTable {
		names = append(names, t.name)
	}
	return names
}

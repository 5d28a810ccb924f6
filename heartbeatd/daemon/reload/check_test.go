package reload

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/service/audit"
)

func TestCheckFindsATypoWhileAMountPointHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := config.Env{Hostname: "a", Script: func(name string) (string, bool) { return name, name != "typo" }, Stat: func(path string) config.FileInfo {
			if path == "/hung" {
				<-t.Context().Done()
			}
			return config.FileInfo{}
		}}
		found, complete := Machine{Env: check.Env{Env: env}, Host: &audit.Host{Root: t.TempDir(), Mirrors: mirrors("r0")}}.Check(files("a Filesystem::nas:/x::/hung::nfs\n"), files("a typo\n"))
		if complete || !strings.Contains(fmt.Sprint(found[1]), `no resource script "typo"`) {
			t.Errorf("complete: %v, findings: %v", complete, found[1])
		}
	})
}

func files(lines string) config.Files {
	return config.Files{HA: config.File{Data: []byte("ucast eth0 192.0.2.12\nnode a b\n")}, Haresources: config.File{Data: []byte(lines)}}
}

func mirrors(name string) func() config.Mirrors {
	return func() config.Mirrors {
		return config.Mirrors{List: []config.Mirror{{Name: name, Here: true, Hosts: []string{"a", "b"}, Devices: []string{"/dev/drbd0"},
			Volumes: []config.MirrorVolume{{Device: "/dev/drbd0"}}}}}
	}
}

func TestHarmfulEditsAreNewFaults(t *testing.T) {
	const line = "a drbddisk::r0 Filesystem::/dev/drbd0::/var/lib/mysql::auto 192.0.2.10 mariadb\n"
	root := t.TempDir()
	if err := errors.Join(os.MkdirAll(root+"/var/lib/mysql/mysql", 0o755), os.MkdirAll(root+"/etc/mysql", 0o755),
		os.WriteFile(root+"/etc/mysql/my.cnf", []byte("[mysqld]\ndatadir=/var/lib/mysql\n"), 0o644)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ old, next, mirror, want string }{
		{".10", ".20", "r0", ""},
		{".10", ".12", "r0", "ucast line"},
		{"", "", "r1", `no resource "r0"`},
		{"lib/mysql", "lib/mysq", "r0", "/var/lib/mysql"},
		{"Filesystem::/dev/drbd0::/var/lib/mysql::auto", "", "r0", "no longer mounts"},
		{" 192", "\nb 192", "r0", "another group"},
	} {
		m := Machine{check.Env{Env: config.Env{Hostname: "a"}, Mirrors: mirrors(c.mirror)}, mirrors("r0")(), &audit.Host{Root: root, Mirrors: mirrors(c.mirror)}}
		edited := files(strings.Replace(line, c.old, c.next, 1))
		found, _ := m.Check(files(line), edited)
		next, _ := config.Load(edited, m.Env.Env)
		conf, _ := config.Load(files(line), m.Env.Env)
		_, err := plan.Change(Model(conf, found[0]), Model(next, found[1]), plan.State{Served: []int{0}, Lines: []plan.LineState{{Runs: true}}})
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%q to %q: got %v, want %q", c.old, c.next, err, c.want)
		}
	}
}

func TestKernelJudgesMountOptions(t *testing.T) {
	if unmountable(catalog.FS{Type: "tmpsf"}) == "" {
		t.Skip("fsopen needs root")
	}
	for options, valid := range map[string]bool{"": true, "rw,noatime,nofail,size=1m,x-a.b,uid=root": true, "noatmie": false, "size=large": false} {
		if why := unmountable(catalog.FS{Type: "tmpfs", Options: options}); (why == "") != valid {
			t.Errorf("%q: %q", options, why)
		}
	}
}

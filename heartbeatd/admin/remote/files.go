package remote

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/internal/infile"
)

// File is a configuration file of a node.
type File struct {
	Name string // as people call it: ha.cf, drbd.d/r0.res
	Path string
	Data []byte
	Mode fs.FileMode // its permissions; of a file here, those that are safe without its ACL
	ACL  bool        // of a file there: it has an ACL, so Mode may allow more than the file does
	GID  int         // of a file here
	Sum  string      // of a file there: what cksum said before it was read
	Err  error       // it exists, and cannot be read

	Devices []string // of ha.cf: the network interfaces, serial ports and watchdogs of its node
}

// Set is all configuration files that a node has, of those that should be the same on all.
type Set []File

// Find is the file of that name, or nil.
func (s Set) Find(name string) *File {
	for i := range s {
		if s[i].Name == name {
			return &s[i]
		}
	}
	return nil
}

// Closed is an error if a file cannot be read: it would be taken for an empty one.
func (s Set) Closed(host string) error {
	for _, f := range s {
		if infile.IsRefused(f.Err) {
			return fmt.Errorf("%s: %s cannot be read: %w", host, f.Name, f.Err)
		}
		if f.Err != nil {
			return fmt.Errorf("%s: %s cannot be read: %w; run the command as root", host, f.Name, f.Err)
		}
	}
	return nil
}

// names are the files in the directory of heartbeat, in the order in which they are shown.
var names = []string{config.HACfName, config.HaresourcesName, config.AuthkeysName, config.ExtName}

// drbdFiles are what drbd.conf usually includes.
var drbdFiles = []string{"*.conf", "*.res", "*" + config.SecretSuffix}

// fenceSecrets are the files beside ha.cf that have the passwords of fence devices.
const fenceSecrets = "fence*" + config.SecretSuffix

// Here reads the files of this machine. dir is that of heartbeat; drbd.conf stands beside it.
func Here(dir string) (s Set) {
	add := func(name, path string) {
		f := File{Name: name, Path: path}
		st, err := os.Stat(path)
		if err == nil {
			f.Data, err = infile.Read(path, infile.Config)
			f.Mode, f.GID = modeWithoutACL(path, st.Mode().Perm()), int(st.Sys().(*syscall.Stat_t).Gid)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return
		}
		f.Err = err
		if name == config.HACfName {
			f.Devices = devicesHere()
		}
		s = append(s, f)
	}
	for _, n := range names {
		add(n, filepath.Join(dir, n))
	}
	addAll := func(prefix, pattern string) {
		found, _ := filepath.Glob(pattern)
		for _, path := range found {
			if !strings.Contains(path, "\n") {
				add(prefix+filepath.Base(path), path)
			}
		}
	}
	addAll("", filepath.Join(dir, fenceSecrets))
	etc := filepath.Dir(dir)
	for _, n := range samefiles.DRBDMainFiles() {
		add(n, filepath.Join(etc, n))
	}
	for _, pattern := range drbdFiles {
		addAll("drbd.d/", filepath.Join(etc, "drbd.d", pattern))
	}
	return s
}

// devicePatterns match the device files that ha.cf can name.
const devicePatterns = "/dev/tty[A-Z]* /dev/serial/by-*/* /dev/watchdog*"

func devicesHere() (list []string) {
	interfaces, _ := net.Interfaces()
	for _, i := range interfaces {
		list = append(list, i.Name)
	}
	for pattern := range strings.FieldsSeq(devicePatterns) {
		found, _ := filepath.Glob(pattern)
		list = append(list, found...)
	}
	return list
}

// readScript shows the same files of another node.
func readScript(dir string) string {
	var b strings.Builder
	b.WriteString(`show() {
	[ -f "$2" ] || return
	if [ ! -r "$2" ]; then say "closed $1"; return; fi
	if [ -n "$(find -L "$2" -size +` + strconv.Itoa(infile.Config) + `c)" ]; then say "large $1"; return; fi
	say "sum $1"; cksum <"$2"
	say "mode $1"; stat -Lc %a "$2"
	case $(ls -ldL "$2") in ??????????+*) say "acl $1" ;; esac
	say "file $1"; cat "$2"
}
`)
	b.WriteString("say devices; sed -n 's/:.*//p' /proc/net/dev; for d in " + devicePatterns + `; do [ ! -e "$d" ] || echo "$d"; done` + "\n")
	fmt.Fprintf(&b, "[ -d %s ] || say missing\n", shellescape.Quote(dir))
	for _, n := range names {
		fmt.Fprintf(&b, "show %s %s\n", n, shellescape.Quote(filepath.Join(dir, n)))
	}
	const showAll = "cd %s 2>/dev/null && for f in %s; do\n\tcase $f in *'\n'*) ;; *) show \"%s$f\" \"$f\" ;; esac\ndone\n"
	fmt.Fprintf(&b, "("+showAll+")\n", shellescape.Quote(dir), fenceSecrets, "")
	etc := filepath.Dir(dir)
	for _, n := range samefiles.DRBDMainFiles() {
		fmt.Fprintf(&b, "show %s %s\n", n, shellescape.Quote(filepath.Join(etc, n)))
	}
	fmt.Fprintf(&b, showAll, shellescape.Quote(filepath.Join(etc, "drbd.d")), strings.Join(drbdFiles, " "), "drbd.d/")
	return b.String()
}

// there makes a Set of what readScript said.
func there(parts Parts, dir string) (s Set) {
	path := func(name string) string {
		if !strings.HasPrefix(name, "drbd") {
			return filepath.Join(dir, name)
		}
		return filepath.Join(filepath.Dir(dir), name)
	}
	for _, p := range parts {
		kind, name, _ := strings.Cut(p.Name, " ")
		switch kind {
		case "closed":
			s = append(s, File{Name: name, Path: path(name), Err: fs.ErrPermission})
		case "large":
			s = append(s, File{Name: name, Path: path(name), Err: &infile.TooLargeError{Limit: infile.Config}})
		case "file":
			sum, _ := parts.Find("sum " + name)
			text, _ := parts.Find("mode " + name)
			mode, err := strconv.ParseUint(strings.TrimSpace(string(text)), 8, 12)
			if err != nil {
				mode = 0o600 // a copy of it is safe with this
			}
			_, acl := parts.Find("acl " + name)
			s = append(s, File{Name: name, Path: path(name), Data: p.Text, Mode: fs.FileMode(mode).Perm(), ACL: acl, Sum: strings.TrimSpace(string(sum))})
		}
	}
	if ha := s.Find(config.HACfName); ha != nil {
		devices, _ := parts.Find("devices")
		ha.Devices = strings.Fields(string(devices))
	}
	return s
}

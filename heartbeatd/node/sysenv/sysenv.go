// Package sysenv answers the questions of package config from the running
// system, and reads the files. It is kept apart so that config stays free of
// I/O.
package sysenv

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/network/media"
	"example.org/classicha.git/heartbeatd/network/nic"
	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/internal/filetext"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/wording"
)

// Env fills a config.Env for the configuration directory dir.
func Env(dir string) config.Env {
	host, fromFile := hostname(dir)
	units := sync.OnceValue(unitNames)
	scriptPath := cached(func(name string) string {
		path, _ := script(dir, name)
		return path
	})
	return config.Env{
		Hostname:     host,
		NodeinfoUsed: fromFile,
		Interface:    iface,
		Late:         config.LateAddress,
		LookupUser:   lookupUser,
		LookupGroup:  lookupGroup,
		Service:      func(name, proto string) (int, bool) { return service(name, proto) },
		ServiceAt:    serviceAt,
		Resolve:      firstAddress,
		Stat:         stat,
		Script:       func(name string) (string, bool) { return scriptPath(name), scriptPath(name) != "" },
		Scripts:      sync.OnceValue(func() []string { return scripts(dir, units()) }),
		ScriptDir:    filepath.Join(dir, config.ResourceDirName),
		StonithType:  func(name string) bool { return slices.Contains(stonithTypes(), name) || fenceAgent(name) },
		StonithTypes: stonithTypes,
		StonithNames: stonithNames,
		StonithLacks: func(typ string) string { return stonithLacks(typ, programDirs, stonithDirs) },
		FenceAgent:   cached(fenceAbility),
		ReadFile:     func(path string) ([]byte, error) { return infile.Read(path, infile.Config) },
		UnitFiles:    func(unit string) []string { return unitFiles(systemd.Dirs, unit) },
		MirrorOf:     mirrorOf(dir),
		RealPath:     resource.RealPath,
		Virtual:      virtual,
		CorePattern:  firstLine("/proc/sys/kernel/core_pattern"),
		CoreUsesPID:  firstLine("/proc/sys/kernel/core_uses_pid"),
	}
}

// cached calls f only once for each name. Thousands of lines can name the same script or agent, and each answer costs a
// search of the unit directories or the run of a program. An Env is made anew each time that the files are read.
func cached[T any](f func(name string) T) func(name string) T {
	var known sync.Map
	return func(name string) T {
		once, _ := known.LoadOrStore(name, sync.OnceValue(func() T { return f(name) }))
		return once.(func() T)()
	}
}

// CheckEnv is Env for looking at a directory that may be a copy: one without a
// resource.d is for the scripts of this machine.
func CheckEnv(dir string) check.Env {
	env := check.Env{
		Env:         Env(dir),
		InterfaceOf: InterfaceOf,
		Units:       func(g config.Group) []check.UnitProblem { return unitProblems(dir, g) },
		Mirrors:     func() config.Mirrors { return Mirrors(dir) },
	}
	if stat(env.ScriptDir).Kind != config.Directory {
		here := Env(config.HADir)
		env.Script, env.Scripts, env.ScriptDir = here.Script, here.Scripts, here.ScriptDir
	}
	return env
}

// Files reads the configuration files of dir.
func Files(dir string) config.Files {
	return config.Files{
		HA:          read(dir, config.HACfName),
		Authkeys:    read(dir, config.AuthkeysName),
		Haresources: read(dir, config.HaresourcesName),
		Ext:         read(dir, config.ExtName),
	}
}

func read(dir, name string) config.File {
	f := config.File{Name: config.FileIn(dir, name)}
	info, err := os.Stat(filepath.Join(dir, name))
	if err == nil {
		f.Mode = info.Mode()
		f.Data, err = infile.Read(filepath.Join(dir, name), infile.Config)
	}
	f.Refused = infile.IsRefused(err)
	f.Err = wording.Pathless(err) // the place is named by the finding already
	return f
}

// hostname is uname -n, or the first line of nodeinfo (heartbeat-config 1).
func hostname(dir string) (name string, fromFile bool) {
	if b, err := infile.Read(filepath.Join(dir, config.NodeinfoName), infile.Config); err == nil {
		if lines := filetext.Read(b, filetext.Words).Lines; len(lines) > 0 && strings.TrimSpace(lines[0].Text) != "" {
			return strings.TrimSpace(lines[0].Text), true
		}
	}
	name, _ = os.Hostname()
	return name, false
}

func firstLine(path string) string {
	b, err := os.ReadFile(path)
	if err != nil {
		return ""
	}
	line, _, _ := strings.Cut(string(b), "\n")
	return line
}

// iface asks the way the original does, by ioctl: that knows labels (eth0:0) too.
func iface(name string) (config.Interface, bool) {
	name = nic.Default.Name(name)
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return config.Interface{}, false
	}
	defer func() { _ = unix.Close(fd) }()
	req, err := unix.NewIfreq(name)
	if err != nil {
		return config.Interface{}, false
	}
	base, _, _ := strings.Cut(name, ":")
	i, err := net.InterfaceByName(base)
	if err != nil {
		return config.Interface{}, false
	}
	out := config.Interface{Up: i.Flags&net.FlagUp != 0, IPv4: unix.IoctlIfreq(fd, unix.SIOCGIFADDR, req) == nil}
	if out.IPv4 {
		_, err := media.Broadcast(name)
		out.NoBroadcast = err != nil
	}
	addrs, _ := i.Addrs()
	for _, a := range addrs {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			out.Addrs = append(out.Addrs, p)
		}
	}
	return out, true
}

func lookupUser(name string) (int, bool) {
	u, err := user.Lookup(name)
	if err != nil {
		return 0, false
	}
	id, err := strconv.Atoi(u.Uid)
	return id, err == nil
}

func lookupGroup(name string) (int, bool) {
	g, err := user.LookupGroup(name)
	if err != nil {
		return 0, false
	}
	id, err := strconv.Atoi(g.Gid)
	return id, err == nil
}

// service reads the services file; the names built into package net are not
// what the administrator sees.
func service(name, proto string) (int, bool) {
	port := 0
	eachService(func(names []string, p int, pr string) bool {
		if pr == proto && slices.Contains(names, name) {
			port = p
		}
		return port == 0
	})
	return port, port != 0
}

func serviceAt(port int, proto string) (string, bool) {
	name := ""
	eachService(func(names []string, p int, pr string) bool {
		if p == port && pr == proto {
			name = names[0]
		}
		return name == ""
	})
	return name, name != ""
}

func eachService(f func(names []string, port int, proto string) (more bool)) {
	file, err := os.Open("/etc/services")
	if err != nil {
		return
	}
	defer func() { _ = file.Close() }()
	for s := bufio.NewScanner(file); s.Scan(); {
		line, _, _ := strings.Cut(s.Text(), "#")
		words := strings.Fields(line)
		if len(words) < 2 {
			continue
		}
		num, proto, ok := strings.Cut(words[1], "/")
		port, err := strconv.Atoi(num)
		if !ok || err != nil {
			continue
		}
		if !f(append([]string{words[0]}, words[2:]...), port, proto) {
			return
		}
	}
}

func firstAddress(network, host string) (netip.Addr, error) {
	addrs, err := resolve.Default.Lookup(context.Background(), network, host)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("%w: %v", config.ErrUnknownHost, err)
	}
	return addrs[0], nil
}

// memoryMajor is the number of the driver of /dev/null, /dev/zero, and /dev/random.
const memoryMajor = 1

// Executable reports whether somebody may execute the file at path.
func Executable(path string) bool { return stat(path).Executable() }

func stat(path string) config.FileInfo {
	info, err := os.Stat(path)
	if err != nil {
		return config.FileInfo{}
	}
	out := config.FileInfo{Kind: config.OtherFile, Mode: info.Mode().Perm()}
	switch m := info.Mode(); {
	case m.IsRegular():
		out.Kind = config.Regular
	case m.IsDir():
		out.Kind = config.Directory
	case m&os.ModeCharDevice != 0:
		out.Kind = config.CharDevice
		if sys, ok := info.Sys().(*syscall.Stat_t); ok {
			out.Memory = unix.Major(uint64(sys.Rdev)) == memoryMajor
		}
	}
	return out
}

package witness

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/sdnotify"
	"example.org/classicha.git/internal/writer"

	"golang.org/x/sys/unix"
)

const usage = `Usage: heartbeatd --witness [--dir=DIR] [[ADDRESS:]PORT]

Runs a witness: a tie-breaker for two-node clusters. If the nodes lose contact, the witness gives its vote to one of them.
It runs no services and stays in the foreground. It needs the output of "hb_keygen --witness" on a node of each cluster in
` + config.HADir + `/witness/CLUSTER/authkeys (mode 600). CLUSTER is the value of "cluster" in that cluster's ha.cf (default linux-ha).
With --dir, it reads DIR/CLUSTER.authkeys instead, and writes only to DIR/votes. With a port above 1023, it then needs no root.
`

// Main is heartbeatd --witness; conf and varlib are the directories of heartbeat.
func Main(args []string, conf, varlib string, stderr io.Writer) int {
	addr, dir, ok := parseArguments(args)
	if !ok {
		_, _ = fmt.Fprint(stderr, usage)
		return 2
	}
	if _, port, err := net.SplitHostPort(addr); err != nil || !isPort(port) {
		_, _ = fmt.Fprintf(stderr, "heartbeatd: %q is not a valid [ADDRESS:]PORT; write 6940, 192.0.2.3:6940 or [2001:db8::3]:6940\n", addr)
		return 2
	}
	s, err := newServer(conf, varlib, dir)
	if err != nil {
		_, _ = fmt.Fprintf(stderr, "heartbeatd: --dir: %v; name the directory that has CLUSTER.authkeys\n", err)
		return 1
	}
	// A write to a frozen disk would keep this process from ending, and its port from a new witness.
	writerErr := writer.Start((*exec.Cmd).Start)
	defer writer.Stop(time.Second)
	host, _ := os.Hostname()
	log := hlog.New(hlog.Options{Entity: "witness"}, hlog.Config{Facility: hlog.NoFacility, SyslogMsgFmt: true, Stderr: stderr, Host: host})
	defer log.Close()
	if writerErr != nil {
		log.Warnf("%v", writerErr)
	}
	conn, err := net.ListenPacket("udp", addr)
	if errors.Is(err, unix.EACCES) {
		log.Errorf("%v: a port below 1024 needs root; name another one, such as 6940, and use it in hb witness HOST:PORT", err)
		return 1
	} else if errors.Is(err, unix.EADDRNOTAVAIL) {
		log.Errorf("%v: this host does not have that address; give only the port", err)
		return 1
	} else if err != nil {
		log.Errorf("%v: check whether another witness or a cluster node uses this port", err)
		return 1
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	s.Log = log
	log.Infof("witness listening on %s, clusters in %s", conn.LocalAddr(), s.Conf)
	if found, _ := filepath.Glob(s.authkeys("*")); len(found) == 0 {
		log.Warnf("no cluster is configured yet: run hb_keygen --witness on a node, and copy its output to %s", s.authkeys("CLUSTER"))
	}
	if err := s.Serve(&supervisedConn{PacketConn: conn, systemd: sdnotify.FromEnv()}); err != nil {
		log.Errorf("%v", err)
		return 1
	}
	return 0
}

func isPort(text string) bool {
	_, err := net.DefaultResolver.LookupPort(context.Background(), "udp", text)
	return err == nil
}

// parseArguments returns an empty dir without --dir.
func parseArguments(args []string) (addr, dir string, ok bool) {
	for ; len(args) > 0; args = args[1:] {
		value, isDir := strings.CutPrefix(args[0], "--dir=")
		if args[0] == "--dir" && len(args) > 1 {
			value, isDir, args = args[1], true, args[1:]
		}
		switch {
		case isDir && value != "" && dir == "":
			dir = value
		case !isDir && value != "" && value[0] != '-' && addr == "":
			addr = value
		default:
			return "", "", false
		}
	}
	addr = cmp.Or(addr, strconv.Itoa(config.WitnessPort))
	if _, err := strconv.ParseUint(addr, 10, 16); err == nil {
		addr = ":" + addr
	}
	return addr, dir, true
}

// newServer never keeps the copies of the votes in dir, which outlives a reboot. Each dir has its own copies, because two
// witnesses may know a cluster of the same name. Without a tmpfs, each restart counts as a reboot.
func newServer(conf, varlib, dir string) (*Server, error) {
	run := cmp.Or(os.Getenv("HA_VARRUN"), config.RunDir)
	if dir == "" {
		return &Server{Conf: filepath.Join(conf, "witness"), State: filepath.Join(varlib, "witness"), Memory: memoryDir(filepath.Join(run, "witness"))}, nil
	}
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err == nil {
		_, err = os.ReadDir(dir)
	}
	if err != nil {
		return nil, err
	}
	if uid := os.Geteuid(); uid != 0 && os.Getenv("HA_VARRUN") == "" {
		run = "/run/user/" + strconv.Itoa(uid)
	}
	memory := filepath.Join(run, fmt.Sprintf("witness-%.8x", sha256.Sum256([]byte(dir))))
	return &Server{Conf: dir, Flat: true, State: filepath.Join(dir, "votes"), Memory: memoryDir(memory)}, nil
}

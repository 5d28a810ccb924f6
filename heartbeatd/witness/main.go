package witness

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/sdnotify"
	"example.org/classicha.git/internal/writer"

	"golang.org/x/sys/unix"
)

const usage = `Usage: heartbeatd --witness [[ADDRESS:]PORT]

Runs a witness: a tie-breaker for two-node clusters. If the nodes lose contact, the witness gives its vote to one of them.
It runs no services and stays in the foreground. It needs the authkeys of each cluster in ` + config.HADir + `/witness/CLUSTER/authkeys
(mode 600), where CLUSTER is the value of "cluster" in that cluster's ha.cf (default linux-ha).
`

// Main is heartbeatd --witness; conf and varlib are the directories of heartbeat.
func Main(args []string, conf, varlib string, stderr io.Writer) int {
	addr := ":" + strconv.Itoa(config.WitnessPort)
	if len(args) == 1 && args[0] != "" && args[0][0] != '-' {
		addr = args[0]
		if _, err := strconv.ParseUint(addr, 10, 16); err == nil {
			addr = ":" + addr
		}
	} else if len(args) > 0 {
		_, _ = fmt.Fprint(stderr, usage)
		return 2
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
	if err != nil {
		log.Errorf("%v: check whether another witness or a cluster node uses this port", err)
		return 1
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	s := &Server{Conf: filepath.Join(conf, "witness"), State: filepath.Join(varlib, "witness"), Log: log}
	s.Memory = memoryDir(filepath.Join(cmp.Or(os.Getenv("HA_VARRUN"), config.RunDir), "witness"))
	log.Infof("witness listening on %s, clusters in %s", conn.LocalAddr(), s.Conf)
	if found, _ := filepath.Glob(filepath.Join(s.Conf, "*", config.AuthkeysName)); len(found) == 0 {
		log.Warnf("no cluster is configured yet: copy a cluster's authkeys to %s/CLUSTER/%s", s.Conf, config.AuthkeysName)
	}
	if err := s.Serve(&supervisedConn{PacketConn: conn, systemd: sdnotify.FromEnv()}); err != nil {
		log.Errorf("%v", err)
		return 1
	}
	return 0
}

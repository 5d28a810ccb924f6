package hbservice

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"

	"example.org/classicha.git/heartbeatd/service/audit"
)

func put(t *testing.T, file, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must(t, os.WriteFile(file, []byte(text), 0o600))
}

func TestPrepareMariaDBWritesWhereTheServerReads(t *testing.T) {
	host := &audit.Host{Root: t.TempDir()}
	put(t, host.Root+"/etc/my.cnf", "!includedir /etc/my.cnf.d\n")
	put(t, host.Root+"/etc/mysql/conf.d/unused.cnf", "")
	if prepare(t.Context(), host, "mariadb") == nil {
		t.Error("it succeeds although the server reads no directory")
	}
	put(t, host.Root+"/etc/my.cnf.d/server.cnf", "")
	for range 2 {
		must(t, prepare(t.Context(), host, "mariadb"))
	}
	if stray, _ := os.ReadDir(host.Root + "/etc/mysql/conf.d"); len(stray) != 1 || host.Layout("mariadb").Prepare != "" {
		t.Errorf("conf.d has %v, and the layout is %+v", stray, host.Layout("mariadb"))
	}
}

func TestPrepareRedisEditsOnlyAfterASuccessfulRewrite(t *testing.T) {
	const before = "dir /data\n# appendonly maybe\nappendonly no\n"
	for status, want := range map[string]string{"err": before, "ok": "dir /data\n# appendonly maybe\nappendonly yes\nappendfsync always\n"} {
		s := newServer(t)
		file := s.host.Root + "/etc/redis/redis.conf"
		put(t, file, before)
		go s.serve(func(c net.Conn) {
			const format = "aof_enabled:1\r\naof_rewrite_scheduled:0\r\naof_rewrite_in_progress:%d\r\naof_last_bgrewrite_status:%s\r\n"
			info := fmt.Sprintf(format, 1, "ok")
			for lines := bufio.NewScanner(c); lines.Scan(); {
				switch lines.Text() {
				case "PING", "CONFIG":
					_, _ = io.WriteString(c, "+OK\r\n")
				case "INFO":
					_, _ = fmt.Fprintf(c, "$%d\r\n%s\r\n", len(info), info)
					info = fmt.Sprintf(format, 0, status)
				}
			}
		})
		err := prepare(t.Context(), s.host, "redis")
		if got, _ := os.ReadFile(file); string(got) != want || (err == nil) != (status == "ok") {
			t.Errorf("with the status %s, the error is %v and the file is %q", status, err, got)
		}
		if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
			t.Errorf("the file has lost its mode: %v, %v", info, err)
		}
	}
}

func TestPrepareMosquittoRespectsAChosenInterval(t *testing.T) {
	const stock = "persistence true\npersistence_location /var/lib/mosquitto/\n#autosave_interval 1800\ninclude_dir /etc/mosquitto/conf.d"
	for own, want := range map[string]string{"listener 1883\n": stock + saveEachChange, "autosave_interval 60\n": stock, "persistence false\n": stock} {
		host := &audit.Host{Root: t.TempDir()}
		file := host.Root + "/etc/mosquitto/mosquitto.conf"
		put(t, file, stock)
		put(t, host.Root+"/etc/mosquitto/conf.d/own.conf", own)
		for range 2 {
			must(t, prepare(t.Context(), host, "mosquitto"))
		}
		if l := host.Layout("mosquitto"); len(l.Data) != 1 || l.Data[0] != "/var/lib/mosquitto" || l.Gaps.Data {
			t.Errorf("beside %q, the layout is %+v", own, l)
		}
		if got, _ := os.ReadFile(file); string(got) != want { //nolint:gosec // It is the test's own file.
			t.Errorf("beside %q, the file is %q", own, got)
		}
	}
}

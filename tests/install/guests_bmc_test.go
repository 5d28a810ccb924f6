package install

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// startBMCs gives both nodes the simulated BMC of the fresh machines, and serves its control program.
func (g *guests) startBMCs() {
	g.t.Helper()
	g.outside("install", "testdata/machines", g.dir)
	mux := http.NewServeMux()
	mux.HandleFunc("POST /event", func(w http.ResponseWriter, r *http.Request) {
		if err := g.happen(r.FormValue("text")); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		}
	})
	for _, name := range []string{"serv-a", "serv-b"} {
		m := g.machines[name]
		mux.HandleFunc("GET /"+name, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprintln(w, map[bool]int{true: 1}[m.powered.Load()])
		})
		dir := filepath.Join(g.dir, name+".bmc")
		g.must(os.Mkdir(dir, 0o700))
		g.must(os.WriteFile(filepath.Join(dir, "lan.conf"), fmt.Appendf(nil, bmcConfig, fmt.Sprint("203.0.113.", m.host), filepath.Join(g.dir, "machines"), name), 0o600))
		g.must(os.WriteFile(filepath.Join(dir, "bmc.emu"), []byte(bmcCommands), 0o600))
		cmd := exec.CommandContext(g.t.Context(), "ipmi_sim", "-n", "-c", "lan.conf", "-f", "bmc.emu", "-s", dir)
		cmd.Dir = dir
		g.must(g.network.Start(cmd))
		g.t.Cleanup(func() { _ = cmd.Wait() })
	}
	listener, err := new(net.ListenConfig).Listen(g.t.Context(), "unix", filepath.Join(g.dir, "socket"))
	g.must(err)
	server := &http.Server{Handler: mux, ReadHeaderTimeout: time.Minute}
	var served sync.WaitGroup
	served.Go(func() { _ = server.Serve(listener) })
	g.t.Cleanup(func() {
		_ = server.Close()
		served.Wait()
		g.booting.Wait()
	})
}

// happen switches the power of machines. It does not wait for a boot.
func (g *guests) happen(text string) error {
	g.t.Log("event:", text)
	for phrase := range strings.SplitSeq(text, " and ") {
		name, event, _ := strings.Cut(phrase, " ")
		switch m := g.machines[name]; {
		case m != nil && event == powerCut:
			m.Kill()
			m.powered.Store(false)
		case m != nil && event == "is powered on":
			if !m.powered.Swap(true) {
				g.booting.Go(func() {
					if err := m.Boot(); err != nil {
						g.t.Errorf("%s: %v", name, err)
					}
				})
			}
		default:
			return fmt.Errorf("unknown event %q; a virtual machine %s or is powered on", phrase, powerCut)
		}
	}
	return nil
}

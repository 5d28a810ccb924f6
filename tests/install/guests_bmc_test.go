package install

import (
	"fmt"
	"strings"

	"example.org/classicha.git/tests/internal/machines"
)

// startBMCs gives both nodes the simulated BMC of the fresh machines, and serves its control program.
func (g *guests) startBMCs() {
	g.t.Helper()
	g.t.Cleanup(g.booting.Wait)
	control := machines.ServeControl(g.t, g.dir, machines.Controls{Event: g.happen, State: func(name string) string {
		if m := g.machines[name]; m != nil && m.powered.Load() {
			return "1"
		}
		return "0"
	}})
	for _, name := range []string{"serv-a", "serv-b"} {
		machines.StartBMC(g.t, control, name, fmt.Sprint("203.0.113.", g.machines[name].host), g.network.Start)
	}
}

// happen switches the power of machines. It does not wait for a boot.
func (g *guests) happen(text string) error {
	g.t.Log("event:", text)
	for phrase := range strings.SplitSeq(text, " and ") {
		name, event, _ := strings.Cut(phrase, " ")
		switch m := g.machines[name]; {
		case m != nil && (event == machines.PowerCut || event == "is fenced"):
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
			return fmt.Errorf("unknown event %q; a virtual machine %s or is powered on", phrase, machines.PowerCut)
		}
	}
	return nil
}

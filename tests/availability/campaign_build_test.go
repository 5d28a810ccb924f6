package availability

import (
	_ "embed"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

var (
	//go:embed testdata/notes.py
	notesProgram string
	//go:embed testdata/install-notes.sh
	notesInstaller string
)

func campaignImage(t *testing.T) *machines.System {
	t.Helper()
	debs := machines.BuildPackages(t, option("COMMIT"))
	image := newImage(t, debs, "nftables")
	addPackages(t, image, "/usr/local/src", debs)
	image.Write("/usr/local/src/notes.py", notesProgram, 0o644)
	image.Write("/usr/sbin/install-notes", notesInstaller, 0o755)
	image.Write(notes.conf, "listen_addresses = '*'\nport = 8080\n", 0o644)
	image.Run("sh", "-ec", `install-notes 1; systemctl enable notes; install -d -o www-data /var/lib/notes
		pg_conftool set max_connections 30`)
	return image
}

// history says how hb builds a cluster.
type history struct {
	setup     setup
	services  []service
	notesHome string // PostgreSQL always begins on serv-a.
	stages    []stage
}

type stage struct{ name, script string }

func (h history) String() string {
	var names []string
	for _, s := range h.stages {
		names = append(names, s.name)
	}
	return fmt.Sprintf("%s, notes on %s: %s", h.setup, h.notesHome, strings.Join(names, ", "))
}

// clusterOf returns the number of a seed's cluster. A hundred seeds share eight clusters, which keeps four labs equally busy.
func clusterOf(seed int) int { return (seed - 1) * 8 / 100 }

const (
	fenceByHand = `device='fence_ipmilan username=admin password=bmc-secret lanplus=1 cipher=3'
echo "stonith_host serv-a $device pcmk_host_list=serv-b ip=203.0.113.12
stonith_host serv-b $device pcmk_host_list=serv-a ip=203.0.113.11" >>/etc/ha.d/ha.cf
chmod 600 /etc/ha.d/ha.cf; ssh serv-b chmod 600 /etc/ha.d/ha.cf; hb apply -y; hb status --wait; hb tune -y`
	// The cluster cannot know the protocol or the files of one's own service, so docs/how-to/own-service.md asks for these lines.
	describeNotes = `for line in 'monitor notes interval=5s timeout=3s kill=5s http://127.0.0.1:8081/' 'same /etc/notes.conf'; do
	grep -qxF "$line" /etc/ha.d/haext.cf || echo "$line" >>/etc/ha.d/haext.cf
done; hb apply -y`
)

func createInstance(name string, port int) string {
	return fmt.Sprintf(`pg_createcluster $PG %s -p %d -o listen_addresses='*' -o max_connections=30 -- --wal-segsize=1
		cp /etc/postgresql/$PG/main/pg_hba.conf /etc/postgresql/$PG/%[1]s; pg_ctlcluster $PG %[1]s start; hb apply -y`, name, port)
}

// drawHistory draws the parts of a cluster and their order. A part joins the previous command if that has an option for it.
func drawHistory(number int) history {
	random := rand.New(rand.NewPCG(uint64(number), 1))
	h := history{setup: []setup{"FW", "W", "F"}[number%3], services: []service{mainDB, notes}, notesHome: "serv-a"}
	parts := []string{"postgresql", "notes", "peer"}
	if h.setup.hasFencing() {
		parts = append(parts, "fence")
	}
	if h.setup.hasWitness() {
		parts = append(parts, "witness")
	}
	if random.IntN(2) == 0 {
		parts, h.services = append(parts, "reports"), append(h.services, reportsDB)
	}
	needs := map[string]string{"fence": "peer", "witness": "peer", "reports": "postgresql"}
	var done []string
	for len(done) < len(parts) {
		part := parts[random.IntN(len(parts))]
		if slices.Contains(done, part) || needs[part] != "" && !slices.Contains(done, needs[part]) || part == "peer" && done == nil {
			continue
		}
		if part == "notes" && slices.Contains(done, "peer") && random.IntN(2) == 0 {
			h.notesHome = "serv-b"
		}
		h.add(part, done)
		done = append(done, part)
	}
	h.stages = append(h.stages, stage{"apply", describeNotes})
	return h
}

func (h *history) add(part string, done []string) {
	begin := func(name, script string) { h.stages = append(h.stages, stage{name, script}) }
	extend := func(options string) {
		last := &h.stages[len(h.stages)-1]
		last.name, last.script = last.name+"+"+part, last.script+options
	}
	group := map[string]string{
		"postgresql": "postgresql --disk=/dev/sdb:/var/lib/postgresql --vip=" + virtualIP + "/24",
		"notes":      "notes --disk=/dev/sdc:/var/lib/notes --vip=" + notes.ip + "/24",
	}[part]
	switch {
	case done == nil:
		begin("init "+part, "hb init --apply -y --node=serv-a=192.0.2.11 --replication=serv-a=198.51.100.11 --service="+group)
	case part == "postgresql":
		begin("add postgresql", "hb add -y --from=serv-a "+group)
	case part == "notes":
		begin("add notes", "hb add -y --from="+h.notesHome+" "+group)
	case part == "peer" && len(done) == 1:
		extend(" --node=serv-b=192.0.2.12 --replication=serv-b=198.51.100.12")
	case part == "peer":
		begin("node add", "hb node add -y serv-b --replication=198.51.100.12")
	case part == "fence" && done[len(done)-1] == "peer":
		extend(fenceOptions)
	case part == "fence":
		begin("fence by hand", fenceByHand)
	case part == "witness":
		begin("witness", "hb witness -y "+witnessAddress)
	case part == "reports":
		begin("second instance", createInstance(part, reportsDB.port)+"\n"+strings.Replace(createDatabase, "psql", fmt.Sprint("psql -p ", reportsDB.port), 1))
	}
}

// venue is a cluster of the campaign, with the clients of each service.
type venue struct {
	*cluster
	history
	audiences []*audience // The first one uses mainDB.
}

func newVenue(t *testing.T, image *machines.System, number int) *venue {
	t.Helper()
	h, start := drawHistory(number), time.Now()
	options := machines.SiteOptions{DiskSize: 256 << 20, Witness: h.setup.hasWitness(), FallibleVar: true, SpareDisks: true, SpareSize: 64 << 20, Manager: machines.Networkd}
	v := &venue{cluster: &cluster{t: t, Site: machines.NewSite(t, image, options)}, history: h}
	v.shareKeys()
	v.run("serv-a", createDatabase)
	times := []time.Duration{time.Since(start).Round(time.Second)}
	for _, s := range h.stages {
		v.run("serv-a", mainDB.variables()+s.script)
		times = append(times, time.Since(start).Round(time.Second))
	}
	for _, s := range h.services {
		v.audiences = append(v.audiences, newAudience(v.cluster, s))
	}
	v.client = v.audiences[0].regular
	repeat(t, tick, func() {
		if v.ownedTwice(virtualIP) || v.ownedTwice(v.audienceOf(notes).current().ip) {
			v.twoOwners.Add(1)
		}
	})
	fmt.Printf("cluster %d (%v) is built; the boot and the stages ended after %v\n", number, h, times)
	return v
}

func (v *venue) audienceOf(s service) *audience { return v.audiences[slices.Index(v.services, s)] }

func (v *venue) home(a *audience) *machines.Machine {
	if a.service == notes {
		return v.Machine(v.notesHome)
	}
	return v.Machine("serv-a")
}

// node returns the node that has a role for a service. If no node has the virtual IP, the service's first node counts as active.
func (v *venue) node(a *audience, r role) *machines.Machine {
	m := v.home(a)
	if v.peer(m).HasAddress(a.current().ip) != (r == standby) {
		return v.peer(m)
	}
	return m
}

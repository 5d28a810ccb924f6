package install

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab/manual"
)

// recipe is a sequence of guides that runs on fresh machines (see machines.SiteLayout). The page's markup is that of
// package manual; the machines are serv-a, serv-b and client, and "after" names one of the events.
//
// The machines get the packages that the page installs with "apt-get install", and nothing else is done to them.
type recipe struct {
	page  string   // the name of the test
	parts []string // See readParts.

	debian string // If it is set, the machines must have this release.
	site   machines.SiteOptions
	// image, if set, replaces Debian with the packages that the page installs.
	image func(*testing.T) *machines.System

	// surroundings, if set, provides what the page requires outside the nodes, such as web servers.
	surroundings func(*fresh)
	// before, if set, runs before each block and its event. It may choose a variant of the block that the page describes.
	before func(*fresh, manual.Block) manual.Block
	// afterwards, if set, goes on with the machines as the page has left them.
	afterwards func(*fresh)
}

const (
	prepared        = "install#Set up ssh#Install the fence agent"
	database        = "postgresql#Prepare the database#Create the cluster"
	witnessStep     = "witness#Use a third host"
	english         = "test/upgrades#A database that sorts English"
	postgresCluster = "postgresql#Create the cluster"
)

var (
	withWitness    = machines.SiteOptions{Witness: true}
	containerParts = []string{prepared, "containers#Install the engine", "test/containers#Image", "containers#Prepare the project#Create the cluster",
		"test/containers#Drill#Failover", "containers#Change the project"}
	guestParts = []string{prepared, "virtual-machines#Create the cluster", "test/virtual-machines#Before", "virtual-machines#Add the guest",
		"test/virtual-machines#Switchover and power cut", "virtual-machines#Change the guest"}
)

var recipes = []recipe{
	{page: "postgresql", parts: []string{prepared, "postgresql", "test/postgresql"}, site: withWitness},
	{page: "runbook", parts: []string{prepared, "install#Open the firewall", database, witnessStep, "own-service", "operate", "../recovery/runbook"},
		site: machines.SiteOptions{Witness: true, SpareDisks: true}, before: causeFault, afterwards: dataHasSurvived},
	{page: "monitoring", parts: []string{prepared, database + "#Test a switchover", "test/monitoring#Load", "monitoring", "test/monitoring#Find a missing file"},
		surroundings: webhook},
	{page: "backup", parts: []string{prepared, database, "test/backup#sshd", "backup#Prepare the repository#Set up the backup#Get a file back#Remove old backups",
		"test/backup#Test both nodes", "backup#Restore the whole cluster", "install#Set up ssh", "backup#Run the restore", "test/backup#Restored"},
		before: restoreEarlierDay, afterwards: earlierDayIsRestored},
	{page: "bucket-witness", parts: []string{prepared, database + "#Test a switchover", "witness#Use a bucket", "test/bucket"},
		surroundings: func(f *fresh) { f.AddObjectStore() }, afterwards: bucketKeyIsTested},
	{page: "mariadb", parts: []string{prepared, "mariadb", "test/mariadb"}, site: withWitness},
	{page: "web-application", parts: []string{prepared, "web-application#Install the application#Create the cluster", "test/web-application#Surroundings",
		"web-application#Test it#Change one part#Add a part, and renew the certificate#Keep a cron job", "test/web-application#Failover"}, site: withWitness},
	{page: "cyrus", parts: []string{prepared, "mariadb#Create the cluster", "cyrus", "test/cyrus"}, site: machines.SiteOptions{SpareDisks: true}},
	{page: "mail-server", parts: []string{"install#Set up ssh", "test/empty", witnessStep, "mail-server"}, site: withWitness},
	{page: "daemons", parts: []string{"install#Set up ssh", "test/empty", witnessStep, "test/daemons"}, site: withWitness},
	{page: "containers", parts: containerParts},
	{page: "virtual-machines", parts: guestParts, surroundings: libvirtHosts},
	{page: "load-balancer", parts: []string{"install#Set up ssh", "load-balancer", "test/load-balancer"}, surroundings: webServers},
	rented("rented-servers", "witness#Use a host without root", lifeInAFile),
	rented("container-witness", "witness#Use a container", witnessContainerReboots),
	// These two go back from the last point and try again, which costs one outage more than the guides state.
	longevity("upgrade-os", postgresClient, 2, recipe{image: withMirror("bookworm", "postgresql", "locales"), debian: "12",
		parts: []string{prepared, english, postgresCluster, witnessStep,
			"upgrade-os#Prepare#Upgrade the standby#Rehearse#Upgrade the data#Go back#Upgrade the data#Admit the clients#Upgrade the other node"}}),
	longevity("upgrade-postgresql", postgresClient, 1, recipe{image: withMirror("trixie bookworm", "postgresql-client", "locales"), debian: "13",
		parts: []string{prepared, "test/upgrades#PostgreSQL 15", english, postgresCluster, witnessStep,
			"upgrade-database#Install the new PostgreSQL#Upgrade the data of PostgreSQL#Go back to the old PostgreSQL#Upgrade the data of PostgreSQL#Admit the clients"}}),
	longevity("upgrade-mariadb", mariadbClient, 1, recipe{image: withMirror("trixie bookworm"), debian: "13",
		parts: []string{prepared, "test/upgrades#MariaDB 10.11", "mariadb#Create the cluster", witnessStep, "test/upgrades#The repository of MariaDB 11.8",
			"upgrade-database#Upgrade MariaDB on the standby#Switch over to the new MariaDB"}}),
	longevity("replace-servers", postgresClient, 3, recipe{parts: []string{prepared, database, witnessStep, "replace-servers"}}),
}

// webhook receives the alerts of the guide to monitoring.
func webhook(f *fresh) {
	var received atomic.Bool
	f.AddWebServer("192.0.2.31", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var alert struct{ Text string }
		if json.NewDecoder(r.Body).Decode(&alert) == nil && strings.Contains(alert.Text, "maintenance") {
			received.Store(true)
		}
	}))
	f.t.Cleanup(func() {
		if !received.Load() {
			f.t.Error("the webhook has received no alert about maintenance mode")
		}
	})
}

// webServers starts the two backends of the load balancer, which answer with their names.
func webServers(f *fresh) {
	for name, address := range map[string]string{"web-1": "192.0.2.31", "web-2": "192.0.2.32"} {
		f.AddWebServer(address, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprintln(w, name) }))
	}
}

// TestRecipes follows each page.
func TestRecipes(t *testing.T) {
	needRecipes(t)
	t.Parallel()
	for _, r := range recipes {
		t.Run(r.page, func(t *testing.T) {
			if r.debian != "" && !machines.IsDebian(r.debian) {
				t.Skipf("make recipes ONLY=%s DEBIAN=%s runs it", r.page, r.debian)
			}
			needSystemd(t)
			blocks := readParts(t, r.parts...)
			if r.site.Witness && !slices.ContainsFunc(r.parts, func(part string) bool { return strings.HasPrefix(part, "witness#") }) { // The page links to that step.
				blocks = slices.Insert(blocks, slices.IndexFunc(blocks, asksForPasswords)+1, readParts(t, witnessStep)...)
			}
			r.run(t, blocks)
		})
	}
}

// blockLimit is how long a block may take, or may wait for its output.
const blockLimit = 4 * time.Minute

// readParts returns the blocks of pages. A part is a page of docs/how-to, or with "test/" one of testdata/guides, which has
// checks that a reader does not need. Each "#HEADING" after it selects the blocks directly below that heading.
func readParts(t *testing.T, parts ...string) (blocks []manual.Block) {
	t.Helper()
	nodes := nodesVariable(t)
	for _, part := range parts {
		words := strings.Split(part, "#")
		file := filepath.Join(repo, "docs/how-to", words[0]+".md")
		if name, ok := strings.CutPrefix(words[0], "test/"); ok {
			file = "testdata/guides/" + name + ".md"
		}
		all, err := manual.Read(file, "sh", "log")
		noError(t, err)
		for _, b := range all {
			for i, line := range b.Lines {
				b.Lines[i] = machines.ForRelease(strings.Replace(line, "$NODES", nodes, 1))
			}
		}
		if len(words) == 1 {
			blocks = append(blocks, all...)
		}
		for _, heading := range words[1:] {
			section := slices.DeleteFunc(slices.Clone(all), func(b manual.Block) bool { return b.Heading != heading })
			if len(section) == 0 {
				t.Fatalf("%s has no commands under %q", file, heading)
			}
			blocks = append(blocks, section...)
		}
	}
	return blocks
}

// nodesVariable returns the options that the guide to the installation puts into $NODES. Each block runs in a shell of its own.
func nodesVariable(t *testing.T) string {
	t.Helper()
	blocks, err := manual.Read(filepath.Join(repo, "docs/how-to/install.md"), "text")
	noError(t, err)
	for _, b := range blocks {
		if value, found := strings.CutPrefix(b.Text(), "NODES="); found {
			return strings.Join(strings.Fields(strings.ReplaceAll(value, "'", "")), " ")
		}
	}
	t.Fatal("install.md does not set NODES")
	return ""
}

// A recipe that selects sections must not leave one untested.
func TestEveryBlockHasARecipe(t *testing.T) {
	var run []manual.Block
	pages := map[string]bool{}
	for _, r := range recipes {
		run = append(run, readParts(t, r.parts...)...)
		for _, part := range r.parts {
			pages[strings.Split(part, "#")[0]] = true
		}
	}
	delete(pages, "install") // TestGuide runs the rest.
	for page := range pages {
		for _, b := range readParts(t, page) {
			if !slices.ContainsFunc(run, func(r manual.Block) bool { return r.Line == b.Line && r.Text() == b.Text() }) {
				t.Errorf("%s: no recipe runs line %d", page, b.Line)
			}
		}
	}
}

func TestEachServiceIsReadAfterAPowerCut(t *testing.T) {
	for _, r := range recipes {
		if slices.Contains([]string{"backup", "monitoring", "runbook", "replace-servers"}, r.page) || strings.HasPrefix(r.page, "upgrade-") { // These add a task to the database.
			continue
		}
		blocks := readParts(t, r.parts...)
		cut := slices.IndexFunc(blocks, func(b manual.Block) bool { return strings.Contains(b.After, machines.PowerCut) })
		if cut < 0 || !slices.ContainsFunc(blocks[cut:], func(b manual.Block) bool { return slices.Contains(b.Nodes, "client") && len(b.Shown) > 0 }) {
			t.Errorf("%s must show what the client reads after a node %s", r.page, machines.PowerCut)
		}
	}
}

// TestRecipesOfTheTutorials follows the scenarios for docs/compat/classic.md on machines with systemd, which have the packages installed.
// The tests in tests/docs follow them without systemd, and build from source.
func TestRecipesOfTheTutorials(t *testing.T) {
	needRecipes(t)
	t.Parallel()
	for _, page := range []string{"first-cluster", "first-mirror"} {
		t.Run(page, func(t *testing.T) {
			needSystemd(t)
			file := filepath.Join(repo, "tests/docs/testdata/classic", page+".md")
			blocks, err := manual.Read(file, "sh")
			if err != nil {
				t.Fatal(err)
			}
			recipe{page: page}.run(t, slices.DeleteFunc(blocks, func(b manual.Block) bool { return b.Lines[0] == "make" }))
		})
	}
}

// run boots fresh machines and runs the blocks of a page on them.
func (r recipe) run(t *testing.T, blocks []manual.Block) {
	t.Helper()
	if r.image == nil {
		r.image = func(t *testing.T) *machines.System { return freshImage(t, installedBy(blocks)...) }
	}
	f := &fresh{machines.NewSite(t, r.image(t), r.site), t}
	defer f.Report(r.page)
	if r.surroundings != nil {
		r.surroundings(f)
	}
	since := time.Now()
	for _, b := range blocks {
		if len(b.Nodes) == 0 || slices.ContainsFunc(b.Nodes, func(name string) bool { return f.Machine(name) == nil }) {
			t.Fatalf("%s, line %d: the block must name serv-a, serv-b or client; a block of the kind text is not run", b.Heading, b.Line)
		}
		if r.before != nil {
			b = r.before(f, b)
		}
		if b.After != "" {
			since = time.Now()
			noError(f.t, f.Event(b.After))
		}
		var running sync.WaitGroup
		for _, name := range b.Nodes {
			running.Go(func() { f.do(b, name, since) })
			if b.Where == "serv-b serv-a" { // The standby must finish first.
				running.Wait()
			}
		}
		running.Wait()
		if t.Failed() {
			t.Fatalf("%s, line %d: the page cannot be followed any further", b.Heading, b.Line)
		}
	}
	if r.afterwards != nil {
		r.afterwards(f)
	}
}

// installedBy returns the packages of the distribution that the blocks install.
func installedBy(blocks []manual.Block) (packages []string) {
	for _, b := range blocks {
		for _, line := range b.Lines {
			if words, ok := strings.CutPrefix(line, "apt-get install "); ok {
				packages = append(packages, strings.Fields(words)...)
			}
		}
	}
	return slices.DeleteFunc(packages, func(word string) bool { return strings.HasPrefix(word, "-") })
}

func asksForPasswords(b manual.Block) bool {
	return strings.Contains(b.Text(), "--fence=") && !strings.Contains(b.Text(), "password=")
}

// atTerminal types the passwords of the BMCs into hb init or hb node add, and agrees to the files and the plan.
func atTerminal(b manual.Block) manual.Block {
	const typist = `hb() { { for word; do [[ $word != --fence=* ]] || echo bmc-secret; done; printf 'y\ny\n'; } | SHELL=/bin/bash script -qec "$(printf '%q ' hb "$@")" /dev/null | tr -d '\r'; return "${PIPESTATUS[1]}"; }`
	if asksForPasswords(b) {
		b.Lines = append([]string{typist}, b.Lines...)
	}
	return b
}

// do runs the commands of a block on one machine, or waits until the machine has logged its lines.
func (f *fresh) do(b manual.Block, name string, since time.Time) {
	if b.Kind == "log" {
		for _, line := range b.Lines {
			if err := testkit.Wait(blockLimit, name+" logs "+line, func() bool {
				time.Sleep(time.Second)
				return manual.Pattern(line).MatchString(f.Machine(name).Journal(since.Format("--since=2006-01-02 15:04:05")))
			}); err != nil {
				f.t.Errorf("line %d: %v", b.Line, err)
				return
			}
		}
		return
	}
	began, limit := time.Now(), blockLimit
	if strings.Contains(b.Text(), "dist-upgrade") { // This replaces hundreds of packages.
		limit *= 5
	}
	printed, err := atTerminal(b).Run(limit, func(args ...string) (string, int) {
		return f.Run(limit, name, append([]string{"bash"}, args...)...)
	})
	if err != nil {
		f.t.Errorf("%s: %v", name, err)
		return
	}
	f.t.Logf("line %d on %s, %.1f s:\n%s%s", b.Line, name, time.Since(began).Seconds(), b.Text(), printed)
}

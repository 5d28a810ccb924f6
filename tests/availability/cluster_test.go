package availability

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/s3test"
)

// setup is F, W, FW, B (a bucket), or BP (a bucket behind a proxy that loses, delays and repeats requests).
// FC is F with method=cycle. The suffix -fast stands for hb tune --timings=fast, and -slow for the slowest store that works.
type setup string

var allSetups = []setup{"F", "W", "FW", "B", "BP", "FC", "F-fast", "W-fast", "FW-fast", "B-slow", plain, classic, rented, rentedRare}

// These setups have neither a fence device nor a witness.
const (
	plain   setup = "P" // hb init alone has written the files.
	classic setup = "C" // They are those of Heartbeat and DRBD, without haext.cf.
)

func (s setup) hasFencing() bool { return strings.Contains(string(s), "F") }
func (s setup) hasWitness() bool { return strings.Contains(string(s), "W") || s.isRented() }
func (s setup) hasBucket() bool  { return strings.Contains(string(s), "B") }
func (s setup) hasVote() bool    { return s.hasWitness() || s.hasBucket() }

// cluster is a site that runs the PostgreSQL recipe, and its client.
type cluster struct {
	*machines.Site
	t         *testing.T
	installed setup
	client    *client
	twoOwners atomic.Int64   // counts the ticks at which both nodes had the virtual IP
	owned     [2]atomic.Bool // see hadAddress
	inPair    bool           // The running cell has two faults.

	store machines.ObjectStore
	usual s3test.Fault // The store's proxy does this while no other fault is injected.
}

const tick = 100 * time.Millisecond

// firmwareUnit delays a boot by up to a minute while slowBootFile exists. A machine of the lab boots in seconds,
// so its return would otherwise hide that the peer cannot continue without it.
const (
	slowBootFile = "/root/slow-boot"
	firmwareUnit = `[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=-timeout 60 sh -c 'while [ -e ` + slowBootFile + ` ]; do sleep 0.5; done'
[Install]
WantedBy=sysinit.target
`
)

func newImage(t *testing.T, debs []string, packages ...string) *machines.System {
	t.Helper()
	if strings.Contains(option("SETUP"), string(rented)) {
		packages = append(packages, "haproxy", "nftables")
	}
	image := machines.NewServerImage(t, debs, append([]string{"postgresql", machines.FenceAgents(), "ipmitool", "ca-certificates"}, packages...)...)
	image.Write("/etc/systemd/system/firmware.service", firmwareUnit, 0o644)
	image.Run("sh", "-ec", `systemctl enable firmware
		pg_conftool set listen_addresses '*'
		echo 'host shop shop 192.0.2.0/24 scram-sha-256' >>"$(pg_conftool -s show hba_file)"`)
	return image
}

const createDatabase = `su - postgres -c 'psql -v ON_ERROR_STOP=1' <<'END'
CREATE ROLE shop LOGIN PASSWORD 'shop-secret';
CREATE DATABASE shop OWNER shop;
\connect shop
SET ROLE shop;
CREATE TABLE probe (id bigint, pad text);
END`

func newCluster(t *testing.T, image *machines.System, s setup) *cluster {
	t.Helper()
	c := &cluster{t: t, installed: s, Site: machines.NewSite(t, image, machines.SiteOptions{DiskSize: 192 << 20, Witness: s.hasWitness(), FallibleVar: true, Manager: machines.Networkd})}
	if s.hasBucket() {
		c.addBucket(s)
	}
	c.install(s)
	c.client = startClient(t, s.serviceAddress(), dialer{c.Network, connectTimeout, answerTimeout}, commitInterval)
	repeat(t, tick, func() {
		owners := c.owners()
		for _, m := range owners {
			c.hadAddress(m).Store(true)
		}
		if len(owners) == 2 && c.owns(owners[0]) { // The group may have moved between the two readings.
			c.twoOwners.Add(1)
		}
	})
	must(t, c.restore())
	return c
}

// ownedTwice looks at the first node again, to exclude an address that moved between the readings of the two nodes.
func (c *cluster) ownedTwice(address string) bool {
	nodes := c.Nodes()
	return nodes[0].HasAddress(address) && nodes[1].HasAddress(address) && nodes[0].HasAddress(address)
}

// hadAddress returns a flag that is set whenever the node is seen with the virtual IP.
func (c *cluster) hadAddress(m *machines.Machine) *atomic.Bool {
	return &c.owned[slices.Index(c.Nodes(), m)]
}

// run ends the test if the script fails.
func (c *cluster) run(machine, script string) {
	c.t.Helper()
	if out, code := c.Run(10*time.Minute, machine, "sh", "-ec", script); code != 0 {
		defer c.Report(path.Base(c.t.Name()) + "-setup")
		c.t.Fatalf("%s: %s: exit code %d\n%s", machine, script, code, out)
	}
}

// shareKeys gives each node the ssh key that all servers accept.
func (c *cluster) shareKeys() {
	for _, m := range c.Nodes() {
		must(c.t, machines.RunOnHost("cp", "-a", c.Machine("client").Path("/root/.ssh"), m.Path("/root")))
		c.run(m.Name(), "sed -i 's/^witness /witness,"+witnessAddress+" /' .ssh/known_hosts")
	}
}

// install follows docs/how-to/postgresql.md, and changes nothing that the verbs write.
func (c *cluster) install(s setup) {
	c.run("serv-a", createDatabase)
	c.run("serv-a", "ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519")
	c.run("client", "ssh serv-a cat .ssh/id_ed25519.pub | ssh serv-b tee -a .ssh/authorized_keys")
	c.run("serv-a", "ssh -o StrictHostKeyChecking=accept-new serv-b hostname")
	if s.isRented() {
		c.rent()
	}
	c.run("serv-a", s.initCommand())
	if s.hasWitness() {
		c.run("client", "ssh serv-a cat .ssh/id_ed25519.pub | ssh witness tee -a .ssh/authorized_keys")
		c.run("serv-a", "ssh -o StrictHostKeyChecking=accept-new "+witnessAddress+" hostname")
		c.run("serv-a", "hb witness -y "+witnessAddress)
	}
	if s.hasBucket() {
		c.run("serv-a", "hb witness -y "+bucketWitness)
	}
	if strings.HasSuffix(string(s), "-fast") {
		c.tuneToFast()
	}
	if s == classic {
		c.useClassicFiles()
	}
	if s == "B-slow" {
		c.usual = s3test.Slow(1400 * time.Millisecond)
		c.store.Set(c.usual)
	}
}

// tuneToFast fails if the change moves the service, or if a node is declared dead.
func (c *cluster) tuneToFast() {
	owners, start := c.owners(), time.Now().Add(time.Second)
	time.Sleep(time.Second)
	c.run("serv-a", "hb tune --timings=fast -y")
	if journal := c.journals(start); !slices.Equal(c.owners(), owners) || strings.Contains(journal, ": is dead") {
		c.t.Fatalf("the change of the timings has disturbed the cluster:\n%s", journal)
	}
}

const witnessAddress = "203.0.113.101"

// addPackages puts packages into a directory of the image.
func addPackages(t *testing.T, image *machines.System, dir string, debs []string) {
	t.Helper()
	image.Run("mkdir", "-p", dir)
	for _, deb := range debs {
		data, err := os.ReadFile(deb)
		must(t, err)
		image.Write(path.Join(dir, path.Base(deb)), string(data), 0o644)
	}
}

const (
	fenceDevice  = "=fence_ipmilan:username=admin,password=bmc-secret,lanplus=1,cipher=3,ip="
	fenceOptions = " --fence=serv-a" + fenceDevice + "203.0.113.11 --fence=serv-b" + fenceDevice + "203.0.113.12"
)

func (s setup) initCommand() string {
	if s.isRented() {
		return rentedInit
	}
	command := `hb_init --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 \
		--replication=serv-a=198.51.100.11 --replication=serv-b=198.51.100.12 --gateway=192.0.2.1 \
		--drbd=/dev/sdb:/var/lib/postgresql --service=postgresql --apply -y --vip=` + virtualIP + "/24"
	if s.hasFencing() {
		command += fenceOptions
	}
	if s == "FC" {
		command = strings.ReplaceAll(command, "lanplus=1", "lanplus=1,method=cycle")
	}
	return command
}

// owns reports whether a node has the virtual IP, or would tell a load balancer that it is active.
func (c *cluster) owns(m *machines.Machine) bool {
	if c.installed.isRented() {
		return saysActive(m)
	}
	return m.HasAddress(virtualIP)
}

func (c *cluster) owners() []*machines.Machine {
	return slices.DeleteFunc(c.Nodes(), func(m *machines.Machine) bool { return !c.owns(m) })
}

func (c *cluster) peer(m *machines.Machine) *machines.Machine {
	return c.Nodes()[1-slices.Index(c.Nodes(), m)]
}

// onBoth calls f for both nodes at the same time.
func (c *cluster) onBoth(f func(*machines.Machine) error) error {
	var group errgroup.Group
	for _, m := range c.Nodes() {
		group.Go(func() error { return f(m) })
	}
	return group.Wait()
}

func (c *cluster) setSlowBoot(slow bool) {
	must(c.t, c.onBoth(func(m *machines.Machine) error {
		if slow {
			return os.WriteFile(m.Path(slowBootFile), nil, 0o600)
		}
		return os.RemoveAll(m.Path(slowBootFile))
	}))
}

// The conditions for await.
const (
	isRedundant = "drbdadm dstate r0 | grep -q UpToDate/UpToDate && hb_mon -s | grep -q '2 of 2 nodes active'"
	isOK        = "hb_mon -s | grep -q ^OK"
	isSettled   = "hb status --timeout=1" // The only warning may be that there is no witness.
)

// await reports whether the client is served and the condition holds on both nodes within the timeout.
func (c *cluster) await(timeout time.Duration, condition string) bool {
	fails := func(m *machines.Machine) bool { return shell(m, condition) != nil }
	for end := time.Now().Add(timeout); time.Now().Before(end); time.Sleep(4 * tick) {
		if c.client.served(2*time.Second) && len(c.owners()) == 1 && !slices.ContainsFunc(c.Nodes(), fails) {
			return true
		}
	}
	return false
}

// restore does what an operator would do to get the status OK, and finally cycles the power. Only with the classic files does it discard a copy.
func (c *cluster) restore() error {
	healthy := isOK
	if c.installed == plain {
		healthy = isSettled
	}
	for attempt := range 5 {
		if attempt == 3 {
			c.t.Logf("cycling the power, because the status is:\n%s", c.status())
			if !c.inPair {
				c.t.Error("a single fault has left the cluster in need of a power cycle")
			}
			must(c.t, c.onBoth((*machines.Machine).PowerOff))
		}
		must(c.t, c.onBoth((*machines.Machine).PowerOn))
		if c.installed == classic {
			c.discardIdleCopy()
		}
		_ = c.onBoth(func(m *machines.Machine) error { // This fails on a node that still boots.
			return shell(m, isRedundant+" || { drbdadm adjust r0; systemctl start --no-block heartbeat; }; hb_maint off; hb_cleanup; hb_link reset")
		})
		if c.await(time.Duration(1+attempt)*8*time.Second, healthy) {
			return nil
		}
	}
	c.t.Log(c.status())
	return errors.New("the cluster does not return to OK")
}

func (c *cluster) status() (text string) {
	for _, m := range c.Nodes() {
		out, _ := m.Try("timeout", "-s", "KILL", "3", "hb_mon", "-1")
		text += fmt.Sprintf("%s (powered: %t): %s\n", m.Name(), m.On(), out)
	}
	return text
}

// journals merges what the nodes and the witness have logged since start.
func (c *cluster) journals(start time.Time) string {
	var lines []string
	for _, m := range append(c.Nodes(), c.Machine("witness")) {
		if m != nil {
			lines = slices.AppendSeq(lines, strings.Lines(m.Journal("--quiet", fmt.Sprint("--since=@", start.Unix()-1))))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func shell(m *machines.Machine, script string) error {
	if out, err := m.Try("timeout", "-s", "KILL", "15", "sh", "-c", script); err != nil {
		return fmt.Errorf("%s: %s: %w: %s", m.Name(), script, err, out)
	}
	return nil
}

// repeat calls f in the background at each interval until the end of the test.
func repeat(t *testing.T, interval time.Duration, f func()) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ticks := time.Tick(interval); t.Context().Err() == nil; <-ticks {
			f()
		}
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

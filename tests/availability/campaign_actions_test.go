package availability

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

// class says when an action happens, and what the clients may expect.
type class int

const (
	harmless class = iota // It happens in a healthy cluster and is undone at once. No client may notice.
	planned               // It happens in a healthy cluster, may interrupt clients, and stays until the end of the schedule.
	verb                  // It happens in any state, and may interrupt clients. Only a damaged cluster may refuse it.
	damage                // It happens in any state, and stays until the next repair.
	barrier               // It is damage that keeps new clients out. The existing sessions must survive.
)

// action is something that an administrator does, or that happens to a node.
type action struct {
	name     string
	class    class
	services []service // One of them is drawn. The default is mainDB.
	roles    []role    // One of them is drawn. The default is the node that runs the service.
	do, undo deed      // undo is repeated until it succeeds. Without it, the cluster must recover by itself.
}

// target is the service and the node of an action.
type target struct {
	*play
	audience *audience
	machine  *machines.Machine
	release  func() // ends what the action has left running in the test
}

type deed func(*target) error

var (
	either    = []role{active, standby}
	onStandby = []role{standby}
	groups    = []service{mainDB, notes}
)

const (
	apply       = "; hb apply -y"
	restartUnit = "; if systemctl is-active $UNIT; then systemctl restart $UNIT; fi"
	reinstall   = "dpkg -i /usr/local/src/*.deb"
	// This runs the scripts of the package as an upgrade does.
	reconfigure = "dpkg-reconfigure -f noninteractive postgresql-$PG"
)

// set adds a line to the service's configuration, and unset removes the lines with that tag.
func set(tag, line string) string { return fmt.Sprintf(`echo "%s # tag:%s" >>$CONF`, line, tag) }
func unset(tag string) string {
	return fmt.Sprintf("if grep -q tag:%s $CONF; then sed -i /tag:%[1]s/d $CONF; fi", tag)
}

func (h history) actions() []action {
	return slices.Concat(h.administration(), h.serviceDamage(), h.nodeDamage())
}

func (h history) administration() []action {
	all, revert := h.services, sh(unset("edit"))
	list := []action{
		{"save-port", harmless, all, nil, sh(set("edit", "port = $((PORT + 20))")), revert},
		{"save-listen", harmless, all, either, sh(set("edit", "listen_addresses = 'localhost'")), revert},
		{"save-typo", harmless, all, either, sh(set("edit", "not valid at all")), revert},
		{"apply-typo", harmless, nil, nil, sh(set("edit", "work_mem = 8 Mb") + apply + " || :"), revert},
		{"apply-setting", harmless, all, either, sh(set("edit", "work_mem = 8MB") + apply), sh(unset("edit") + apply)},
		{"apply-and-undo", harmless, nil, either, sh("echo 'metrics 127.0.0.1:9664' >>/etc/ha.d/haext.cf" + apply + "; hb undo -y"), nil},
		{"reload-units", harmless, nil, nil, sh("systemctl daemon-reload; systemctl reload postgresql heartbeat"), nil},
		{"restart-system-units", harmless, nil, either, sh("systemctl daemon-reexec; systemctl restart systemd-journald ssh"), nil},
		{"start-unit", harmless, all, either, sh("systemctl start $UNIT || :"), nil},
		{"inspect", harmless, nil, either, sh("hb check --peer=all; hb tune -y; hb report /tmp/report.tgz; rm /tmp/report.tgz"), nil},
		{"maintenance", harmless, nil, either, sh("hb maint on; sleep 2; hb maint off"), nil},
		{"reinstall-cluster", harmless, nil, either, sh(reinstall), nil},
		{"reinstall-postgresql", harmless, nil, onStandby, sh(reconfigure), nil},
		{"scratch-instance", harmless, nil, nil, sh(createInstance("scratch", 5439)), sh("pg_dropcluster --stop $PG scratch" + apply)},
		{"brief-freeze", harmless, groups, nil, sh("mountpoint $DIR; fsfreeze -f $DIR; sleep 1; fsfreeze -u $DIR"), nil},

		{"change-port", planned, all, nil, changePort(100), changePort(0)},
		{"change-address", planned, []service{notes}, nil, changeAddress("192.0.2.25"), changeAddress(notes.ip)},
		{"stop-and-start", planned, groups, either, sh("hb stop -y $GROUP; hb start -y $GROUP"), nil},
		{"stop-in-maintenance", planned, all, nil, sh("hb maint on; systemctl stop $UNIT; sleep 2; hb maint off"), nil},
		{"rolling-cluster", planned, nil, either, sh("hb rolling -y '" + reinstall + " # '$(date +%s)"), nil},
		{"rolling-notes", planned, nil, either, sh(`hb rolling -y "install-notes $(date +%s)"`), nil},
		{"rekey", planned, nil, either, sh("hb rekey -y"), nil},
		{"drill", planned, groups, onStandby, sh("hb drill -y $GROUP"), nil},
		{"move-from-mirror", planned, groups, nil, sh("cd $DIR; exec hb move -y $GROUP"), nil},

		{"move", verb, groups, either, sh("hb move -y $GROUP"), nil},
		{"restart", verb, groups, either, sh("hb restart -y $GROUP"), nil},
		{"standby", verb, nil, nil, sh("hb standby; sleep 2"), nil},
		{"cleanup", verb, nil, either, sh("hb cleanup || test $? = 1"), nil}, // There may be nothing to clear.
		{"restart-unit", verb, all, nil, sh("systemctl restart $UNIT"), nil},
		{"restart-heartbeat", verb, nil, either, sh("systemctl restart heartbeat"), nil},
		{"restart-drbdd", verb, nil, either, sh("systemctl restart drbdd"), nil},
	}
	if h.setup.hasWitness() {
		list = append(list, action{"renew-witness", harmless, nil, either, sh("hb witness -y --remove; hb witness -y " + witnessAddress), nil})
	}
	return list
}

func (h history) serviceDamage() []action {
	const (
		firewall = `nft "add table ip p$PORT; add chain ip p$PORT in { type filter hook input priority 0; }; add rule ip p$PORT in iif != lo tcp dport $PORT tcp flags syn drop"`
		// With synchronous writes, each of the files would wait for a commit.
		useInodes = "mountpoint $DIR; mkdir -p $DIR/many; chattr -DS $DIR/many 2>/dev/null || :; cd $DIR/many; seq $(($(stat -f -c %d .) + 50)) | xargs touch 2>/dev/null || :"
	)
	all, databases := h.services, slices.DeleteFunc(slices.Clone(h.services), func(s service) bool { return s == notes })
	return []action{
		{"sigterm", damage, all, nil, sh(signal("TERM", "main", "$UNIT")), nil},
		{"sigkill", damage, all, nil, sh(signal("KILL", "main", "$UNIT")), nil},
		{"sigstop", damage, all, nil, sh(signal("STOP", "main", "$UNIT")), sh(signal("CONT", "main", "$UNIT") + " || :")},
		{"stop-unit", damage, all, nil, sh("systemctl stop --no-block $UNIT"), nil},
		// As the guide warns, the cluster restarts the server meanwhile, which can make the package's script fail.
		{"upgrade-postgresql", damage, nil, nil, sh(reconfigure + " || test $? = 1"), nil},
		{"listen-locally", damage, all, nil, onEach(set("local", "listen_addresses = 'localhost'") + restartUnit), onEach(unset("local") + restartUnit)},
		{"break-config", damage, all, either, sh(set("broken", "not valid at all")), onEach(unset("broken"))},
		{"remove-program", damage, groups, onStandby, sh("mv $PROGRAM $PROGRAM.gone"), sh("test -e $PROGRAM || mv $PROGRAM.gone $PROGRAM")},
		{"mask-unit", damage, all, onStandby, sh("systemctl mask $UNIT"), sh("systemctl unmask $UNIT")},
		{"fill-blocks", damage, groups, nil, func(t *target) error { return t.fill(t.audience.dir) }, onMirror("rm -f $DIR/filler")},
		{"fill-inodes", damage, groups, nil, sh(useInodes), onMirror("rm -rf $DIR/many")},
		{"freeze", damage, groups, nil, sh("mountpoint $DIR; fsfreeze -f $DIR"), sh("! mountpoint $DIR || fsfreeze -u $DIR || :")},
		// This is what ext4 does after an I/O error. A plain remount fails while files are open for writing.
		{"read-only", damage, groups, nil, sh("mountpoint $DIR; mount -o remount,abort $DIR"), nil},
		{"delete-address", damage, groups, nil, sh("ip addr flush to $IP"), nil},
		{"firewall", barrier, all, either, sh(firewall), onEach(`nft "add table ip p$PORT; delete table ip p$PORT"`)},
		{"use-up-connections", barrier, databases, nil, crowd, func(t *target) error { t.release(); return nil }},
	}
}

func (h history) nodeDamage() []action {
	lasting := func(name string, e effect) action {
		turn := func(on bool) deed { return func(t *target) error { return e(t.cluster, t.machine, on) } }
		return action{name, damage, nil, either, turn(true), turn(false)}
	}
	rename := func(from, to string) deed {
		return sh(fmt.Sprintf("ip link show %[2]s || { ip link set %[1]s down; ip link set %[1]s name %[2]s up; }", from, to))
	}
	recreate := func(t *target) error {
		return errors.Join(t.machine.RecreateInterface(machines.ClientNet), t.machine.RecreateInterface(machines.ManagementNet))
	}
	list := []action{
		{"fill-var", damage, nil, either, func(t *target) error { return t.fill("/var") }, sh("rm -f /var/filler")},
		{"fill-run", damage, nil, either, sh("! head -c 64M /dev/zero >>/run/filler"), sh("rm -f /run/filler")},
		{"stop-heartbeat", damage, nil, either, sh("systemctl stop heartbeat"), nil},
		{"rename-interface", damage, nil, either, rename("eth1", "lan1"), rename("lan1", "eth1")},
		{"recreate-interfaces", damage, nil, either, recreate, nil},
		lasting("power-off", power),
		lasting("pull-client", cables(machines.ClientNet)),
		lasting("pull-management", cables(machines.ManagementNet)),
	}
	if h.setup.hasWitness() {
		down := lasting("witness-off", witnessPower)
		down.roles = nil
		list = append(list, down)
	}
	return list
}

func sh(script string) deed {
	return func(t *target) error { return t.execute(t.machine, t.audience, script) }
}

// onEach changes both nodes, as configuration management does.
func onEach(script string) deed {
	return func(t *target) error {
		return t.onBoth(func(m *machines.Machine) error { return t.execute(m, t.audience, script) })
	}
}

// onMirror runs a script where the service's file system is mounted.
func onMirror(script string) deed {
	return func(t *target) error {
		for _, m := range t.Nodes() {
			if shell(m, "mountpoint "+t.audience.dir) == nil {
				return t.execute(m, t.audience, "cd $DIR; mountpoint .; "+script+"; sync -f .")
			}
		}
		return fmt.Errorf("no node has mounted %s", t.audience.dir)
	}
}

func (t *target) fill(dir string) error {
	// Where the mirror is not mounted, this would fill /var.
	if err := shell(t.machine, "mountpoint "+dir); err != nil {
		return err
	}
	if out, code := t.Run(briefly, "fill", t.machine.Name(), dir); code != 0 {
		return errors.New(strings.TrimSpace(out))
	}
	return nil
}

func changePort(offset int) deed {
	return func(t *target) error {
		to := endpoint{t.audience.current().ip, t.audience.port + offset}
		return t.relocate(to, fmt.Sprintf("sed -i 's/^port = [0-9]*/port = %d/' $CONF%s; hb restart -y $GROUP", to.port, apply))
	}
}

// changeAddress binds the service to its virtual IP, and then replaces that address in all files.
func changeAddress(ip string) deed {
	return func(t *target) error {
		prepare := set("bound", "listen_addresses = '$IP'") + apply + "; hb restart -y $GROUP"
		if ip == t.audience.ip {
			prepare = unset("bound")
		}
		return t.relocate(endpoint{ip, t.audience.current().port}, prepare+"; sed -i s/$IP/"+ip+"/ $CONF /etc/ha.d/haresources /etc/ha.d/haext.cf"+apply)
	}
}

// relocate runs a script on the active node, and then gives the clients the new endpoint.
func (t *target) relocate(to endpoint, script string) error {
	defer t.audience.announced.Store(&to)
	return t.execute(t.node(t.audience, active), t.audience, script)
}

// crowd takes each connection that the server offers, like an application that leaks them.
func crowd(t *target) error {
	ctx, cancel := context.WithCancel(t.t.Context())
	var running sync.WaitGroup
	t.release = func() { cancel(); running.Wait() }
	t.t.Cleanup(t.release)
	running.Go(func() {
		for ctx.Err() == nil {
			s := t.audience.open(answerTimeout)
			context.AfterFunc(ctx, s.close)
			if s.insert(0) != nil {
				time.Sleep(time.Second)
			}
		}
	})
	return nil
}

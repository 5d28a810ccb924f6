// Package services is the table of what hb_init and hb_check know about stock services, as Debian and the RHEL family package them.
// The package is pure: callers find out which of the paths and units exist on a node.
package services

import (
	"slices"
	"strings"
)

// StaleNote is the file that hb_init leaves in a mount point after the mirror has taken the place of its contents.
// What lies beside this file is a retired copy, not live data.
const StaleNote = "STALE-COPY.hb_init"

// Service is one row of the table.
type Service struct {
	Name  string   // the name for its group; empty if the resource's argument gives a better one
	Units []string // the names by which haresources may call it; an instance such as postgresql@15-main counts too

	// NamesNoGroup is set if Name would mislead as the name of a group.
	NamesNoGroup bool
	// Account is the user and the group that own the data. Its IDs are compared even if the mirror is not mounted.
	Account string

	// Data are the directories in which the stock configuration keeps data. The first is the default mount point.
	Data []string
	// MoreData are like Data, but only other distributions have them.
	MoreData []string
	// Database is set if the server makes its data directory its working directory.
	Database Database
	// Boot are further units that start the service, and so must not be enabled. They may be patterns.
	Boot []string
	// Config are the files and directories that must be the same on all nodes.
	Config []string
	// MoreConfig are like Config, but only some installations have them.
	MoreConfig []string
	// With are further services that use the same data. Those that run on a node belong into the group.
	With []string
	// Process is a regular expression for the name of the main process, for a node without systemd.
	Process string
	// StatusIsEnough is set if the resource needs neither a further check nor a line "same".
	StatusIsEnough bool
	// Programs is a pattern that must match the same paths on all nodes, because the data format depends on the version.
	Programs string
	// PlainProgram replaces Programs where all versions have one path. It prints its version with --version.
	PlainProgram string
	// MajorParts is how many numbers of the server's version make up the major one, on which its data format depends.
	MajorParts int
	// Monitor is the options and the check of a monitor line that is run in addition to the status.
	// It must pass with any working configuration. The check of Helper gets the resource as its argument.
	Monitor string
	// FormerCheck is the check that older releases wrote.
	FormerCheck string
	// Instances is set if the unit may be an umbrella for independent servers. Helper checks each, and judges its recovery.
	Instances bool
	// InstanceArgs is added to FormerCheck and BeforeSwitchover for an instance, with %I replaced as systemd does.
	InstanceArgs string
	// BeforeSwitchover is a command that shortens the stop while the service still serves.
	BeforeSwitchover string
	// ReadAhead is set if a larger read-ahead speeds up its Recovery, and it opens its files again afterwards.
	ReadAhead bool
	// Recovery is set if the service recovers or loads its data at a start.
	Recovery Recovery
	// TestsFiles is set if the service can test its configuration without starting. hb apply has the command for each Name.
	TestsFiles bool
	// Syncs is set if the service syncs its data before it answers, or has none. Otherwise its directories get sync_writes.
	Syncs bool
	// BeforeVIP is set if clients must not reach the service while it starts or stops.
	BeforeVIP bool
	// Hint is what an administrator usually has to change before clients can use the virtual IP.
	Hint string
	// Listen is the edit that makes the service listen on the virtual IP, if its package listens only on localhost.
	Listen string
}

// Database says how sure it is that a server's files are valuable.
type Database uint8

// These are the kinds of databases.
const (
	NoDatabase Database = iota
	Durable
	MayBeCache // Only a resource of its own shows that it is more than the cache of a container or an application.
)

// IsDatabase reports whether a process of a resource is a known database.
func IsDatabase(process, resource string) bool {
	return slices.ContainsFunc(table, func(s Service) bool {
		if s.Database == NoDatabase || !slices.Contains(strings.Split(s.Process, "|"), process) {
			return false
		}
		own := Find(resource)
		return s.Database == Durable || own != nil && own.Name == s.Name
	})
}

// IsPostgres reports whether a process has the name of PostgreSQL's server.
func IsPostgres(process string) bool {
	return slices.Contains(strings.Split(Find("postgresql").Process, "|"), process)
}

// Recovery has regular expressions for the command lines of the processes that match Service.Process.
type Recovery struct {
	Workers string // The I/O of these processes is progress. That of others may come from rejected clients.
	Sign    string // This worker exists only during a recovery. Without a Sign, the recovery lasts until the unit is ready.
	Unless  string // This process shows that the server is a replica, whose recovery never ends.
}

const asPostgres = "/usr/bin/setpriv --reuid=postgres --regid=postgres --clear-groups --reset-env "

// RedisEnableAOF makes a running Redis write its data to an append-only file.
const RedisEnableAOF = "redis-cli config set appendonly yes"

// ProtocolMonitor checks a service in its own protocol, on the sockets that its main process listens on.
const ProtocolMonitor = "interval=10s timeout=10s kill=10s codes=nagios " + helperCheck

const helperCheck = Helper + " check"

var table = []Service{
	{
		Name: "postgresql", Account: "postgres", TestsFiles: true, Syncs: true, Units: []string{"postgresql"},
		Data: []string{"/var/lib/postgresql"}, MoreData: []string{"/var/lib/pgsql"}, Database: Durable,
		// The umbrella unit starts every instance whose start.conf says "auto", and an instance can be enabled by itself.
		Boot:         []string{"postgresql.service", "postgresql@*.service"},
		Config:       []string{"/etc/postgresql"},
		Programs:     "/usr/lib/postgresql/*/bin/postgres",
		PlainProgram: "/usr/bin/postgres",
		MajorParts:   1,
		Monitor:      "interval=5s kill=10s codes=nagios " + helperCheck,
		FormerCheck:  asPostgres + "/usr/bin/pg_isready",
		Instances:    true,
		InstanceArgs: "--cluster %I",
		ReadAhead:    true,
		Process:      "postgres|postmaster",
		Hint:         "PostgreSQL accepts clients at the virtual IP only if listen_addresses and pg_hba.conf allow them.",
		Listen:       `PostgreSQL needs "listen_addresses = '*'" in postgresql.conf, and a line for its clients in pg_hba.conf`,
		// The second checkpoint writes what has changed during the first.
		BeforeSwitchover: asPostgres + "/usr/bin/psql -qXw -c CHECKPOINT -c CHECKPOINT",
		// A title is "postgres: ", perhaps the cluster_name and a colon, and the kind of process.
		Recovery: Recovery{Workers: `^postgres: (\S+: )?(startup|checkpointer)\b`, Sign: `: startup\b`, Unless: `: walreceiver\b`},
	},
	{
		Name: "mariadb", Account: "mysql", TestsFiles: true, Syncs: true, Units: []string{"mariadb", "mysql", "mysqld"},
		Data: []string{"/var/lib/mysql"}, MoreData: []string{"/var/lib/mariadb"}, Database: Durable, MajorParts: 2,
		Boot:   []string{"mariadb.socket", "mariadb-extra.socket"},
		Config: []string{"/etc/mysql"}, MoreConfig: []string{"/etc/my.cnf", "/etc/my.cnf.d"},
		Monitor: ProtocolMonitor, Process: "mariadbd|mysqld", Recovery: Recovery{Workers: "."},
		Hint:   "The database accepts clients at the virtual IP only if bind-address allows them.",
		Listen: `The database needs "bind-address = *" in its section [mysqld], and no skip-networking`,
	},
	{
		Name: "redis", Account: "redis", Syncs: true, Units: []string{"redis-server", "redis"},
		Data: []string{"/var/lib/redis"}, Database: MayBeCache, MajorParts: 2,
		Config: []string{"/etc/redis"}, MoreConfig: []string{"/etc/redis.conf"},
		Monitor: ProtocolMonitor, Process: "redis-server", Recovery: Recovery{Workers: "."},
		Hint:   `Redis accepts clients at the virtual IP only if "bind" includes it and a password is set with "requirepass".`,
		Listen: `Redis needs "bind * -::*" and "requirepass PASSWORD" in redis.conf`,
	},
	{
		Name: "redis", NamesNoGroup: true, Account: "valkey", Syncs: true, Units: []string{"valkey-server", "valkey"},
		Data: []string{"/var/lib/valkey"}, Database: MayBeCache, MajorParts: 2,
		Config:  []string{"/etc/valkey"},
		Monitor: ProtocolMonitor, Process: "valkey-server", Recovery: Recovery{Workers: "."},
		Hint:   `Valkey accepts clients at the virtual IP only if "bind" includes it and a password is set with "requirepass".`,
		Listen: `Valkey needs "bind * -::*" and "requirepass PASSWORD" in valkey.conf`,
	},
	{
		Name: "mosquitto", Account: "mosquitto", Units: []string{"mosquitto"},
		Data: []string{"/var/lib/mosquitto"}, Config: []string{"/etc/mosquitto"}, Process: "mosquitto",
	},
	{
		Name: "cyrus", Account: "cyrus", Syncs: true, Units: []string{"cyrus-imapd"},
		Data:       []string{"/var/lib/cyrus", "/var/spool/cyrus", "/var/spool/sieve"},
		Config:     []string{"/etc/imapd.conf", "/etc/cyrus.conf"},
		MoreConfig: []string{"/etc/default/cyrus-imapd", "/etc/sysconfig/cyrus-imapd", "/etc/sasldb2", "/etc/sasl2/sasldb2"},
		Monitor:    ProtocolMonitor, Process: "cyrmaster|cyrus-master",
		Hint: `Cyrus accepts the accounts of /etc/sasldb2 on all nodes only if imapd.conf sets "servername".`,
	},
	{
		Name: "dovecot", TestsFiles: true, Syncs: true, Units: []string{"dovecot"},
		Data:    []string{"/var/mail", "/home"},
		Config:  []string{"/etc/dovecot"},
		Monitor: ProtocolMonitor, Process: "dovecot",
		Hint: "Each Unix account that has mail must exist on all nodes, with the same IDs and password.",
	},
	{
		Name: "samba", TestsFiles: true, Syncs: true, Units: []string{"smbd", "smb"}, With: []string{"nmbd", "nmb", "winbind"},
		Data:   []string{"/var/lib/samba"},
		Config: []string{"/etc/samba"}, MoreConfig: []string{"/etc/default/samba", "/etc/sysconfig/samba"},
		Monitor: ProtocolMonitor, Process: "smbd",
		Hint: `Samba keeps its name and SID through a failover only if smb.conf sets "netbios name". Each user needs a Unix account with the same IDs on all nodes.`,
	},
	{Syncs: true, Units: []string{"nmbd", "nmb"}, StatusIsEnough: true},
	{Syncs: true, Units: []string{"winbind"}, StatusIsEnough: true},
	{
		// There is no Data: /etc/exports names the data, and nfs.conf can move the state out of /var/lib/nfs.
		Name: "nfs", Syncs: true, Units: []string{"nfs-server", "nfs-kernel-server"},
		Config: []string{"/etc/exports", "/etc/exports.d", "/etc/nfs.conf", "/etc/nfs.conf.d"},
		// The unit stays active when the kernel's threads have ended. This calls them at port 2049 (8*256+1), without rpcbind.
		Monitor: "interval=10s /usr/sbin/rpcinfo -a 127.0.0.1.8.1 -T tcp 100003",
		// A server that stops drops its locks one by one, and could grant one of them to a waiting client.
		BeforeVIP: true,
		Hint:      "NFS clients keep their locks through a failover only with the settings in /usr/share/doc/heartbeatd/how-to/nfs.md.",
	},
	{
		Name: "nginx", TestsFiles: true, Units: []string{"nginx"},
		Data:    []string{"/var/www"},
		Config:  []string{"/etc/nginx"},
		Monitor: ProtocolMonitor, Process: "nginx",
	},
	{Name: "haproxy", TestsFiles: true, Syncs: true, Units: []string{"haproxy"}, Config: []string{"/etc/haproxy"}},
	{
		Name: "apache", TestsFiles: true, Units: []string{"apache2", "httpd"},
		Data:   []string{"/var/www"},
		Config: []string{"/etc/apache2"}, MoreConfig: []string{"/etc/httpd/conf", "/etc/httpd/conf.d", "/etc/httpd/conf.modules.d"},
		Monitor: ProtocolMonitor, Process: "apache2|httpd|/usr/sbin/apach",
	},
	{
		// There is no Data: the web server's configuration names the application's files.
		Name: "php-fpm", NamesNoGroup: true, Units: []string{"php-fpm"},
		Config: []string{"/etc/php"}, MoreConfig: []string{"/etc/php.ini", "/etc/php.d", "/etc/php-fpm.conf", "/etc/php-fpm.d"},
		Monitor: ProtocolMonitor, Process: `php-fpm[0-9.]*`,
	},
	{
		Syncs: true, Units: []string{"VirtualMachine"}, StatusIsEnough: true,
	},
	{
		Units: []string{"Compose"}, StatusIsEnough: true, // The script itself checks the data, the health and what the engine could start at boot.
		Hint: "A failover of containers needs their images on the standby; \"/etc/ha.d/resource.d/Compose DIRECTORY save\" on the active node stores them with the project.",
	},
}

// Find returns the row for a resource of haresources, such as postgresql, postgresql@15-main or postgresql::15-main.
// It returns nil for a service that is not in the table.
func Find(resource string) *Service {
	name, _ := split(resource)
	if rest, ok := strings.CutPrefix(name, "php"); ok && strings.HasPrefix(strings.TrimLeft(rest, "0123456789."), "-fpm") { // Debian has php8.2-fpm.
		name = "php" + strings.TrimLeft(rest, "0123456789.")
	}
	if i := slices.IndexFunc(table, func(s Service) bool { return slices.Contains(s.Units, name) }); i >= 0 {
		return &table[i]
	}
	// The PostgreSQL project's RPM packages have one unit for each major version.
	if version, ok := strings.CutPrefix(name, "postgresql-"); ok && version != "" && strings.Trim(version, "0123456789.") == "" {
		s := *Find("postgresql")
		s.Units, s.Data, s.Boot, s.Config = []string{name}, []string{"/var/lib/pgsql/" + version}, nil, nil
		s.Programs, s.PlainProgram, s.MoreData = "/usr/pgsql-"+version+"/bin/postgres", "", nil
		return &s
	}
	return nil
}

// MonitorOf returns Monitor as it applies to a resource of this service.
func (s *Service) MonitorOf(resource string) string {
	if strings.HasSuffix(s.Monitor, helperCheck) {
		return s.Monitor + " " + resource
	}
	return s.Monitor
}

// paces has the options of each Monitor that hb init --timings=fast changes, and their replacement.
var paces = [][2]string{
	{"interval=5s kill=10s codes=nagios ", "interval=2s kill=3s codes=nagios "},
	{"interval=10s timeout=10s kill=10s codes=nagios ", "interval=2s timeout=10s kill=3s codes=nagios "},
}

// Paced returns a Monitor with the options for fast or other timings. It leaves other options as they are.
func Paced(monitor string, fast bool) string {
	for _, p := range paces {
		from, to := p[1], p[0]
		if fast {
			from, to = to, from
		}
		if rest, has := strings.CutPrefix(monitor, from); has {
			return to + rest
		}
	}
	return monitor
}

// NewerCheck returns today's check of a resource if command is the one that an older release wrote, and otherwise "".
func NewerCheck(resource, command string) string {
	if s := Find(resource); s != nil && s.FormerCheck != "" && command == s.forInstance(s.FormerCheck, resource) {
		return helperCheck + " " + resource
	}
	return ""
}

// IsMainInstance reports whether a unit is the instance that Debian's package of PostgreSQL creates.
func IsMainInstance(unit string) bool { return strings.HasSuffix(unit, "-main.service") }

// BeforeSwitchoverOf returns BeforeSwitchover as it applies to a unit of this service.
func (s *Service) BeforeSwitchoverOf(unit string) string {
	return s.forInstance(s.BeforeSwitchover, unit)
}

func (s *Service) forInstance(command, resource string) string {
	if _, instance := split(resource); instance != "" && s.InstanceArgs != "" {
		return command + " " + strings.ReplaceAll(s.InstanceArgs, "%I", strings.Replace(instance, "-", "/", 1))
	}
	return command
}

func split(resource string) (name, instance string) {
	name, instance, ok := strings.Cut(resource, "::")
	if !ok {
		name, instance, _ = strings.Cut(strings.TrimSuffix(resource, ".service"), "@")
	}
	return name, instance
}

package host

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// Facts observes a host for package storage. Its methods change nothing.
type Facts interface {
	// Examine may take long, because it reads the data directories.
	Examine(ctx context.Context, q Inquiry) (storage.Facts, error)
	// Services returns the state of each target. It first lets systemd finish the stops that are in progress.
	Services(ctx context.Context, targets []storage.Target) ([]storage.ServiceFacts, error)
	// Disk is Examine for one block device.
	Disk(ctx context.Context, path string) (storage.Disk, error)
	// Addresses returns those of each interface that is up.
	Addresses(ctx context.Context) (map[string][]netip.Prefix, error)
	// Drbdd returns what the installed drbdd supports.
	Drbdd(ctx context.Context) (storage.Drbdd, error)
	// Watchdog examines a watchdog device without opening it, which would arm it.
	Watchdog(ctx context.Context, device string) (storage.Watchdog, error)
	// Firewall examines firewalld or ufw.
	Firewall(ctx context.Context) (storage.Firewall, error)
	// Fingerprint flushes directories and returns what Examine would find for them. It fails if a file there is open.
	Fingerprint(ctx context.Context, dirs []string) (string, error)
}

// Inquiry says what Examine looks at.
type Inquiry struct {
	Job      *storage.Job
	Targets  []storage.Target // These are the job's services.
	Writable []string
	Needs    []services.Need
	Owners   []storage.Owner
	Original bool // The host has the data that will be copied.
}

// calls is a list of shell functions with their arguments, for "each".
type calls []string

func (c *calls) add(function string, args ...string) { *c = append(*c, command(function, args...)) }

func (c *calls) addTargets(targets []storage.Target) {
	for i, t := range targets {
		if t.Programs != "" {
			c.add("programs", t.Programs, t.PlainProgram)
		}
		if t.Unit != "" {
			c.add("unit", append([]string{strconv.Itoa(i), t.Unit, services.NeedProperties}, t.Boot...)...)
		}
		if t.Script != nil {
			c.add("script", append([]string{strconv.Itoa(i)}, t.Script...)...)
		}
	}
}

func (q Inquiry) calls() (c calls) {
	job := q.Job
	c.add("host")
	c.add("firewall")
	c.add("writable", q.Writable...)
	c.add("need", job.Agents...)
	c.add("mailers", config.MailPrograms...)
	if job.Watchdog != "" {
		c = append(c, watchdogCall(job.Watchdog))
	}
	c.addTargets(q.Targets)
	for i, need := range q.Needs {
		c.add("lacks", strconv.Itoa(i), string(need.Kind), need.Name)
	}
	for _, o := range q.Owners {
		c.add("account", strings.Replace(o.Kind, "user", "passwd", 1), o.Kind, o.Name, o.ID)
	}
	if job.Disk == "" {
		return c
	}
	c.add("mirror", job.Resource(), job.Device())
	c.add("need", "mkfs."+job.FS())
	c.add("disk", job.Disk)
	hasVolume := func(dir string) string {
		return strconv.FormatBool(q.Original && slices.Contains(job.Former.MountPoints(), dir))
	}
	if len(job.Binds) > 0 {
		c.add("mount_point", job.Mount, job.Device(), hasVolume(job.Mount))
	}
	for _, dir := range job.Dirs() {
		c.add("data", dir, job.Device(), hasVolume(dir))
		if q.Original {
			c.add("original", append([]string{dir}, job.Dirs()...)...)
		}
	}
	return c
}

// observe ignores the exit code of the last call. A function that cannot go on ends the request with "fail".
func (m *machine) observe(ctx context.Context, q Inquiry, c calls) (storage.Facts, error) {
	out, err := m.call(ctx, request{function: "facts.each", args: append(c, "true"), limit: changeTime})
	return parseFacts(out, q), err
}

func (m *machine) Examine(ctx context.Context, q Inquiry) (storage.Facts, error) {
	return m.observe(ctx, q, q.calls())
}

func (m *machine) Services(ctx context.Context, targets []storage.Target) ([]storage.ServiceFacts, error) {
	c := calls{"await_stops"}
	c.addTargets(targets)
	f, err := m.observe(ctx, Inquiry{Targets: targets}, c)
	return f.Services, err
}

func (m *machine) Disk(ctx context.Context, path string) (storage.Disk, error) {
	f, err := m.observe(ctx, Inquiry{}, calls{command("disk", path)})
	return f.Disk, err
}

func (m *machine) Addresses(ctx context.Context) (map[string][]netip.Prefix, error) {
	f, err := m.observe(ctx, Inquiry{}, calls{"addresses"})
	return f.Addresses, err
}

func (m *machine) Drbdd(ctx context.Context) (storage.Drbdd, error) {
	f, err := m.observe(ctx, Inquiry{}, calls{"drbdd_features"})
	return f.Drbdd, err
}

func watchdogCall(device string) string {
	return command("watchdog", device, "/sys/"+path.Dir(config.NoWayOutFile(device)))
}

func (m *machine) Watchdog(ctx context.Context, device string) (storage.Watchdog, error) {
	f, err := m.observe(ctx, Inquiry{}, calls{watchdogCall(device)})
	return f.Watchdog, err
}

func (m *machine) Firewall(ctx context.Context) (storage.Firewall, error) {
	f, err := m.observe(ctx, Inquiry{}, calls{"firewall"})
	return f.Firewall, err
}

func (m *machine) Fingerprint(ctx context.Context, dirs []string) (string, error) {
	f, err := m.observe(ctx, Inquiry{}, calls{command("quiet", dirs...)})
	return f.Data.Fingerprint, err
}

// parseFacts reads the output of scripts/facts.sh.
func parseFacts(out string, q Inquiry) storage.Facts {
	f := storage.Facts{Addresses: map[string][]netip.Prefix{}, IDs: map[storage.Owner]string{}, Services: make([]storage.ServiceFacts, len(q.Targets))}
	flags := map[string]*bool{
		"systemd": &f.Systemd, "mailer": &f.Mailer, "heartbeat-enabled": &f.HeartbeatEnabled, "heartbeat-running": &f.HeartbeatRunning,
		"mirror-up": &f.Mirror.Up, "disk-dirty": &f.Disk.Dirty, "data-mirrored": &f.Data.Mirrored, "data-retired": &f.Data.Retired,
		"data-unmounted": &f.Data.Unmounted, "watchdog-missing": &f.Watchdog.Missing,
		"feature tls yes": &f.Drbdd.TLS, "feature scrub": &f.Drbdd.Scrub, "feature evict-after": &f.Drbdd.Eviction,
	}
	texts := map[string]*string{"hostname": &f.Hostname, "login-keys": &f.LoginKeys, "disk-id": &f.Disk.ID, "watchdog-holder": &f.Watchdog.Holder,
		"disk-stable": &f.Disk.Stable, "firewall": &f.Firewall.Name}
	lists := map[string]*[]string{
		"missing": &f.Missing, "program": &f.Programs, "other-resource": &f.Mirror.Others, "mirror-mounted": &f.Mirror.MountedOn,
		"disk-user": &f.Disk.Users, "signature": &f.Disk.Signatures, "outside": &f.Data.Outside, "obstacle": &f.Data.Obstacles,
		"admits": &f.Firewall.Admits, "drops": &f.Firewall.Drops,
	}
	properties := map[string][]string{} // by the index of the service
	for line := range strings.Lines(out) {
		rest, ok := strings.CutPrefix(strings.TrimSpace(line), "fact ")
		key, value, _ := strings.Cut(rest, " ")
		first, more, _ := strings.Cut(value, " ")
		switch {
		case !ok:
		case flags[rest] != nil:
			*flags[rest] = true
		case texts[key] != nil:
			*texts[key] = value
		case lists[key] != nil:
			*lists[key] = append(*lists[key], value)
		case key == "file-obstacle" && f.Disk.File != nil:
			f.Disk.File.Obstacle = value
		case key == "fingerprint":
			f.Data.Fingerprint = strings.TrimSpace(f.Data.Fingerprint + " " + value)
		case key == "unwritable":
			f.Unwritable = append(f.Unwritable, storage.Unwritable{Dir: more, Cause: first})
		case key == "property":
			properties[first] = append(properties[first], more)
		default:
			parseFields(&f, q, key, append(strings.Fields(value), "", "", "", ""))
		}
	}
	for i, t := range q.Targets {
		f.Services[i].Needs = services.ParseNeeds(t.Unit, properties[strconv.Itoa(i)])
	}
	return f
}

// parseFields reads a fact that has structure. w has at least four words, which may be empty.
func parseFields(f *storage.Facts, q Inquiry, key string, w []string) {
	number := parseSize(w[0])
	service := new(storage.ServiceFacts)
	if number < int64(len(f.Services)) {
		service = &f.Services[number]
	}
	switch key {
	case "address":
		if p, err := netip.ParsePrefix(w[1]); err == nil {
			f.Addresses[w[0]] = append(f.Addresses[w[0]], p)
		} else if a, err := netip.ParseAddr(w[1]); err == nil { // point-to-point
			f.Addresses[w[0]] = append(f.Addresses[w[0]], netip.PrefixFrom(a, a.BitLen()))
		}
	case "kind":
		service.Kind = w[1]
	case "static":
		service.Static = true
	case "standalone":
		service.Standalone = w[1]
	case "unit":
		service.Units = append(service.Units, w[1])
	case "running":
		service.Running = append(service.Running, w[1])
	case "enabled":
		service.Enabled = append(service.Enabled, w[1])
	case "lacks":
		if number < int64(len(q.Needs)) {
			f.Lacks = append(f.Lacks, q.Needs[number])
		}
	case "file":
		f.Disk.File = &storage.File{Type: w[0], Free: parseSize(w[1]), Total: parseSize(w[2])}
	case "file-allocated":
		if f.Disk.File != nil {
			f.Disk.File.Exists, f.Disk.File.Allocated = true, number
		}
	case "disk-size":
		f.Disk.Size = number
	case "watchdog-least":
		f.Watchdog.Least = time.Duration(number) * time.Second
	case "watchdog-running":
		f.Watchdog.Running = time.Duration(number) * time.Second
	case "data-bytes":
		f.Data.Bytes += number
	case "data-files":
		f.Data.Files += int(number)
	case "superblock":
		parseSuperblock(&f.Disk, w[0])
	case "xfs-superblock":
		parseXFS(&f.Disk, w[0])
	case "owner":
		if o := (storage.Owner{Kind: w[0], Name: w[1], ID: w[2]}); (o.Kind == "user" || o.Kind == "group") && !slices.Contains(f.Data.Owners, o) {
			f.Data.Owners = append(f.Data.Owners, o)
		}
	case "id":
		f.IDs[storage.Owner{Kind: w[0], Name: w[1], ID: w[2]}] = w[3]
	case "writer":
		f.Data.Writers = append(f.Data.Writers, storage.Process{PID: w[0], Name: w[1], Cgroup: w[2]})
	}
}

// parseSuperblock reads the beginning of an ext4 superblock.
func parseSuperblock(d *storage.Disk, text string) {
	const magic = 0xef53
	b, _ := hex.DecodeString(text)
	if len(b) < 344 || binary.LittleEndian.Uint16(b[56:]) != magic {
		return
	}
	const has64Bits = 0x80
	word := func(at int) int64 { return int64(binary.LittleEndian.Uint32(b[at:])) }
	blocks := word(4)
	if word(96)&has64Bits != 0 {
		blocks |= word(336) & 0xffff << 32
	}
	d.FileSystem = min(blocks, 1<<46) << (10 + min(word(24), 6))
	d.Mounts = int(binary.LittleEndian.Uint16(b[52:]))
	d.UUID = fmt.Sprintf("%x-%x-%x-%x-%x", b[104:108], b[108:110], b[110:112], b[112:114], b[114:120])
	d.LastMounted, _, _ = strings.Cut(string(b[136:200]), "\x00")
}

// parseXFS reads the beginning of an XFS superblock.
func parseXFS(d *storage.Disk, text string) {
	b, _ := hex.DecodeString(text)
	if len(b) < 248 || string(b[:4]) != "XFSB" {
		return
	}
	word := func(at int) int64 { return int64(binary.BigEndian.Uint32(b[at:])) }
	d.FileSystem = (min(word(8), 1<<14)<<32 | word(12)) * min(word(4), 1<<16)
	d.UUID = fmt.Sprintf("%x-%x-%x-%x-%x", b[32:36], b[36:38], b[38:40], b[40:42], b[42:48])
	d.LSN = binary.BigEndian.Uint64(b[240:])
}

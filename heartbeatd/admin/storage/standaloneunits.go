package storage

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
)

// This file renders the units of a Standalone.

// UnitFile is a unit or a drop-in.
type UnitFile struct {
	Name   string // This is relative to /etc/systemd/system.
	Text   string
	Mounts []catalog.FS // The unit mounts these.
}

// Site is what the units of a group need to know about their node.
type Site struct {
	Devices map[string]string // These devices have another name that survives a reboot.
	Links   map[string][]netip.Prefix
	Locate  func(word string) Target
}

// unitHead begins a unit. It mounts the disks itself, because a line of fstab works only on a host that runs udev.
const unitHead = `# Written by hb remove. You may move the mounts to /etc/fstab, and the addresses to the network configuration.
[Unit]
Description=Mounts, addresses and scripts of a former cluster group
Wants=network-online.target%[1]s
After=network-online.target%[1]s

[Install]
WantedBy=multi-user.target

[Service]
Type=oneshot
RemainAfterExit=yes
`

// lateTrigger takes a socket, timer or path unit out of the early boot, when its mounts and addresses do not exist yet.
const lateTrigger = "DefaultDependencies=no\nAfter=time-sync.target\nConflicts=shutdown.target\nBefore=shutdown.target\n"

var triggerKinds = []string{".socket", ".timer", ".path"}

func stem(unit string) string { return strings.TrimSuffix(unit, path.Ext(unit)) }

// Units returns the files that start the group at each boot, and its units in their start order.
func (g *Standalone) Units(site Site) (files []UnitFile, units []string, err error) {
	previous, written := "", "" // These are the last unit that is no trigger, and the last one that hb remove has written.
	base := map[string]string{} // This is what was written before each service. A trigger must not wait for its own service.
	for at := 0; at < len(g.Parts); {
		p, end := g.Parts[at], at+1
		if p.Unit == "" {
			for end < len(g.Parts) && g.Parts[end].Unit == "" {
				end++
			}
			file, err := site.unit(g.unitName(at), previous, g.Parts[at:end])
			if err != nil {
				return nil, nil, err
			}
			files, units = append(files, file), append(units, file.Name)
			previous, written, at = file.Name, file.Name, end
			continue
		}
		for _, unit := range append(slices.Clone(p.Triggers), p.Unit) {
			if _, seen := base[stem(unit)]; !seen {
				base[stem(unit)] = written
			}
			units = append(units, unit)
			switch kind := path.Ext(unit); {
			case slices.Contains(triggerKinds, kind):
				files = append(files, dropIns(unit, base[stem(unit)], lateTrigger)...)
			case kind == ".service":
				files = append(files, dropIns(unit, previous, "")...)
				previous = unit
			default:
				previous = unit
			}
		}
		at = end
	}
	return files, units, nil
}

// dropIns orders a unit after another one, if there is one.
func dropIns(unit, after, more string) (files []UnitFile) {
	if after == "" {
		return nil
	}
	for _, name := range append(Templates(unit), unit) {
		files = append(files, UnitFile{Name: name + ".d/" + StandaloneDropIn, Text: "# Written by hb remove.\n[Unit]\nWants=" + after + "\nAfter=" + after + "\n" + more})
	}
	return files
}

var notInUnitName = regexp.MustCompile(`[^A-Za-z0-9_.-]+`)

// unitName returns the name of the unit that begins with a part.
func (g *Standalone) unitName(part int) string {
	name := "standalone-" + notInUnitName.ReplaceAllString(g.Name, "_")
	if part > 0 {
		name += fmt.Sprint("-", part)
	}
	return name + ".service"
}

// unit returns one unit for parts that have none of their own.
func (s Site) unit(name, previous string, parts []Part) (UnitFile, error) {
	file, stops := UnitFile{Name: name, Text: fmt.Sprintf(unitHead, strings.TrimRight(" "+previous, " "))}, ""
	add := func(format string, args ...any) { file.Text += fmt.Sprintf(format+"\n", args...) }
	for _, p := range parts {
		switch {
		case p.Mount.Dir != "":
			device := catalog.DevicePath(p.Mount.Device)
			source := ExecWords(cmp.Or(s.Devices[device], device))
			if strings.HasPrefix(device, "/dev/") {
				add(`ExecStart=timeout 90 sh -c 'until [ -e "$$0" ]; do sleep 1; done' %s`, source)
			}
			add(`ExecStart=sh -c 'mountpoint -q "$$2" || mount "$$@"' sh %s %s`, source,
				ExecWords(p.Mount.Dir, "-t", cmp.Or(p.Mount.Type, "auto"), "-o", cmp.Or(p.Mount.Options, "defaults")))
			file.Mounts = append(file.Mounts, p.Mount)
		case p.Address.IsValid():
			place := s.placeOf(p.Address)
			if place == "" {
				return file, fmt.Errorf("no interface has the address %s", p.Address)
			}
			if p.Address.Is6() {
				add("ExecStart=ip address replace %s nodad preferred_lft 0", place)
			} else {
				add("ExecStart=ip address replace %s", place)
			}
			add("ExecStopPost=-ip address del %s", place)
		default:
			if needs := catalog.DescribeWord(p.Word).Needs; needs != nil { // The script limits its own time.
				add("TimeoutStopSec=infinity\n[Unit]\nAfter=%s\n[Service]", strings.Join(needs, " "))
			}
			script := ExecWords(s.Locate(p.Word).Script...)
			add("ExecStart=%s start", script)
			stops = "ExecStop=" + script + " stop\n" + stops
		}
	}
	file.Text += stops
	return file, nil
}

// placeOf returns the arguments of ip address for an address of the node, or "".
func (s Site) placeOf(address netip.Addr) string {
	for link, prefixes := range s.Links {
		for _, p := range prefixes {
			if p.Addr() == address {
				return p.String() + " dev " + link
			}
		}
	}
	return ""
}

// ExecWords quotes words for a command in a unit file.
func ExecWords(words ...string) string {
	var quoted []string
	for _, w := range words {
		quoted = append(quoted, `"`+strings.NewReplacer(`\`, `\\`, `"`, `\"`, "%", "%%", "$", "$$").Replace(w)+`"`)
	}
	return strings.Join(quoted, " ")
}

// Fstab returns /etc/fstab with the group's old entries as comments. systemd would wait for their DRBD devices.
func (g *Standalone) Fstab(old string) string {
	lines := strings.Split(old, "\n")
	for _, e := range catalog.Fstab(old) {
		if strings.HasPrefix(e.Source, "/dev/drbd") && slices.Contains(g.MountPoints(), e.Dir) {
			lines[e.Number-1] = "#" + e.Line
		}
	}
	return strings.Join(lines, "\n")
}

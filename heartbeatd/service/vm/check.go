package vm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/internal/wording"
)

// Guest is a guest as the node that has its files sees it.
type Guest struct {
	holder Node
	dir    string
	def    *definition
	live   *definition // This is nil unless the guest runs.
}

// Open returns the guest in a directory, or nil if the node cannot read its definition, as on a standby.
func (n Node) Open(ctx context.Context, dir string) (*Guest, error) {
	def, err := n.load(ctx, dir)
	if errors.Is(err, errNoDefinition) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	live, _ := n.dump(ctx, def.uuid)
	return &Guest{n, dir, def, live}, nil
}

// Memory returns the size of the guest's memory in bytes.
func (g *Guest) Memory() int64 { return g.def.memory() }

// Problems returns the mistakes in the guest's definition and in the devices that were added while it runs.
func (g *Guest) Problems(ctx context.Context) []Problem {
	list := g.def.problems(g.dir)
	if g.live != nil { // While a guest is being added, its disks are not in place yet.
		list = slices.Concat(list, g.live.problems(g.dir), g.diskProblems(ctx))
	}
	out, _ := g.holder.Run(ctx, "stat", "-f", "-c", "%f %S", g.dir)
	var blocks, size int64
	if _, err := fmt.Sscan(out, &blocks, &size); err == nil && blocks*size < g.Memory() {
		list = append(list, Problem{Risk, fmt.Sprintf("%s has less free space than the %s of memory of guest %s, so a switchover may have to reboot the guest", g.dir, wording.Size(g.Memory()), g.def.name),
			`enlarge the disks, and run "hb disk grow"`})
	}
	return list
}

// diskProblems returns what is wrong with the disks from which a running guest would boot next.
func (g *Guest) diskProblems(ctx context.Context) []Problem {
	def, err := g.holder.current(ctx, g.def, g.dir, false)
	if p, ok := errors.AsType[Problem](err); ok {
		return []Problem{p}
	}
	def = cmp.Or(def, g.def)
	v, _ := gather(g.dir)
	return slices.Concat(g.holder.missingDisks(ctx, def, g.dir), v.record.dropped(def), v.abandoned(g.live))
}

// Lacks returns what a node lacks to run the guest. reserved is the memory that other guests need there after a failover.
func (g *Guest) Lacks(ctx context.Context, n Node, reserved int64) []Problem {
	def := g.def
	options := []string{"--virttype=" + def.attr("type")}
	for option, value := range map[string]string{"--arch=": def.first("os/type").attr("arch"), "--machine=": def.first("os/type").attr("machine")} {
		if value != "" {
			options = append(options, option+value)
		}
	}
	if _, err := n.virsh(ctx, append([]string{"domcapabilities"}, options...)...); err != nil {
		return []Problem{{Defect, fmt.Sprintf("libvirt on %s cannot run guest %s: %v", n.Name, def.name, err), "install the same versions of libvirt and QEMU on all nodes, and start libvirtd"}}
	}
	list := slices.Concat(n.missingNetworks(ctx, def), n.missingPrograms(ctx, cmp.Or(g.live, def)), g.missingParts(ctx, n), g.cpuProblems(ctx, n, options))
	if n.Name == g.holder.Name {
		return append(list, n.behindNAT(ctx, def)...)
	}
	info, _ := n.Run(ctx, "cat", "/proc/meminfo")
	if free := availableMemory(info, def.first("memoryBacking/hugepages") != nil); info != "" && free < reserved+g.Memory() {
		text := fmt.Sprintf("%s has too little memory for guest %s: %s is available, and the guest needs %s", n.Name, def.name, wording.Size(free), wording.Size(g.Memory()))
		if reserved > 0 {
			text += " beside the " + wording.Size(reserved) + " of the other guests of " + g.holder.Name
		}
		list = append(list, Problem{Defect, text, "add memory, or give the guests less"})
	}
	return list
}

// availableMemory reads /proc/meminfo.
func availableMemory(info string, hugePages bool) int64 {
	field := func(name string) (n int64) {
		if m := regexp.MustCompile(`(?m)^` + name + `: *(\d+)`).FindStringSubmatch(info); m != nil {
			n, _ = strconv.ParseInt(m[1], 10, 64)
		}
		return n
	}
	if hugePages {
		return field("HugePages_Free") * field("Hugepagesize") << 10
	}
	return field("MemAvailable") << 10
}

func (n Node) missingDisks(ctx context.Context, def *definition, dir string) (list []Problem) {
	for _, i := range def.images() {
		if i.at == nil || i.at.name != "disk" || i.path == "" || i.at.first("source").attr("startupPolicy") == "optional" {
			continue
		}
		if _, err := n.Run(ctx, "stat", "-L", "--", i.path); err != nil {
			list = append(list, Problem{Obstacle, fmt.Sprintf("%s of guest %s is missing at %s", i.what, def.name, i.path), "correct its path in " + filepath.Join(dir, definitionFile)})
		}
	}
	return list
}

func (n Node) missingNetworks(ctx context.Context, def *definition) (list []Problem) {
	for _, nic := range def.all("devices/interface") {
		switch source := nic.first("source"); nic.attr("type") {
		case "bridge", "direct":
			kind, name := "bridge", source.attr("bridge")
			if name == "" {
				kind, name = "interface", source.attr("dev")
			}
			if !n.has(ctx, "/sys/class/net/"+name) {
				list = append(list, Problem{Obstacle, fmt.Sprintf("the %s %s of guest %s is missing on %s", kind, name, def.name, n.Name), "create it with the same name on all nodes, now and at boot"})
			}
		case "network":
			name := source.attr("network")
			if active, err := n.virsh(ctx, "net-list", "--name"); err == nil && !slices.Contains(strings.Split(active, "\n"), name) {
				list = append(list, Problem{Obstacle, fmt.Sprintf("the network %s of guest %s is not active on %s", name, def.name, n.Name), "define it there, and run virsh net-start and virsh net-autostart"})
			}
		}
	}
	return list
}

func (n Node) missingPrograms(ctx context.Context, def *definition) (list []Problem) {
	files := []string{def.first("devices/emulator").value(), def.first("os/loader").value()}
	if def.tpm().attr("type") == "emulator" {
		files = append(files, "swtpm", "swtpm_setup")
	}
	for _, file := range slices.DeleteFunc(files, func(f string) bool { return f == "" }) {
		if _, err := n.Run(ctx, "sh", "-c", `test -e "$1" || command -v "$1"`, "sh", file); err != nil {
			list = append(list, Problem{Defect, fmt.Sprintf("guest %s needs %s, which is missing on %s", def.name, file, n.Name), "install the same packages on all nodes"})
		}
	}
	return list
}

// cpuProblems compares the CPU that the guest demands, or else the one that it has got, with that of a node.
func (g *Guest) cpuProblems(ctx context.Context, n Node, options []string) []Problem {
	isFixed := func(cpu *element) bool {
		return cmp.Or(cpu.attr("mode"), "custom") == "custom" && cpu.first("model") != nil && cpu.attr("check") != "none"
	}
	text := func(d *definition) string { return d.document[d.first("cpu").start:d.first("cpu").end] }
	p, cpu, effect := Problem{Risk, "", `give the guest a CPU model that all nodes have; "virsh hypervisor-cpu-baseline" finds one`}, "", "cannot continue there after a switchover"
	switch mode := g.def.first("cpu").attr("mode"); {
	case isFixed(g.def.first("cpu")):
		p.Severity, cpu, effect = Defect, text(g.def), "cannot start there"
	case n.Name == g.holder.Name:
	case g.live != nil && isFixed(g.live.first("cpu")):
		cpu = text(g.live)
	case mode != "" && mode != "custom": // The guest gets the CPU of its host.
		cpu, _ = g.holder.virsh(ctx, append([]string{"domcapabilities"}, options...)...)
	}
	if cpu == "" {
		return nil
	}
	pipe := []string{"sh", "-c", `cpu=$1; shift; printf %s "$cpu" | "$@"`, "sh", cpu}
	_, err := n.Run(ctx, slices.Concat(pipe, virshCommand, []string{"hypervisor-cpu-compare", "--error", "/dev/stdin"}, options)...)
	if err == nil {
		return nil
	}
	p.Text = fmt.Sprintf("the CPU of %s is incompatible with guest %s, which %s (%s)", n.Name, g.def.name, effect, oneLine(err))
	return []Problem{p}
}

// Defined returns a problem if libvirt has its own definition of the guest in a directory.
func (n Node) Defined(ctx context.Context, dir string) []Problem {
	if d, err := n.find(ctx, filepath.Base(dir)); err != nil || !d.persistent {
		return nil
	}
	return []Problem{n.definedProblem(dir)}
}

func (n Node) definedProblem(dir string) Problem {
	return Problem{Defect, fmt.Sprintf("libvirt on %s has its own definition of guest %s, which the cluster does not use", n.Name, filepath.Base(dir)),
		fmt.Sprintf("make your changes in %s instead, and run there: virsh undefine --keep-nvram --keep-tpm %s", filepath.Join(dir, definitionFile), filepath.Base(dir))}
}

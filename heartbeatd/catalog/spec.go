package catalog

import (
	"cmp"
	"maps"
	"net/netip"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/ipaddr"
	"example.org/classicha.git/heartbeatd/catalog/services"
)

// Spec is what is known about one resource. Its kind follows from the name alone, so storage whose parameters cannot be
// read is still storage.
type Spec struct {
	Kind   Kind
	Traits Trait
	Name   string            // This is the script, unit or OCF agent, spelled as in its row if it has one.
	Params map[string]string // These are the parameters by their OCF names. They may contain secrets.
	// ID names the thing that only one node may have. It is the same for all spellings, and does not depend on options.
	// It is empty if the resource may be active on several nodes.
	ID string
	// Unknown names the fact that a resource of this kind must have, but that was not found.
	Unknown string

	Agent, Instance string // For an OCF resource, these are its first two arguments: [PROVIDER:]AGENT and INSTANCE.
	MountUnit       string // This unit of systemd has the parameters of the mount.

	VIP      VIP        // This is valid for a VirtualIP whose address is known.
	Mirror   string     // For a Mirror, this is "all", RESOURCE or RESOURCE/VOLUME.
	FS       FS         // This is set for a Mount.
	Provides string     // A BlockLayer activates this device, or the devices in this directory.
	Paths    []string   // These are the files, directories and devices that its arguments and parameters name.
	NeedsIP  netip.Addr // The resource works only on the node that has this address.

	DataParam string   // This parameter of an OCF agent is its data directory.
	StockUnit string   // This unit of the distribution runs the same service.
	StockData []string // The service keeps its data here unless it is configured otherwise.
	Needs     []string // These units must keep running at a shutdown until the resource has stopped.
	NoDrill   string   // This is why a standby drill cannot start it.
}

// VIP is a virtual IP.
type VIP struct {
	IP        netip.Addr
	Interface string // It has no label, and is empty if the routing table decides.
	ByGateway bool   // Any route, even the default route, may decide the interface.
}

// Has reports whether the resource has a trait.
func (s Spec) Has(t Trait) bool { return s.Traits&t != 0 }

// IsOCF reports whether an OCF agent runs the resource.
func (s Spec) IsOCF() bool { return s.Agent != "" }

// AgentName returns the OCF agent as it is written, without its provider. It is empty for other resources.
func (s Spec) AgentName() string { return s.Agent[strings.LastIndexByte(s.Agent, ':')+1:] }

// RunsProgram reports whether the resource is a program that may keep data or start at boot.
func (s Spec) RunsProgram() bool { return s.Kind == Service && !s.Has(NoProgram) || s.Has(Program) }

// GuestDir returns the directory of a Guest, and "" for any other resource.
func (s Spec) GuestDir() string {
	if !s.Has(Guest) || s.Params["directory"] == "" {
		return ""
	}
	return path.Clean(s.Params["directory"])
}

// MirrorName returns Mirror without its volume.
func (s Spec) MirrorName() string {
	name, _, _ := strings.Cut(s.Mirror, "/")
	return name
}

// Promotes reports whether the resource makes a DRBD resource Primary.
func (s Spec) Promotes(name string) bool {
	return s.Kind == Mirror && (s.Mirror == "all" || s.MirrorName() == name)
}

// UsesDRBD reports whether the resource depends on drbd.conf.
func (s Spec) UsesDRBD() bool {
	return s.Kind == Mirror || s.Has(ManagesDRBD) || slices.ContainsFunc(s.Paths, func(p string) bool { return strings.HasPrefix(p, "/dev/drbd") })
}

// DescribeWord is Describe for a caller that has only a word of haresources, and so knows no parameter file.
func DescribeWord(word string) Spec {
	if ipaddr.LooksLikeIPv4(word) {
		return Describe(IPaddr, []string{word}, nil)
	}
	if address(word).IsValid() && strings.Count(word, ":") > 2 {
		return Describe(IPv6addr, []string{word}, nil)
	}
	script, rest, _ := strings.Cut(word, "::")
	if find(script).traits&TakesAddress != 0 {
		return Describe(script, []string{rest}, nil)
	}
	return Describe(script, slices.DeleteFunc(strings.Split(rest, "::"), func(arg string) bool { return arg == "" }), nil)
}

// Describe returns the facts about a script with its arguments. stored has the parameters from the resource's
// parameter file or mount unit, and may be nil.
func Describe(script string, args []string, stored map[string]string) Spec {
	s := Spec{Params: map[string]string{}}
	maps.Copy(s.Params, stored)
	if strings.EqualFold(script, "OCF") && len(args) > 0 {
		s.setOCF(args)
		script, args = s.AgentName(), nil
	} else {
		script, args = splitUnit(script, args)
		name := script
		if stock := services.Find(script); stock != nil {
			name, s.StockData = stock.Units[0], stock.Data // The other names are aliases.
		}
		s.ID = strings.Join(append([]string{name}, args...), "::")
	}
	r := find(script)
	s.Name, s.Kind, s.Traits, s.StockUnit, s.NoDrill = r.names, r.kind, r.traits, r.unit, r.noDrill
	if r.needs != "" {
		s.Needs = strings.Fields(r.needs)
	}
	if s.IsOCF() {
		s.DataParam = r.data
	}
	if s.Has(TakesAddress) && len(args) > 1 {
		args = []string{strings.Join(args, "::")} // An IPv6 address may have been split.
	}
	names := strings.Fields(r.args)
	for i := range min(len(args), len(names)) {
		s.Params[names[i]] = args[i]
	}
	s.NeedsIP = address(s.Params[r.needsIP])
	s.identify(r)
	for _, value := range slices.AppendSeq(slices.Clone(args), maps.Values(s.Params)) {
		if path.IsAbs(value) {
			s.Paths = append(s.Paths, CanonicalDevice(value))
		}
	}
	slices.Sort(s.Paths)
	s.Paths = slices.Compact(s.Paths)
	return s
}

func (s *Spec) setOCF(args []string) {
	if s.Agent = args[0]; len(args) > 1 {
		s.Instance = args[1]
	}
	s.ID = "OCF::" + s.AgentName() + "::" + s.Instance
	for _, arg := range args[min(2, len(args)):] {
		if name, value, ok := strings.Cut(strings.TrimPrefix(arg, "OCF_RESKEY_"), "="); ok && name != "" {
			s.Params[name] = value
		}
	}
}

// splitUnit turns NAME@ARG and NAME@::ARG into NAME::ARG, and drops the suffix that systemd assumes.
func splitUnit(script string, args []string) (string, []string) {
	name, instance, _ := strings.Cut(strings.TrimSuffix(script, ".service"), "@")
	if kind := path.Ext(instance); slices.Contains([]string{".socket", ".timer", ".path", ".target"}, kind) {
		name, instance = name+kind, strings.TrimSuffix(instance, kind)
	}
	if instance != "" {
		args = append([]string{instance}, args...)
	}
	return name, args
}

// identify sets the facts of the resource's kind, and replaces the ID of its spelling if it finds a better one.
func (s *Spec) identify(r row) {
	switch subject := s.Params[r.subject]; {
	case s.Kind == Stateless, s.Kind == Route:
		s.ID = ""
	case s.Kind == VirtualIP:
		s.setVIP(subject)
	case s.Kind == Mirror:
		s.Mirror = cmp.Or(subject, "all")
		s.ID = "mirror::" + s.MirrorName()
	case s.Kind == Mount:
		s.setFS()
	case subject == "":
		if r.provides != "" && s.IsOCF() {
			s.Unknown = "its parameter " + r.subject
		}
	case r.provides != "":
		s.Provides = CanonicalDevice(path.Join(r.provides, strings.TrimPrefix(subject, r.provides+"/")))
		s.ID = "volume::" + s.Provides
	default:
		if base := path.Base(subject); s.Name == Compose && slices.Contains(composeFiles, base) {
			subject = path.Dir(subject)
		}
		s.ID = s.Name + "::" + path.Clean(subject)
	}
}

// composeFiles are found without being named, so each is the same project as its directory.
var composeFiles = []string{"compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"}

// setVIP reads ADDRESS[/MASK[/INTERFACE[:LABEL]]].
func (s *Spec) setVIP(text string) {
	parts, nic := strings.Split(text, "/"), s.Params["nic"]
	ip := address(text)
	if !ip.IsValid() {
		s.Unknown = "its IP address"
		return
	}
	if len(parts) > 2 {
		nic = parts[2]
	}
	s.ID, s.VIP = "address::"+ip.String(), VIP{IP: ip, ByGateway: len(parts) > 1 && ipaddr.Scripts[s.Name].Gateways}
	if !address(nic).IsValid() { // Otherwise it is the broadcast address.
		s.VIP.Interface, _, _ = strings.Cut(nic, ":")
	}
}

// address returns the IP address before the first slash, or the zero address.
func address(text string) netip.Addr {
	text, _, _ = strings.Cut(text, "/")
	ip, _ := netip.ParseAddr(text)
	return ip.Unmap()
}

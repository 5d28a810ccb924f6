package catalog

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"
)

// Spec is what is known about one resource.
type Spec struct {
	Kind   Kind
	Name   string            // This is the script or the OCF agent, spelled as in its row if it has one.
	Params map[string]string // These are the parameters by their OCF names.
	// ID names the thing that only one node may have. It is the same for all spellings, and does not depend on options.
	// It is empty if the resource may be active on several nodes.
	ID string

	VIP    VIP    // This is valid for a VirtualIP whose address is known.
	Mirror string // For a Mirror, this is "all", RESOURCE or RESOURCE/VOLUME.
}

// VIP is a virtual IP.
type VIP struct {
	IP        netip.Addr
	Interface string // It has no label, and is empty if the routing table decides.
	ByGateway bool   // Any route, even the default route, may decide the interface.
}

// Describe returns the facts about a script with its arguments. stored has the parameters from the resource's
// parameter file or mount unit, and may be nil.
func Describe(script string, args []string, stored map[string]string) Spec {
	s := Spec{Name: script, Params: map[string]string{}}
	maps.Copy(s.Params, stored)
	id, isOCF := append([]string{strings.TrimSuffix(script, ".service")}, args...), script == "OCF" && len(args) > 1
	switch {
	case isOCF:
		s.Name = args[0][strings.LastIndexByte(args[0], ':')+1:]
		id = []string{script, s.Name, args[1]}
		for _, arg := range args[2:] {
			name, value, _ := strings.Cut(arg, "=")
			s.Params[strings.TrimPrefix(name, "OCF_RESKEY_")] = value
		}
		args = nil
	case strings.HasSuffix(script, ".mount"):
		s.Name = "Filesystem"
	}
	s.ID = strings.Join(id, "::")
	if i := slices.IndexFunc(rows, func(r row) bool { return strings.EqualFold(r.name, s.Name) }); i >= 0 {
		s.apply(rows[i], args)
	}
	return s
}

func (s *Spec) apply(r row, args []string) {
	s.Name, s.Kind = r.name, r.kind
	if r.kind == VirtualIP && len(args) > 0 {
		args = []string{strings.Join(args, "::")} // An IPv6 address may have been split.
	}
	for i := range min(len(args), len(r.positional)) {
		s.Params[r.positional[i]] = args[i]
	}
	subject := ""
	if len(r.positional) > 0 {
		subject = s.Params[r.positional[0]]
	}
	switch r.kind {
	case VirtualIP:
		if s.VIP = s.parseVIP(subject); s.VIP.IP.IsValid() {
			subject = s.VIP.IP.String()
		}
	case Mirror:
		s.Mirror = cmp.Or(subject, "all")
		subject, _, _ = strings.Cut(s.Mirror, "/")
	}
	switch {
	case r.kind == Stateless, r.kind == Route, slices.Contains(sharedFilesystems, s.Params["fstype"]):
		s.ID = ""
	case subject != "":
		s.ID = [...]string{Service: r.name, VirtualIP: "address", Mirror: "mirror", BlockLayer: "volume", Mount: "device"}[r.kind] + "::" + subject
	}
}

// parseVIP reads ADDRESS[/MASK[/INTERFACE[:LABEL]]].
func (s *Spec) parseVIP(text string) VIP {
	parts, nic := strings.Split(text, "/"), s.Params["nic"]
	ip, err := netip.ParseAddr(parts[0])
	if err != nil {
		return VIP{}
	}
	if len(parts) > 2 {
		nic = parts[2]
	}
	v := VIP{IP: ip.Unmap(), ByGateway: len(parts) > 1 && s.Name == "IPaddr"}
	if _, err := netip.ParseAddr(nic); err != nil { // Otherwise it is the broadcast address.
		v.Interface, _, _ = strings.Cut(nic, ":")
	}
	return v
}

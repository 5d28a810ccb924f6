package check

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
)

// runnable asks for each resource whose script has the right name whether the
// daemon would find it with these arguments.
func (k *checker) runnable() {
	if k.env.Locate == nil || k.env.Script == nil {
		return
	}
	for _, group := range k.c.Resources.Groups {
		for i, r := range group.Resources {
			if _, named := k.env.Script(r.Script); !named {
				continue // said already
			}
			if k.env.Agent != nil {
				if problem, remedy := k.env.Agent(group, i); problem != "" {
					k.add(config.Fail, r.Pos, problem+": starting the group would fail", remedy)
				}
			}
			err := k.env.Locate(r)
			if err == nil {
				continue
			}
			remedy := "a systemd service takes no argument, and a template (NAME@.service) takes one: the instance name"
			if errors.Is(err, catalog.ErrMasked) {
				remedy = "" // the error has one
			}
			k.add(config.Fail, r.Pos, fmt.Sprintf("%s: starting the group would fail: %v", r.Raw, err), remedy)
		}
	}
}

// twice looks for resources that one group has two times, of which nothing was said yet.
func (k *checker) twice() {
	for _, group := range k.c.Resources.Groups {
		for i, r := range group.Resources {
			said := slices.ContainsFunc(k.found, func(f config.Finding) bool { return f.Pos == r.Pos })
			if !said && slices.ContainsFunc(group.Resources[:i], func(o config.Resource) bool { return o.Raw == r.Raw }) {
				k.warn(r.Pos, r.Raw+" occurs twice in this group", "remove one of them")
			}
		}
	}
}

// units looks at the services that systemd runs for the groups.
func (k *checker) units() {
	if k.env.Units == nil {
		return
	}
	for _, g := range k.c.Resources.Groups {
		for _, p := range k.env.Units(g) {
			k.warn(g.Resources[p.Resource].Pos, p.Text, p.Remedy)
		}
	}
}

// wakes looks at the hardware addresses of WakeOnLan.
func (k *checker) wakes() {
	for _, group := range k.c.Resources.Groups {
		for _, r := range group.Resources {
			if !strings.EqualFold(r.Script, catalog.WakeOnLan) {
				continue
			}
			if len(r.Args) == 0 || !isMAC(r.Args[0]) {
				k.add(config.Fail, r.Pos, r.Raw+": WakeOnLan needs a MAC address", "write WakeOnLan::00:11:22:33:44:55, with the address that ip link shows on the host to be woken")
				continue
			}
			if len(r.Args) > 1 {
				if _, ok := k.env.NIC(r.Args[1]); !ok {
					k.add(config.Fail, r.Pos, fmt.Sprintf("%s: there is no interface %q on this node", r.Raw, r.Args[1]), "correct the name, or omit it to use all interfaces")
				}
			}
		}
	}
}

// isMAC reads six pairs of hexadecimal digits with colons, dashes or nothing between.
func isMAC(s string) bool {
	for _, sep := range []string{":", "-"} {
		if strings.Count(s, sep) == 5 {
			parts := strings.Split(s, sep)
			if slices.ContainsFunc(parts, func(p string) bool { return len(p) != 2 }) {
				return false
			}
			s = strings.Join(parts, "")
		}
	}
	return len(s) == 12 && strings.Trim(s, "0123456789abcdefABCDEF") == ""
}

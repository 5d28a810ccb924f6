package setup

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/redact"
)

// AddDevice takes TYPE:PARAMETERS, or NODE=TYPE:PARAMETERS for the BMC of one node. An error never quotes a parameter's
// value, which may be a password.
func (a *Answers) AddDevice(s string) error {
	kind, params, _ := strings.Cut(s, ":")
	if strings.ContainsAny(kind, ", ") || strings.Count(kind, "=") > 1 {
		return fmt.Errorf("the fence agent must be followed by a colon, as in %s", DeviceExample)
	}
	d := Device{Type: kind}
	if node, t, ok := strings.Cut(kind, "="); ok {
		d.Node, d.Type = strings.ToLower(node), t
		if a.node(node) < 0 {
			return a.unknownNode(node)
		}
	}
	if err := word("fence agent", d.Type, "a name such as fence_ipmilan"); err != nil {
		return err
	}
	for i, p := range splitParams(params) {
		if fence.Agent(d.Type) && p.Name == "" {
			return fmt.Errorf(`parameter %d of %s is not NAME=VALUE; put a value that contains a comma or a space in quotes, as in 'password="a,b c"'`, i+1, d.Type)
		}
		w, err := paramWord(p)
		if err != nil {
			return fmt.Errorf("parameter %d of %s %w", i+1, d.Type, err)
		}
		d.Params = append(d.Params, w)
	}
	a.Devices = append(a.Devices, d)
	return nil
}

// FenceLines returns the lines of ha.cf for the devices, and the files to which the agents' secrets have been moved.
func (a *Answers) FenceLines() (lines []string, secrets []File) {
	count := map[string]int{}
	for _, d := range a.Devices {
		var params []string
		var text string
		for _, word := range d.Params {
			if name, value, _ := strings.Cut(word, "="); fence.Agent(d.Type) && a.Peers.readSecretFiles() && redact.IsSecret(name, value) {
				text += word + "\n"
			} else {
				params = append(params, word)
			}
		}
		if text != "" {
			name := "fence-" + cmp.Or(d.Node, "all")
			count[name]++
			if count[name] > 1 {
				name += "." + strconv.Itoa(count[name])
			}
			secrets = append(secrets, File{name + config.SecretSuffix, text})
			params = append(params, fence.SecretsFile+"="+path.Join(a.ConfDir, name+config.SecretSuffix))
		}
		lines = append(lines, design.FenceLine(a.Names(), d.Node, d.Type, params))
	}
	return lines, secrets
}

// DeviceExample shows the syntax of AddDevice.
const DeviceExample = "serv-a=fence_ipmilan:ip=203.0.113.11,username=admin,password=secret"

// splitParams splits at commas and spaces, except in a value that is quoted as a whole. A value without a name, which
// the plugins of cluster-glue accept, has an empty Name.
func splitParams(s string) (params []fence.Param) {
	const separators = ", "
	for s = strings.TrimLeft(s, separators); s != ""; s = strings.TrimLeft(s, separators) {
		end := strings.IndexAny(s+" ", separators)
		name, value, named := strings.Cut(s[:end], "=")
		if !named || name == "" {
			name, value = "", s[:end]
		} else if strings.IndexAny(value, `"'`) == 0 {
			rest := s[len(name)+2:] + " "
			if n := strings.IndexByte(rest, value[0]); n >= 0 && strings.Contains(separators, rest[n+1:n+2]) {
				value, end = rest[:n], len(name)+n+3
			}
		}
		params, s = append(params, fence.Param{Name: name, Value: value}), s[end:]
	}
	return params
}

// unwritable is why a value cannot be written to ha.cf. The text continues a sentence about the value.
type unwritable string

func (u unwritable) Error() string {
	return "cannot be written to ha.cf, because " + string(u) + "; change it, or use the agent's parameter password_script"
}

// paramWord formats a parameter for a stonith_host line.
func paramWord(p fence.Param) (string, error) {
	if strings.ContainsFunc(p.Name+p.Value, func(r rune) bool { return r < ' ' || r > '~' }) {
		return "", unwritable("it contains a character other than printable ASCII")
	}
	if p.Name == "" {
		if strings.Contains(p.Value, "#") {
			return "", unwritable("a value without a name cannot contain a #")
		}
		return p.Value, nil
	}
	w, ok := p.Word()
	if words := fence.Words(w); !ok || len(words) != 1 || fence.CommentStart(w) < len(w) {
		return "", unwritable("it cannot be quoted")
	}
	return w, nil
}

var passwordNames = []string{"password", "passwd"}

// LacksPassword reports whether the device has a password parameter without a value, or a user name and nothing to
// authenticate with.
func (d Device) LacksPassword() bool {
	has := func(prefixes ...string) bool {
		return slices.ContainsFunc(d.Params, func(p string) bool {
			return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(p, prefix) })
		})
	}
	return slices.ContainsFunc(d.Params, isEmptyPassword) || fence.Agent(d.Type) && has("username=", "login=") && !has("passw", "identity_file=")
}

func isEmptyPassword(word string) bool {
	return strings.HasSuffix(word, "=") && slices.Contains(passwordNames, strings.TrimSuffix(word, "="))
}

// SetPassword gives the device its password, which may contain commas, spaces and a #.
func (d *Device) SetPassword(password string) error {
	name := passwordNames[0]
	if i := slices.IndexFunc(d.Params, isEmptyPassword); i >= 0 {
		name = strings.TrimSuffix(d.Params[i], "=")
	}
	w, err := paramWord(fence.Param{Name: name, Value: password})
	if err != nil {
		return fmt.Errorf("the password %w", err)
	}
	d.Params = append(slices.DeleteFunc(slices.Clone(d.Params), isEmptyPassword), w)
	return nil
}

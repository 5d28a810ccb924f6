package fencer

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/proc"
)

// The fence agents cannot print a system ID. This file therefore logs in as they do, with their parameters and defaults.

const (
	readLimit = 2 * time.Minute // Without a cipher suite, ipmitool needs over a minute for some BMCs.
	maxAnswer = 1 << 20
)

// lanplusDefault has the names of fence_ipmilan, each with its default for the parameter lanplus.
var lanplusDefault = map[string]string{
	"fence_ipmilan": "0", "fence_idrac": "0", "fence_imm": "0", "external/ipmi": "0",
	"fence_ipmilanplus": "1", "fence_ilo3": "1", "fence_ilo4": "1", "fence_ilo5": "1",
}

var synonyms = map[string]string{
	"ipaddr": "ip", "login": "username", "userid": "username", "passwd": "password", "passwd_script": "password_script",
	"priv": "privlvl", "ipmitool": "ipmitool_path",
}

// login has the parameters of a device under their present names.
type login map[string]string

func (l login) enabled(name string) bool {
	return slices.Contains([]string{"1", "yes", "on", "true"}, strings.ToLower(l[name]))
}

// ReadSystemID returns the ID of the server that the device would switch in order to fence node. It switches nothing.
func ReadSystemID(ctx context.Context, d fence.Device, node string) (SystemID, error) {
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()
	d, err := d.WithSecrets(infile.ReadConfig)
	if err != nil {
		return SystemID{}, err
	}
	lanplus, isIPMI := lanplusDefault[d.Type]
	l := login{"lanplus": lanplus}
	for _, p := range d.Params {
		name := strings.ReplaceAll(p.Name, "-", "_")
		l[cmp.Or(synonyms[name], name)] = p.Value
	}
	if l.enabled("port_as_ip") {
		l["ip"] = d.Plug(node)
	}
	read := l.redfish
	switch {
	case !isIPMI && d.Type != "fence_redfish":
		return SystemID{}, errors.New("only IPMI and Redfish devices report a system ID")
	case l["ip"] == "", l["password_script"] != "", l["passwd_method"] == "file":
		return SystemID{}, errors.New("its address or password is not among its parameters")
	case isIPMI:
		read = l.ipmi
	}
	text, err := read(ctx)
	if err != nil {
		return SystemID{}, fmt.Errorf("its system ID cannot be read: %w", err)
	}
	id, ok := ParseSystemID(text)
	if !ok {
		return id, errors.New("it reports no system ID, or a placeholder")
	}
	return id, nil
}

// ipmi sends Get System GUID as a raw command, because "mc guid" guesses the byte order, and differently in each version.
func (l login) ipmi(ctx context.Context) (string, error) {
	args := []string{"-I", cmp.Or(l["interface"], "lan"), "-E"}
	if l.enabled("lanplus") {
		args[1] = "lanplus"
	}
	for _, o := range [][2]string{
		{"-H", "ip"}, {"-p", "ipport"}, {"-t", "target"}, {"-U", "username"}, {"-A", "auth"}, {"-C", "cipher"}, {"-L", "privlvl"}, {"-y", "hexadecimal_kg"},
	} {
		if value := l[o[1]]; value != "" {
			args = append(args, o[0], value)
		}
	}
	r := proc.Run(ctx, proc.Command{Path: cmp.Or(l["ipmitool_path"], "ipmitool"), Args: append(args, "raw", "0x06", "0x37"),
		Env: append(os.Environ(), "IPMITOOL_PASSWORD="+l["password"]), MaxOutput: maxAnswer})
	if err := r.Failure(); err != nil {
		return "", errors.New(cmp.Or(strings.TrimSpace(r.Stderr), err.Error()))
	}
	return r.Stdout, nil
}

type redfishLink struct {
	Path string `json:"@odata.id"`
}

type redfishResource struct {
	Systems redfishLink
	Members []redfishLink
	UUID    string
}

// redfish returns the UUID of the ComputerSystem. That of the service root identifies the BMC itself.
func (l login) redfish(ctx context.Context) (string, error) {
	path := l["systems_uri"]
	if path == "" {
		root, err := l.get(ctx, cmp.Or(l["redfish_uri"], "/redfish/v1"))
		if err != nil {
			return "", err
		}
		systems, err := l.get(ctx, root.Systems.Path)
		if err != nil || len(systems.Members) == 0 {
			return "", err
		}
		path = systems.Members[len(systems.Members)-1].Path // fence_redfish switches the last one.
	}
	system, err := l.get(ctx, path)
	return system.UUID, err
}

func (l login) get(ctx context.Context, path string) (r redfishResource, err error) {
	if !strings.HasPrefix(path, "/") {
		return r, fmt.Errorf("%q is not a valid Redfish path", path)
	}
	address := l["ip"]
	if strings.Count(address, ":") != 1 {
		address = net.JoinHostPort(strings.Trim(address, "[]"), cmp.Or(l["ipport"], "443"))
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+path, nil)
	if err != nil {
		return r, err
	}
	request.SetBasicAuth(l["username"], l["password"])
	request.Header.Set("Accept", "application/json")
	trust := &tls.Config{InsecureSkipVerify: l.enabled("ssl_insecure")} //nolint:gosec // The operator has chosen that for this BMC.
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: trust}}
	answer, err := client.Do(request)
	if err != nil {
		return r, err
	}
	defer func() { _ = answer.Body.Close() }()
	if answer.StatusCode != http.StatusOK {
		return r, fmt.Errorf("%s: %s", path, answer.Status)
	}
	err = json.NewDecoder(io.LimitReader(answer.Body, maxAnswer)).Decode(&r)
	return r, err
}

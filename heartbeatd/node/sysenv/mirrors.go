package sysenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	drbd "example.org/classicha.git/drbdd/config"
	drbdenv "example.org/classicha.git/drbdd/control/sysenv"
	"example.org/classicha.git/heartbeatd/cluster/outdate"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// drbdConf is the drbd.conf that belongs to a configuration directory: one in it,
// the one beside it (/etc/ha.d and /etc/drbd.conf, or a copy of both), else that
// of this machine. found is false if there is none.
func drbdConf(dir string) (name string, found bool) {
	full, err := filepath.Abs(dir)
	if err != nil {
		full = dir
	}
	if full != config.HADir {
		for _, name := range mainFilesIn(full, filepath.Dir(full)) {
			if stat(name).Kind == config.Regular {
				return name, true
			}
		}
	}
	name = drbdenv.MainFile()
	return name, stat(name).Kind != config.NoFile
}

// Mirrors reads drbd.conf for those who have haresources in dir.
func Mirrors(dir string) config.Mirrors {
	name, found := drbdConf(dir)
	m := config.Mirrors{File: name, Missing: !found}
	if !found {
		return m
	}
	env := drbdenv.System()
	env.Hostname = uname(dir)
	conf, findings := drbdenv.Load(name, nil, env)
	if bad := findings.AtLeast(drbd.Error); len(bad) > 0 {
		m.Problem = bad[0].Sentence()
		return m
	}
	for _, f := range findings {
		if f.Later {
			m.Findings = append(m.Findings, config.Finding{Level: config.Fail, Pos: config.Pos(f.Pos), Text: f.Text, Remedy: f.Remedy})
		}
	}
	var readable []string
	for _, r := range conf.Resources {
		m.List = append(m.List, mirror(conf, r))
		m.Findings = withDisabledFlushes(m.Findings, conf, r)
		m.Findings = append(m.Findings, unauthenticated(conf, r)...)
		secret, ok := drbd.Last(conf.Merged(r, drbd.SectionNet), "shared-secret")
		if !ok {
			continue
		}
		file := secret.Pos.File
		if st, err := os.Stat(file); err == nil && st.Mode()&0o004 != 0 && !slices.Contains(readable, file) {
			readable = append(readable, file)
			m.Findings = append(m.Findings, config.Finding{Level: config.Warn, Pos: config.Pos(secret.Pos),
				Text: "all users can read this file, and it contains a shared-secret", Remedy: "chmod 600 " + file})
		}
		if check.IsPublishedSecret(secret.Value) {
			m.Findings = append(m.Findings, config.Finding{Level: config.Warn, Pos: config.Pos(secret.Pos),
				Text:   "the shared-secret of the resource " + r.Name + " is a published example, so it does not authenticate the peer",
				Remedy: "set a random secret on both nodes, for example from openssl rand -hex 20, and run drbdadm adjust " + r.Name + " on both"})
		}
	}
	return m
}

// unauthenticated is only advice, because a direct cable needs no secret.
func unauthenticated(conf *drbd.Config, r *drbd.Resource) config.Findings {
	net := conf.Merged(r, drbd.SectionNet)
	_, hasSecret := drbd.Last(net, "shared-secret")
	_, usesSecret := drbd.Last(net, "cram-hmac-alg")
	tls, chosen := drbd.Last(net, drbd.OptionTLS)
	if hasSecret && usesSecret || chosen && tls.Yes() || len(r.Hosts) < 2 {
		return nil
	}
	text := "the resource " + r.Name + " does not authenticate its peer, so a host with the peer's address can read and overwrite the disk"
	remedy := "set cram-hmac-alg and shared-secret on both nodes"
	if !chosen {
		text += "; the encryption between two drbdd protects only against passive recording"
		remedy = `run "hb tune", or ` + remedy
	}
	return config.Findings{{Level: config.Info, Pos: config.Pos(r.Pos), Text: text, Remedy: remedy}}
}

// withDisabledFlushes mentions each line that turns flushes off on this node, once. That is right for some disks, so it is only advice.
func withDisabledFlushes(found config.Findings, conf *drbd.Config, r *drbd.Resource) config.Findings {
	if r.Me == nil {
		return found
	}
	for _, v := range r.Me.Volumes {
		for _, flush := range []struct{ option, risk string }{
			{"disk-flushes", "lose acknowledged writes"}, {"md-flushes", "leave the disks different without notice"},
		} {
			o, _ := drbd.Last(conf.DiskOptions(r, v), flush.option)
			if o.Value == "no" && !slices.ContainsFunc(found, func(f config.Finding) bool { return f.Pos == config.Pos(o.Pos) }) {
				found = append(found, config.Finding{Level: config.Info, Pos: config.Pos(o.Pos),
					Text:   flush.option + " is off, so a power cut can " + flush.risk,
					Remedy: "remove the option, unless the disk's cache survives a power cut, as a battery-backed one does"})
			}
		}
	}
	return found
}

func mirror(conf *drbd.Config, r *drbd.Resource) config.Mirror {
	out := config.Mirror{Name: r.Name, Stacked: r.Stacked, Here: !r.Ignored && r.Me != nil}
	for _, h := range r.Hosts {
		out.Hosts = append(out.Hosts, h.Names...)
		out.Stacked = out.Stacked || h.Kind == drbd.Stacked
		out.Floating = out.Floating || h.Kind == drbd.Floating
	}
	h := r.Me
	if h == nil && len(r.Hosts) > 0 {
		h = r.Hosts[0]
	}
	if h == nil {
		return out
	}
	if own, peer, on := conf.TLSNames(r); on && own != "" {
		secret, _ := drbd.Last(conf.Merged(r, drbd.SectionNet), "shared-secret")
		out.TLS = &config.MirrorTLS{Name: own, PeerName: peer, Secret: secret.Value}
	}
	out.Local, out.Peer = endpoints(r)
	handler, _ := conf.Handler(r, "fence-peer")
	out.Outdater = strings.Contains(handler, "drbd-peer-outdater")
	out.OutdaterTime = outdaterTime(handler)
	if two, ok := drbd.Last(conf.Merged(r, drbd.SectionNet), "allow-two-primaries"); ok {
		out.TwoPrimaries = two.Value != "no"
	}
	hasPolicy := func(policy string) bool { // The strictest policy of its volumes applies to the whole resource.
		return slices.ContainsFunc(h.Volumes, func(v *drbd.Volume) bool {
			f, _ := drbd.Last(conf.DiskOptions(r, v), "fencing")
			return f.Value == policy
		})
	}
	out.Freezes = hasPolicy("resource-and-stonith")
	out.Unfenced = strings.TrimSpace(handler) == "" || !out.Freezes && !hasPolicy("resource-only")
	if !out.Unfenced && strangeFence(handler) {
		out.FenceHandler = handler
	}
	if wait, ok := drbd.Last(conf.Merged(r, drbd.SectionStartup), "wfc-timeout"); ok {
		out.BootTimeout = wait.Value != "0"
	}
	var meta []string
	for _, v := range h.Volumes {
		out.Devices = append(out.Devices, v.DeviceName())
		disk := resource.RealPath(v.Disk)
		out.Disks = append(out.Disks, disk)
		out.Volumes = append(out.Volumes, config.MirrorVolume{Number: v.Number, Minor: v.Minor, Device: v.DeviceName(), Disk: disk})
		if v.MetaDisk != "" && v.MetaDisk != drbd.MetaInternal {
			meta = append(meta, resource.RealPath(v.MetaDisk))
		}
		if !v.Diskless() {
			out.Metadata = append(out.Metadata, metadataArea(v))
		}
	}
	out.Disks = append(out.Disks, meta...) // behind those that have a device each
	for _, who := range conf.BecomePrimaryOn(r) {
		out.Alone = out.Alone || who == "both" || h.Has(who)
	}
	return out
}

func metadataArea(v *drbd.Volume) config.MetadataArea {
	switch {
	case v.MetaDisk == "" || v.MetaDisk == drbd.MetaInternal:
		return config.MetadataArea{Device: v.Disk, Index: "internal"}
	case v.MetaIndex == drbd.MetaFlexible:
		return config.MetadataArea{Device: v.MetaDisk, Index: "flex-external"}
	}
	return config.MetadataArea{Device: v.MetaDisk, Index: v.MetaIndex}
}

// IsForThisHost is false if dir is a copy of another node's configuration, which its nodeinfo shows.
func IsForThisHost(dir string) bool {
	return strings.EqualFold(uname(dir), uname(config.HADir))
}

// otherManagers are the handlers fence-peer of drbd-utils that ask another cluster manager than Heartbeat.
var otherManagers = []string{"crm-fence-peer", "stonith_admin-fence-peer", "rhcs_fence", "obliterate-peer"}

// strangeFence tells whether a handler fence-peer cannot work here.
func strangeFence(handler string) bool {
	prog := drbd.HandlerProgram(handler)
	if prog == "" || filepath.Base(prog) == "drbd-peer-outdater" {
		return false
	}
	for _, name := range otherManagers {
		if strings.HasPrefix(filepath.Base(prog), name) {
			return true
		}
	}
	_, err := exec.LookPath(prog)
	return err != nil
}

// outdaterTime is the option -t of a drbd-peer-outdater.
func outdaterTime(command string) time.Duration {
	t := outdate.DefaultTime
	words := strings.Fields(command)
	for i, w := range words {
		v, ok := strings.CutPrefix(w, "-t")
		if ok && v == "" && i+1 < len(words) {
			v = words[i+1]
		}
		if n, err := strconv.Atoi(strings.Trim(v, `"'`)); ok && err == nil {
			t = time.Duration(n) * time.Second
		}
	}
	return t
}

// uname is the name by which drbd.conf knows this machine: uname -n, whatever
// nodeinfo says. Where the directory is a copy for another machine (it has a
// nodeinfo of its own and is not the one in use), it is that machine's.
func uname(dir string) string {
	host, fromFile := hostname(dir)
	if full, err := filepath.Abs(dir); fromFile && err == nil && full != config.HADir {
		return host
	}
	if name := drbdenv.Hostname(); name != "" {
		return name
	}
	name, _ := os.Hostname()
	return name
}

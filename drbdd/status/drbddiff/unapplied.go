package drbddiff

import (
	"bytes"
	"maps"
	"slices"

	"example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/status"
)

// Unapplied returns the sorted names of the settings of r that differ in drbdd. A connection or a disk that is not in
// use has no settings: connect and attach read drbd.conf.
func Unapplied(conf *config.Config, r *config.Resource, state control.Resource) []string {
	var shown bytes.Buffer
	status.Show(&shown, []control.Resource{state}, false)
	running, found := config.ParseShow(shown.Bytes())
	if found.Refused() || running == nil || running.Me == nil || len(state.View.Volumes) == 0 {
		return nil // The resource is just being brought up or down.
	}
	differs := map[string]bool{}
	maps.Copy(differs, Options(nil, Parsed(config.SectionOptions, conf.ResourceArgs(r)), running.Options))
	// A floating peer may be known only from the command line of drbdadm.
	if local, remote := Endpoints(running); local != nil && remote != nil && r.Peer != nil {
		wantLocal, wantRemote := Endpoints(r)
		differs["address"] = !SameAddress(local, wantLocal) || !SameAddress(remote, wantRemote)
		maps.Copy(differs, Options(nil, Parsed(config.SectionNet, conf.NetArgs(r)), running.Net))
	}
	differs["volume"] = len(r.Me.Volumes) != len(running.Me.Volumes)
	for _, want := range r.Me.Volumes {
		switch i := slices.IndexFunc(running.Me.Volumes, func(v *config.Volume) bool { return v.Number == want.Number && v.Minor == want.Minor }); {
		case i < 0:
			differs["volume"] = true
		case running.Me.Volumes[i].Disk == "":
		case !SameDisks(want, running.Me.Volumes[i]):
			differs["disk"] = true
		default:
			args, _ := conf.DiskArgs(r, want) // The findings are about an option that it leaves out.
			options := slices.DeleteFunc(Parsed(config.SectionDisk, args), func(o config.Option) bool { return o.Def.Applies == config.Never })
			maps.Copy(differs, Options(nil, options, running.Me.Volumes[i].DiskOptions))
			if _, disable := Repairs(options, state, want.Minor); disable { // The opposite is normal after an upgrade.
				differs["on-io-error"] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(differs)), func(name string) bool { return !differs[name] })
}

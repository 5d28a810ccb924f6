package drill

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// volume is the view of one DRBD volume.
type volume struct {
	number  uint64
	paths   []string          // of the mirrored device; in the sandbox they lead to the view
	aliases []string          // other ways in which haresources can name it
	tags    map[string]string // from blkid
}

// views are the open views of a drill.
type views struct {
	scratch   string // This is their --scratch, or empty.
	resources []string
	volumes   []volume
	closers   []func() error
}

// close returns an error if drbdd has ended a view or failed its I/O, as when the store is full.
func (v *views) close() (err error) {
	for _, f := range v.closers {
		err = errors.Join(err, f())
	}
	v.closers = nil
	return err
}

// open takes a view of a DRBD resource, or of all of them.
func (v *views) open(ctx context.Context, names string) (err error) {
	if names == "all" {
		if names, err = output(ctx, "drbdadm", "sh-resources"); err != nil {
			return err
		}
	}
	for name := range strings.FieldsSeq(names) {
		if slices.Contains(v.resources, name) {
			continue
		}
		v.resources = append(v.resources, name)
		send(event{Kind: begun, Subject: "view of " + name})
		if err := v.openResource(ctx, name); err != nil {
			return fmt.Errorf("no view of %s: %w", name, err)
		}
		send(event{Kind: succeeded, Subject: "view of " + name})
	}
	return nil
}

func (v *views) openResource(ctx context.Context, name string) error {
	states, err := output(ctx, "drbdadm", "dstate", name)
	if err != nil {
		return err
	}
	for state := range strings.FieldsSeq(states) {
		if local, _, _ := strings.Cut(state, "/"); local != "UpToDate" {
			return fmt.Errorf("its disk is %s on this node, and a failover needs it to be UpToDate", local)
		}
	}
	cmd := exec.CommandContext(ctx, "drbdadm", "view", name, "now", "--json", "--hold")
	if v.scratch != "" {
		cmd.Args = append(cmd.Args, "--scratch="+v.scratch)
	}
	var complaint strings.Builder
	cmd.Env, cmd.Stderr = append(cmd.Environ(), "HA_DRILL=yes"), &complaint
	hold, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	release := func() error {
		_ = hold.Close()
		if err := cmd.Wait(); err != nil {
			return fmt.Errorf("the copy of %s has failed, which says nothing about the service: %s", name, cmp.Or(strings.TrimSpace(complaint.String()), err.Error()))
		}
		return nil
	}
	var answer struct {
		Volumes []struct {
			Volume, Minor int
			Device        string
		}
	}
	if err := json.NewDecoder(out).Decode(&answer); err != nil || len(answer.Volumes) == 0 {
		_ = release()
		return errors.New(cmp.Or(strings.TrimSpace(complaint.String()), "drbdadm view printed no device; the drill needs drbdd"))
	}
	v.closers = append(v.closers, release)
	for _, a := range answer.Volumes {
		vol, err := examine(ctx, a.Device)
		if err != nil {
			return err
		}
		id := fmt.Sprintf("%s/%d", name, a.Volume)
		vol.paths = []string{fmt.Sprintf("/dev/drbd%d", a.Minor), "/dev/drbd/by-res/" + id}
		if named, _ := output(ctx, "drbdadm", "sh-dev", id); strings.HasPrefix(named, "/dev/drbd_") {
			vol.paths = append(vol.paths, named)
		}
		if len(answer.Volumes) == 1 {
			vol.aliases = append(vol.aliases, "/dev/drbd/by-res/"+name)
		}
		v.volumes = append(v.volumes, vol)
	}
	return nil
}

// examine finds out what a device holds.
func examine(ctx context.Context, device string) (volume, error) {
	var stat unix.Stat_t
	if err := unix.Stat(device, &stat); err != nil || stat.Mode&unix.S_IFMT != unix.S_IFBLK {
		return volume{}, fmt.Errorf("%s is not a block device", device)
	}
	const nothingFound = 2
	text, err := output(ctx, "blkid", "-p", "-o", "export", device)
	if exit, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || exit.ExitCode() != nothingFound) {
		return volume{}, err
	}
	v := volume{number: stat.Rdev, tags: map[string]string{}}
	for line := range strings.SplitSeq(text, "\n") {
		tag, value, _ := strings.Cut(line, "=")
		v.tags[tag] = value
		if lower := strings.ToLower(tag); tag == "LABEL" || tag == "UUID" {
			v.aliases = append(v.aliases, line, "-"+tag[:1]+value, "--"+lower+"="+value, "/dev/disk/by-"+lower+"/"+value)
		}
	}
	return v, nil
}

package drbdadm

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"syscall"
	"text/tabwriter"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/metadata/replaced"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/wording"
)

var (
	replacedBlocksCommand = &command{
		name: "replaced-blocks", group: ours, run: (*tool).replacedBlocks,
		options: []setupOption{{"since", false}, {"sector", false}},
	}
	restoreBlocksCommand = &command{
		name: "restore-blocks", group: ours, scope: oneVolume, run: (*tool).restoreBlocks,
		options: []setupOption{{"since", false}, {"sector", false}, {"force", true}},
	}
)

// replacedRuns returns a volume of the running resource, and those of its saved runs that the options select.
func (t *tool) replacedRuns(x target) (control.Volume, []replaced.Run, error) {
	var since time.Time
	var sector uint64
	var err error
	if text, ok := t.ownOption("since"); ok {
		if since, err = time.Parse(time.RFC3339, text); err != nil {
			return control.Volume{}, nil, fmt.Errorf("--since: %q is not a time; write it as drbdadm replaced-blocks does, for example 2026-01-31T23:59:00Z", text)
		}
	}
	text, bySector := t.ownOption("sector")
	if bySector {
		if sector, err = strconv.ParseUint(text, 10, 64); err != nil {
			return control.Volume{}, nil, fmt.Errorf("--sector: %q is not the number of a sector", text)
		}
	}
	r, err := t.runningResource(x)
	if err != nil {
		return control.Volume{}, nil, err
	}
	i := slices.IndexFunc(r.View.Volumes, func(v replica.VolumeView) bool { return v.Vol == x.vol.Number })
	if i < 0 || r.Volumes[i].Scrub.Replaced == "" {
		return control.Volume{}, nil, errors.New("the running drbdd saves no blocks of this volume; restart it if it was upgraded")
	}
	runs, err := replaced.List(r.Volumes[i].Scrub.Replaced)
	return r.Volumes[i], slices.DeleteFunc(runs, func(run replaced.Run) bool {
		return run.Time.Before(since) || bySector && (sector < run.Sector || sector-run.Sector >= uint64(run.Size/512))
	}), err
}

func (t *tool) replacedBlocks(x target) (int, error) {
	if t.dry {
		return 0, nil
	}
	_, runs, err := t.replacedRuns(x)
	if err != nil {
		return t.commandFailed(x, err), nil
	}
	if len(runs) == 0 {
		_, _ = fmt.Fprintf(t.out, "%s/%d: no replaced blocks are saved on this node\n", x.res.Name, x.vol.Number)
		return 0, nil
	}
	table := tabwriter.NewWriter(t.out, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "VOLUME\tREPLACED\tSECTOR\tKIB\tFILE")
	for _, run := range runs {
		_, _ = fmt.Fprintf(table, "%s/%d\t%s\t%d\t%d\t%s\n", x.res.Name, x.vol.Number, run.Time.Format(time.RFC3339), run.Sector, (run.Size+1023)/1024, run.Path)
	}
	return 0, table.Flush()
}

func (t *tool) restoreBlocks(x target) (int, error) {
	if _, ok := t.ownOption("since"); !ok {
		return 0, t.help(t.cmd, exitUsage, "Give --since with the time of the first repair to undo; drbdadm replaced-blocks lists the times")
	}
	if t.dry {
		return 0, nil
	}
	changed, err := t.restoreRuns(x)
	if err != nil {
		return t.commandFailed(x, err), nil
	}
	_, _ = fmt.Fprintf(t.out, "%s/%d: %s restored\n", x.res.Name, x.vol.Number, wording.Count(changed, "block", "blocks"))
	return 0, nil
}

// restoreRuns writes through the device, so that the blocks reach both disks like any other write.
func (t *tool) restoreRuns(x target) (int, error) {
	v, runs, err := t.replacedRuns(x)
	switch {
	case err != nil:
		return 0, err
	case len(runs) == 0:
		return 0, errors.New("no saved blocks on this node match the options; run drbdadm replaced-blocks on both nodes")
	case v.Device == "":
		return 0, fmt.Errorf("this node is not Primary; stop the services of the mirror, and run drbdadm primary %s here", x.res.Name)
	}
	dev, err := os.OpenFile(v.Device, os.O_RDWR|os.O_EXCL, 0)
	if errors.Is(err, syscall.EBUSY) {
		return 0, fmt.Errorf("%s is in use; stop its services and unmount it first", v.Device)
	} else if err != nil {
		return 0, err
	}
	_, force := t.ownOption("force")
	changed, err := replaced.Restore(dev, v.Scrub.Replaced, runs, force)
	return changed, errors.Join(err, dev.Close())
}

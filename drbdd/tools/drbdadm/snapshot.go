package drbdadm

import (
	"encoding/json"
	"errors"
	"fmt"
	"text/tabwriter"

	"example.org/classicha.git/drbdd/control"
)

var (
	snapshotCommand = &command{
		name: "snapshot", group: ours, scope: whole, operands: 1, usage: "[NAME]", options: []setupOption{{"freeze", true}}, run: (*tool).snapshot,
	}
	snapshotsCommand      = &command{name: "snapshots", group: ours, scope: whole, options: []setupOption{{"json", true}}, run: (*tool).listSnapshots}
	snapshotDeleteCommand = &command{name: "snapshot-delete", group: ours, scope: whole, operands: 1, usage: "NAME", run: (*tool).deleteSnapshot}
	snapshotAckCommand    = &command{name: "snapshot-ack", group: ours, scope: whole, run: (*tool).acknowledgeSnapshots}
)

// snapshot takes a snapshot and prints its name.
func (t *tool) snapshot(x target) (int, error) {
	if t.dry || t.skipsResource(x) {
		return 0, nil
	}
	var frozen freezer
	if _, ok := t.ownOption("freeze"); ok {
		if err := t.freeze(x, &frozen); err != nil {
			_ = frozen.thaw() // the first error is the one to report
			return t.commandFailed(x, err), nil
		}
	}
	var name string
	err := t.callDaemon(x, control.Request{Cmd: "snapshot", Args: t.operands}, &name)
	err = errors.Join(err, frozen.thaw()) // before any output, which may go to a file on that file system
	if name != "" {
		_, _ = fmt.Fprintln(t.out, name)
	}
	if err != nil {
		return t.commandFailed(x, err), nil
	}
	return 0, nil
}

// skipsResource reports whether "all" has selected a resource that is up and has no store.
func (t *tool) skipsResource(x target) bool {
	if !x.all {
		return false
	}
	r, err := t.runningResource(x)
	return err == nil && r.Snapshots == nil
}

func (t *tool) deleteSnapshot(x target) (int, error) {
	if len(t.operands) == 0 || x.all {
		return 0, t.help(t.cmd, exitUsage, "Name one resource and the snapshot to delete")
	}
	if t.dry {
		return 0, nil
	}
	return t.request(x, control.Request{Cmd: "snapshot-delete", Args: t.operands}, nil), nil
}

func (t *tool) acknowledgeSnapshots(x target) (int, error) {
	if t.dry || t.skipsResource(x) {
		return 0, nil
	}
	return t.request(x, control.Request{Cmd: "snapshot-ack"}, nil), nil
}

func (t *tool) listSnapshots(x target) (int, error) {
	if t.dry || t.skipsResource(x) {
		return 0, nil
	}
	var list control.SnapshotList
	if code := t.request(x, control.Request{Cmd: "snapshots"}, &list); code != 0 {
		return code, nil
	}
	if _, ok := t.ownOption("json"); ok {
		_ = json.NewEncoder(t.out).Encode(list)
		return 0, nil
	}
	s := list.Store
	_, _ = fmt.Fprintf(t.out, "%s: store %s is %s, %s of %s used, when-full=%s\n", list.Resource, s.Path, s.State, binarySize(s.Used), binarySize(s.Size), s.WhenFull)
	if s.Problem != "" {
		_, _ = fmt.Fprintf(t.out, "Problem: %s\n", s.Problem)
	}
	table := tabwriter.NewWriter(t.out, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "NAME\tCREATED\tREASON\tUSED\tDATA\tID")
	for _, snap := range list.Snapshots {
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", snap.Name, stamp(snap.Created), snap.Reason, binarySize(snap.Used), dataColumn(snap), snap.ID)
	}
	_ = table.Flush()
	return 0, nil
}

func dataColumn(s control.Snapshot) string {
	text := string(s.DataState)
	if s.DataState != control.DataCurrent && !s.DataTime.IsZero() {
		text += " since " + stamp(s.DataTime)
	}
	if s.Unreadable > 0 {
		text += fmt.Sprintf(", damaged (%d KiB unreadable)", s.Unreadable>>10)
	}
	if s.Suspect > 0 {
		text += fmt.Sprintf(", damaged (%d KiB suspect)", s.Suspect>>10)
	}
	if s.Distrusted {
		text += ", damaged (distrusted)"
	}
	return text
}

func binarySize(bytes int64) string {
	if bytes < 1<<30 {
		return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20))
	}
	return fmt.Sprintf("%.1f GiB", float64(bytes)/(1<<30))
}

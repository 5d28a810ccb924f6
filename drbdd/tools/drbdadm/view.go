package drbdadm

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/snapshot/views"
)

var (
	viewCommand = &command{
		name: "view", group: ours, scope: whole, operands: 1, usage: "NAME|now", run: (*tool).view,
		options: []setupOption{
			{"json", true}, {"hold", true}, {"exec", false}, {"no-mount", true}, {"scratch", false}, {"nbd", true}, {"since", false},
			{control.AllowStale, true}, {control.AllowDamaged, true}, {"mount-tag", false},
		},
	}
	viewCheckCommand = &command{name: "view-check", group: ours, scope: whole, operands: 1, usage: "ID", run: (*tool).viewCheck}
	viewCloseCommand = &command{
		name: "view-close", group: ours, scope: whole, operands: 1, usage: "ID", run: (*tool).viewClose, options: []setupOption{{"force", true}},
	}
	viewsCommand = &command{name: "views", group: ours, scope: whole, run: (*tool).viewList, options: []setupOption{{"json", true}}}
)

func (t *tool) hasOption(name string) bool {
	_, ok := t.ownOption(name)
	return ok
}

// checkViewLine checks the command line of drbdadm view.
func (t *tool) checkViewLine() error {
	if len(t.operands) != 1 || t.names[0] == "all" {
		return errors.New("give one resource, and the name of a snapshot or now")
	}
	for _, name := range []string{"exec", "since", "scratch", "mount-tag"} {
		if value, ok := t.ownOption(name); ok && strings.TrimSpace(value) == "" {
			return fmt.Errorf("the value of --%s is empty", name)
		}
	}
	for _, pair := range [][2]string{{"since", "nbd"}, {"no-mount", "exec"}, {"mount-tag", "exec"}} {
		if t.hasOption(pair[0]) && !t.hasOption(pair[1]) {
			return fmt.Errorf("--%s needs --%s", pair[0], pair[1])
		}
	}
	for _, pair := range [][2]string{{"exec", "hold"}, {"exec", "json"}, {"nbd", "scratch"}} {
		if t.hasOption(pair[0]) && t.hasOption(pair[1]) {
			return fmt.Errorf("--%s cannot be combined with --%s", pair[0], pair[1])
		}
	}
	if os.Getuid() != os.Geteuid() { // DRBD's manual has operators make its tools setuid root for dopd
		return errors.New("this command cannot be run through a setuid program")
	}
	if size, ok := t.ownOption("scratch"); ok {
		_, err := views.ParseScratch(size)
		return err
	}
	return nil
}

// viewRequest is the request of the command, with those of the named options that were given.
func (t *tool) viewRequest(options ...string) control.Request {
	q := control.Request{Cmd: t.cmd.name, Args: t.operands, Options: map[string]string{}}
	for _, name := range options {
		if value, ok := t.ownOption(name); ok {
			q.Options[name] = cmp.Or(value, "yes")
		}
	}
	return q
}

func (t *tool) viewMisuse(err error) (int, error) {
	_, _ = fmt.Fprintf(t.err, "%s: %s: %v\ntry '%[1]s help %[2]s'\n", t.prog, t.cmd.name, err)
	return 0, exitUsage
}

func (t *tool) view(x target) (int, error) {
	if err := t.checkViewLine(); err != nil {
		return t.viewMisuse(err)
	}
	q := t.viewRequest("scratch", "nbd", "since", control.AllowStale, control.AllowDamaged)
	if t.mountsView() {
		q.Options["mount"] = "yes"
	}
	if os.Getenv("HA_DRILL") == "yes" { // An older drbdadm would refuse an option.
		q.Options[control.ForDrill] = "yes"
	}
	switch {
	case t.dry:
		_, err := fmt.Fprintf(t.out, "# would open a view of snapshot %q of %s\n", t.operands[0], x.res.Name)
		return 0, err
	case t.hasOption("exec"):
		return 0, exit(t.withView(x, q, t.execInView))
	case t.hasOption("hold"):
		return 0, exit(t.withView(x, q, t.holdView))
	}
	var v views.Opened
	if code := t.request(x, q, &v); code != 0 {
		return code, nil
	}
	t.printNotices(v.Warnings)
	return 0, t.printView(v.Description)
}

func (t *tool) mountsView() bool {
	return t.hasOption("exec") && !t.hasOption("nbd") && !t.hasOption("no-mount")
}

func (t *tool) printView(v views.Description) error {
	if t.hasOption("json") {
		return json.NewEncoder(t.out).Encode(v)
	}
	_, err := fmt.Fprintln(t.out, strings.Join(v.Paths(), "\n"))
	return err
}

// viewCheck lets a backup script learn of I/O errors before it marks its backup as complete. The backup program may not
// have noticed them: a file system can skip a directory block that it cannot read.
func (t *tool) viewCheck(x target) (int, error) {
	if len(t.operands) != 1 || t.names[0] == "all" {
		return t.viewMisuse(errors.New("give one resource, and the ID of a view"))
	}
	if t.dry {
		return 0, nil
	}
	var list []views.Status
	if code := t.request(x, control.Request{Cmd: "views"}, &list); code != 0 {
		return code, nil
	}
	switch i := slices.IndexFunc(list, func(v views.Status) bool { return v.ID == t.operands[0] }); {
	case i < 0:
		return t.commandFailed(x, fmt.Errorf("there is no view %q; drbdadm views %s lists them", t.operands[0], x.res.Name)), nil
	case list[i].Error != "":
		return t.commandFailed(x, fmt.Errorf("the view had I/O errors: %s", list[i].Error)), nil
	}
	return 0, nil
}

func (t *tool) viewClose(x target) (int, error) {
	if len(t.operands) != 1 || t.names[0] == "all" {
		return t.viewMisuse(errors.New("give one resource, and the ID or the device of a view"))
	}
	if t.dry {
		_, err := fmt.Fprintf(t.out, "# would close view %q of %s\n", t.operands[0], x.res.Name)
		return 0, err
	}
	var closed views.Closed
	code := t.request(x, t.viewRequest("force"), &closed)
	if closed.IOError != "" {
		_, _ = fmt.Fprintf(t.err, "%s: warning: the view had I/O errors: %s\n", t.prog, closed.IOError)
	}
	return code, nil
}

func (t *tool) viewList(x target) (int, error) {
	var list []views.Status
	if code := t.request(x, t.viewRequest(), &list); code != 0 {
		return code, nil
	}
	if t.hasOption("json") {
		return 0, json.NewEncoder(t.out).Encode(map[string]any{"resource": x.res.Name, "views": list})
	}
	if len(list) == 0 {
		_, err := fmt.Fprintf(t.out, "%s has no open views\n", x.res.Name)
		return 0, err
	}
	w := tabwriter.NewWriter(t.out, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(w, "RESOURCE\tVIEW\tSNAPSHOT\tOPENED\tSCRATCH\tDEVICES\tSTATE")
	for _, v := range list {
		scratch, state := "-", "ok"
		if v.ScratchLimit > 0 {
			scratch = fmt.Sprintf("%dM/%dM", v.ScratchBytes>>20, v.ScratchLimit>>20)
		}
		if v.Error != "" {
			state = "failed: " + v.Error
		}
		row := []string{x.res.Name, v.ID, v.Snapshot, v.Opened.Local().Format(time.DateTime), scratch, strings.Join(v.Paths(), ","), state}
		_, _ = fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	return 0, w.Flush()
}

package change

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/bucket"
	"example.org/classicha.git/heartbeatd/internal/plan"
	"example.org/classicha.git/heartbeatd/remote"
)

// load parses the new files and compares the files of the services.
func (c *Change) load(ctx context.Context) (err error) {
	next := c.next[c.s.Local]
	if c.conf, err = next.Config(c.s.Env()); err != nil {
		return err
	}
	if slices.ContainsFunc(changedNames(c.old[c.s.Local], next), files.IsDRBD) || slices.Contains(c.nodes[0].unadjusted, "?") {
		if _, err := next.DRBD(c.s.Env(), c.s.Local); err != nil {
			return err
		}
	}
	if host := c.witness(); host != "" {
		if err := c.s.ReachWitness(ctx, host); err != nil {
			return fmt.Errorf("the witness needs the new authkeys: %w\nIf you have copied the file there yourself, use --without=%s", err, host)
		}
	}
	for _, n := range c.nodes {
		if c.Options.Services == allServices {
			n.unguarded, _ = c.s.On(n.name).Unguarded(ctx, c.guards(next))
		}
	}
	return c.planServices(ctx)
}

// check asks each node what the new files would do.
func (c *Change) check(ctx context.Context) error {
	if err := c.load(ctx); err != nil {
		return err
	}
	if q := &c.conf.Ext.Quorum; c.Undoes == "" && slices.Contains(c.ServiceFiles, q.Bucket.Secrets) { // The daemons would notice only within an hour.
		if err := bucket.Check(ctx, c.conf); err != nil {
			return fmt.Errorf("the witness cannot be used with the changed %s: %w", q.Bucket.Secrets, err)
		}
	}
	for _, n := range c.nodes {
		if c.services[n.name] != nil || !c.concerns(n) {
			continue // A new resource may need the files that are still to be copied.
		}
		steps, err := c.preview(ctx, n)
		if err != nil {
			return err
		}
		if len(steps) > 0 {
			c.effects = append(c.effects, c.withGroupNames(fmt.Sprintf("On %s, heartbeat will %s.", n.name, strings.Join(steps, ", "))))
		}
	}
	return nil
}

func (c *Change) withGroupNames(text string) string {
	for _, g := range c.conf.Resources.Groups {
		for _, end := range []string{" ", ",", "."} {
			text = strings.ReplaceAll(text, "group "+g.Key+end, "group "+g.Label()+end)
		}
	}
	return text
}

// keepsDisk fails if drbdadm adjust would take a disk or a device away from the resource $r.
const keepsDisk = `if drbdadm $conf -d adjust "$r" | grep -qE ' (detach|del-minor|down) '; then
	echo "the DRBD resource $r would lose its disk or its device; use \"hb disk replace\" to move a mirror to another disk"
	exit 1
fi
`

// preview lets the planner of a node judge a private copy of the files.
func (c *Change) preview(ctx context.Context, n *node) ([]string, error) {
	stage, etc := run.RunDir+"/stage-"+c.ID, filepath.Dir(c.s.Dir)
	staged := files.Set{}
	for _, name := range files.Names(n.disk, c.next[n.name]) {
		if text := c.next[n.name][name]; files.IsDRBD(name) {
			staged[name] = strings.ReplaceAll(text, `"`+etc+"/drbd.d/", `"`+stage+"/drbd.d/")
		} else {
			staged["ha.d/"+name] = text
		}
	}
	script := fmt.Sprintf(`set -e
umask 077
trap 'rm -rf %s' EXIT
mkdir -p %[1]s/ha.d
cd %[1]s
cp -rL %s/drbd* . 2>/dev/null || :
cp %s/nodeinfo ha.d 2>/dev/null || :
%sfind . -maxdepth 1 -empty -name 'drbd*.conf' -delete
conf='-c %[1]s/%[5]s'
`, stage, remote.Quote(etc), remote.Quote(c.s.Dir), unpackScript(staged), c.next[n.name].DRBDMain())
	adjust, _ := c.mirrors(n, c.old[n.name], c.next[n.name])
	for _, r := range adjust {
		script += "r=" + remote.Quote(r) + "\n" + keepsDisk
	}
	if n.loaded != nil {
		script += "heartbeatd hb --ask plan " + stage + "/ha.d"
	} else {
		script += `found=$(heartbeatd --check -C "$PWD/ha.d" 2>&1) || :
case $found in *"would not start"*) printf '%s\n' "$found" | grep -A1 '^FAIL'; exit 1 ;; esac
echo {}`
	}
	var p plan.Preview
	out, err := c.s.Run(ctx, n.name, script)
	if out = strings.TrimSpace(out); err == nil {
		err = json.Unmarshal([]byte(out[strings.LastIndexByte(out, '\n')+1:]), &p)
	}
	if p.Refusal != "" {
		err = fmt.Errorf("%s refuses the change: %s", n.name, p.Refusal)
	}
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), stage, etc))
	}
	return p.Steps, nil
}

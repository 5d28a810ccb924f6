package change

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/manifest"
	"example.org/classicha.git/heartbeatd/remote"
)

// node is what was found on one node.
type node struct {
	name       string
	disk       files.Set
	view       *cluster.View // It is nil if heartbeat is not running.
	loaded     files.Set     // These are the files that heartbeat uses. It is nil if they are unknown.
	up         []string      // These DRBD resources are up.
	unadjusted []string      // These run with other settings than the files have. A lone "?" means that the files have errors.
	history    history
	unguarded  bool   // The mount guard of a service is missing or outdated.
	finished   string // This is the ID of the last change whose end the node has seen.
}

// survey is what was found on all nodes, the local one first.
type survey struct {
	nodes   []*node
	history history
	perNode func(name string) bool
}

const mirrorScript = `command -v drbdadm >/dev/null || exit 0
running=$(timeout 20 drbdsetup show all 2>/dev/null | sed -n 's/^resource "\{0,1\}\([^ "]*\).*/\1/p')
[ -z "$running" ] || drbdadm dump >/dev/null 2>&1 || echo 'unadjusted ?'
for r in $running; do
	echo "up $r"
	! timeout 20 drbdadm -d adjust "$r" 2>/dev/null | grep -qvE ' (connect|attach|apply-al)( |$)' || echo "unadjusted $r"
done`

func examine(ctx context.Context, s *run.Session) (*survey, error) {
	if err := s.RequireAll(); err != nil {
		return nil, err
	}
	v := &survey{}
	for _, name := range s.Reached() {
		n := &node{name: name, disk: files.Set{}}
		if err := n.examine(ctx, s); err != nil {
			return nil, err
		}
		v.nodes, v.history = append(v.nodes, n), v.history.with(n.history)
	}
	if v.history == nil && !slices.ContainsFunc(v.nodes, func(n *node) bool { return n.disk[config.HACfName] != "" || n.view != nil }) {
		return nil, fmt.Errorf(`%s belongs to no cluster, because %s is missing; create a cluster with "hb init"`, s.Local, files.Path(s.Dir, config.HACfName))
	}
	var own []string
	for _, words := range v.nodes[0].disk.Find(config.ExtName, "per_node") {
		own = append(own, words[1:]...)
	}
	v.perNode = func(name string) bool {
		return files.IsDRBD(name) && manifest.NewPatterns(own).Cover(files.Path(s.Dir, name))
	}
	return v, nil
}

func (n *node) examine(ctx context.Context, s *run.Session) (err error) {
	if n.disk, err = readFiles(ctx, s, n.name); err != nil {
		return err
	}
	if n.view, err = viewOf(ctx, s, n.name); err != nil {
		return err
	}
	var texts map[string][]byte
	if out, err := s.Run(ctx, n.name, "heartbeatd hb --ask files"); err == nil && json.Unmarshal([]byte(out), &texts) == nil {
		n.loaded = files.Set{}
		for name, text := range texts {
			n.loaded[name] = string(text)
		}
	}
	mirrors, err := s.Run(ctx, n.name, mirrorScript)
	if err != nil {
		return err
	}
	for line := range strings.Lines(mirrors) {
		switch kind, name, _ := strings.Cut(strings.TrimSpace(line), " "); kind {
		case "up":
			n.up = append(n.up, name)
		case "unadjusted":
			n.unadjusted = append(n.unadjusted, name)
		}
	}
	archive, err := readBinary(ctx, s, n.name, readHistoryScript)
	if n.history = parseHistory(archive); n.history != nil && !n.history.last().unfinished() {
		n.finished = n.history.last().ID
	}
	return err
}

// readBinary runs a script that prints base64.
func readBinary(ctx context.Context, s *run.Session, node, script string) ([]byte, error) {
	out, err := s.Run(ctx, node, script)
	if err != nil {
		return nil, err
	}
	data, err := base64.StdEncoding.DecodeString(out)
	if err != nil {
		return nil, fmt.Errorf("%s: the saved files in %s cannot be read", node, historyDir)
	}
	return data, nil
}

func readFiles(ctx context.Context, s *run.Session, node string) (texts files.Set, err error) {
	var set remote.Set
	if node == s.Local {
		set = remote.Here(s.Dir)
	} else if set, err = s.Shell().Read(ctx, s.Host(node), s.Dir); err != nil {
		return nil, err
	}
	texts = files.Set{}
	for _, f := range set {
		texts[f.Name] = string(f.Data)
	}
	return texts, set.Closed(node)
}

// viewOf returns nil only if heartbeat is certainly not running. It waits for a daemon that is reloading.
func viewOf(ctx context.Context, s *run.Session, node string) (view *cluster.View, err error) {
	err = s.Await(ctx, 15*time.Second, func() (string, error) {
		if v, err := s.View(ctx, node); err == nil {
			view = &v
			return "", nil
		}
		running, err := s.Run(ctx, node, "! kill -0 $(cat "+config.PIDFile+" 2>/dev/null) 2>/dev/null || echo yes")
		if running != "" {
			running = "heartbeat on " + node + " does not answer; restart it if it hangs, or use ha_propagate if it is Heartbeat 3.0.6"
		}
		return running, err
	})
	return view, err
}

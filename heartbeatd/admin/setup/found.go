package setup

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// This file shows what was found about the services, and takes the operator's corrections.

// Corrections are the options that complete or replace a part of a services.Layout.
type Corrections struct {
	Same    []string `json:",omitempty"`
	PerNode []string `json:",omitempty"`
	Check   string   `json:",omitempty"` // It is for the last service, and may be NoCheck.
}

// NoCheck leaves a service with the status of its unit.
const NoCheck = "none"

func absolutePaths(s string) (paths []string, err error) {
	for name := range strings.SplitSeq(s, ",") {
		if err := oneLine(name, "a path such as /etc/app"); err != nil {
			return nil, err
		} else if !path.IsAbs(name) {
			return nil, fmt.Errorf("%q is not an absolute path; use one such as /etc/app", name)
		}
		paths = append(paths, path.Clean(name))
	}
	return paths, nil
}

// AddSame takes files or directories that must be equal on all nodes, separated by commas.
func (c *Corrections) AddSame(s string) error {
	paths, err := absolutePaths(s)
	for _, name := range paths {
		err = cmp.Or(err, refuseIdentity(name))
	}
	c.Same = append(c.Same, paths...)
	return err
}

func refuseIdentity(name string) error {
	if own := services.Identity(name); own != "" {
		return fmt.Errorf("%s cannot belong to a group, because each node must keep its own %s; name only the files of the service", name, own)
	}
	return nil
}

// AddPerNode takes files or directories of which each node keeps its own.
func (c *Corrections) AddPerNode(s string) error {
	paths, err := absolutePaths(s)
	c.PerNode = append(c.PerNode, paths...)
	return err
}

// SetCheck takes what follows the resource in a monitor line, or NoCheck.
func (c *Corrections) SetCheck(s string) error {
	c.Check = strings.TrimSpace(s)
	return oneLine(s, "a check such as 'tcp:127.0.0.1:25 expect=220' or http://127.0.0.1/, or none")
}

// corrected returns the service to which the corrections apply, or "".
func (a *Answers) corrected() string {
	for _, word := range slices.Backward(a.Services) {
		if !services.IsTrigger(word) {
			return word
		}
	}
	return ""
}

// correctedLayout returns the layout of a service as the files will have it.
func (a *Answers) correctedLayout(word string) services.Layout {
	l := a.layout(word)
	l.Config = slices.DeleteFunc(slices.Clone(l.Config), func(p string) bool { return services.Within(p, a.PerNode...) })
	if a.Peers == OlderPeers && l.Greeting != "" {
		l.Monitor, l.Greeting, l.Gaps.Check = "", "", true
	}
	if word != a.corrected() {
		return l
	}
	l.Config, l.Gaps.Config = outermost(slices.Concat(l.Config, a.Same)), l.Gaps.Config && len(a.Same) == 0
	if check := a.Corrections.Check; check == NoCheck {
		l.Monitor, l.Greeting, l.Gaps.Check = "", "", false
	} else if check != "" {
		l.Monitor, l.Greeting, l.Gaps.Check = check, check, false
	}
	return l
}

// checkCorrections also refuses to copy a file that names this node, because the peer would then use that name or address.
func (a *Answers) checkCorrections() error {
	if a.Corrections.Check != "" && a.corrected() == "" {
		return errors.New("--monitor needs a service; name one, or omit the option")
	}
	var files, lines []string
	for _, word := range a.Services {
		for _, p := range a.layout(word).Personal {
			isVIP := strings.HasPrefix(a.Address, p.Word+"/") || slices.Contains(a.OtherVIPs, p.Word)
			if !isVIP && !services.Within(p.File, slices.Concat(a.Same, a.PerNode, a.Listed)...) && !a.sets("per_node", p.File) && !slices.Contains(files, p.File) {
				files, lines = append(files, p.File), append(lines, fmt.Sprintf("\n  %s contains %s", p.File, p.Word))
			}
		}
	}
	if len(files) == 0 {
		return nil
	}
	return fmt.Errorf("the files of a service are copied to the peer, but some have a name or an address of this node:%s\n"+
		"Replace it with a name or an address that is right on all nodes, and repeat the command. Or add one of these options:\n"+
		"  --same=%s  copies them as they are\n  --per-node=%[2]s  leaves each node its own", strings.Join(lines, ""), strings.Join(files, ","))
}

// fileLines writes the lines same and per_node. listed are the paths that already belong to all groups.
func (a *Answers) fileLines(t *text, listed []string) {
	const why = "warn if this differs between the nodes; hb apply copies it"
	var common []string
	if a.corrected() == "" {
		common = slices.Clone(a.Same)
	}
	all := slices.Concat(a.Services, a.otherResources())
	for i, word := range all {
		paths := a.correctedLayout(word).Config
		if services.Find(word) == nil && a.Peers != OlderPeers && len(paths) > 0 && slices.Index(all, word) == i {
			t.explained(config.SameLineFor(word, paths...), why)
		} else {
			common = append(common, slices.DeleteFunc(paths, func(p string) bool { return slices.Contains(common, p) || slices.Contains(listed, p) })...)
		}
	}
	if len(common) > 0 {
		t.explained(config.SameLine(common...), why)
	}
	if len(a.PerNode) > 0 {
		t.explained(config.PerNodeLine(outermost(a.PerNode)...), "each node has its own")
	}
}

// Found describes the services that are not in the table. differences says how a path differs on the peers, or returns "".
func (a *Answers) Found(differences func(path string) string) (lines []string) {
	for _, word := range a.Services {
		if a.Layout == nil || services.Find(word) != nil || services.IsTrigger(word) || !isService(word) {
			continue
		}
		l := a.correctedLayout(word)
		add := func(label string, texts ...string) {
			if len(texts) > 0 {
				lines = append(lines, strings.TrimRight(fmt.Sprintf("  %-8s%s", label, strings.Join(texts, " ")), " "))
			}
		}
		lines = append(lines, "Found for "+word+":")
		var data []string
		for _, dir := range l.Data {
			if a.Disk != "" && !services.Within(dir, append(slices.Clone(a.Binds), a.Mount)...) {
				dir += " (NOT mirrored)"
			}
			data = append(data, dir)
		}
		if len(data) == 0 && l.Gaps.Data {
			data = []string{"unknown"}
		}
		add("data", cmp.Or(strings.Join(data, " "), "none"))
		for i, name := range l.Config {
			add([]string{"files", ""}[min(i, 1)], name, " ", differences(name))
		}
		add("users", l.Accounts...)
		add("ports", l.Ports...)
		add("check", cmp.Or(l.Greeting, "its status"))
	}
	return lines
}

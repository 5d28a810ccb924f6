package tools

import (
	"bufio"
	"context"
	"encoding/xml"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/infile"
)

var raOptions = getopt.Table{{Letter: 'h', Name: "help", Help: "show this help"}}

var raUsageText = `usage: hb ra list [resource.d|lsb|systemd|ocf|stonith]
       hb ra info [CLASS:]NAME
       hb ra managed
Shows the resource agents, init scripts, systemd units and fence devices that are available on this machine.
list prints their names, info explains how to configure one of them, and managed prints the services in haresources.

` + raOptions.Help(15) + `
Exit code: 0 found; 1 nothing found; 2 usage error.
`

// Exit codes of hb_ra.
const (
	raFound = 0
	raNone  = 1
)

// raClasses are in the order in which heartbeat looks for a name. It reaches ocf through the script OCF, and stonith from ha.cf.
var raClasses = []string{"resource.d", "lsb", "systemd", "ocf", "stonith"}

// ocfDir has a directory for each provider.
var ocfDir = "/usr/lib/ocf/resource.d"

// agent is something that can be started, or that can reset a machine.
type agent struct{ class, name, path string }

// HbRa is hb_ra. dir is the directory of the configuration. It returns the exit code.
func HbRa(args []string, dir string, stdout, stderr io.Writer) int {
	p := raOptions.Command("hb ra", raUsageText, args, stdout, stderr)
	for range p.Options { // it has none but -h
	}
	if p.Done {
		return p.Exit
	}
	words := append(p.Operands(), "")
	switch {
	case words[0] == "list" && len(words) <= 3:
		if words[1] != "" && !slices.Contains(raClasses, words[1]) {
			return p.Refuse("unknown class %q; the classes are %s", words[1], strings.Join(raClasses, ", "))
		}
		return raList(dir, words[1], stdout)
	case words[0] == "info" && len(words) == 3:
		return raInfo(dir, words[1], stdout, stderr)
	case words[0] == "managed" && len(words) == 2:
		return raManaged(dir, stdout, stderr)
	}
	return p.Refuse("use hb ra list, hb ra info NAME or hb ra managed")
}

// agents finds all that this machine has of a class, by name.
func agents(dir, class string) (all []agent) {
	in := func(d, prefix string) {
		entries, _ := os.ReadDir(d)
		for _, e := range entries {
			if path := filepath.Join(d, e.Name()); sysenv.Executable(path) && !strings.HasPrefix(e.Name(), ".") {
				if st, err := os.Stat(path); err == nil && st.Mode().IsRegular() {
					all = append(all, agent{class, prefix + e.Name(), path})
				}
			}
		}
	}
	switch class {
	case "resource.d":
		in(filepath.Join(dir, config.ResourceDirName), "")
	case "lsb":
		in(systemd.InitDir, "")
	case "systemd":
		for _, d := range systemd.Dirs {
			entries, _ := os.ReadDir(d)
			for _, e := range entries {
				name, ok := strings.CutSuffix(e.Name(), ".service")
				if ok && !slices.ContainsFunc(all, func(a agent) bool { return a.name == name }) { // the first directory counts
					all = append(all, agent{class, name, filepath.Join(d, e.Name())})
				}
			}
		}
	case "ocf":
		providers, _ := os.ReadDir(ocfDir)
		for _, p := range providers {
			in(filepath.Join(ocfDir, p.Name()), p.Name()+":")
		}
	case "stonith":
		for _, t := range sysenv.Env(dir).StonithTypes() {
			all = append(all, agent{class: class, name: t})
		}
		for _, d := range []string{"/usr/sbin", "/sbin"} {
			found, _ := filepath.Glob(filepath.Join(d, "fence_*"))
			for _, path := range found {
				if name := filepath.Base(path); sysenv.Executable(path) && !slices.ContainsFunc(all, func(a agent) bool { return a.name == name }) {
					all = append(all, agent{class, name, path})
				}
			}
		}
	}
	slices.SortFunc(all, func(a, b agent) int { return strings.Compare(a.name, b.name) })
	return all
}

func raList(dir, class string, stdout io.Writer) int {
	code := raNone
	for _, c := range raClasses {
		if class != "" && c != class {
			continue
		}
		for _, a := range agents(dir, c) {
			code = raFound
			_, _ = fmt.Fprintf(stdout, "%s:%s\n", a.class, a.name)
		}
	}
	return code
}

// raInfo shows where a name was found, and what to write. The first place is the one that heartbeat takes.
func raInfo(dir, name string, stdout, stderr io.Writer) int {
	class, rest, ok := strings.Cut(name, ":")
	if ok && slices.Contains(raClasses, class) {
		name = rest
	} else {
		class = ""
	}
	var found []agent
	for _, c := range raClasses {
		if class != "" && c != class {
			continue
		}
		for _, a := range agents(dir, c) {
			if a.name == name || c == "ocf" && strings.HasSuffix(a.name, ":"+name) {
				found = append(found, a)
			}
		}
	}
	if len(found) == 0 {
		_, _ = fmt.Fprintf(stderr, "hb ra: %q was not found on this machine; \"hb ra list\" shows what is available\n", name)
		return raNone
	}
	for _, a := range found {
		write, about := a.describe()
		_, _ = fmt.Fprintf(stdout, "%s:%s  %s  %s\n", a.class, a.name, a.path, write)
		for _, l := range about {
			_, _ = fmt.Fprintln(stdout, strings.TrimRight("    "+l, " "))
		}
	}
	return raFound
}

// describe is what to write, and what the thing says of itself.
func (a agent) describe() (write string, about []string) {
	switch a.class {
	case "resource.d":
		write = a.name
		for _, l := range header(a.path) {
			if w, ok := strings.CutPrefix(l, "haresources: "); ok {
				write = w
			} else {
				about = append(about, l)
			}
		}
		return write, about
	case "lsb":
		for _, l := range header(a.path) {
			if d, ok := strings.CutPrefix(l, "Short-Description:"); ok {
				about = []string{strings.TrimSpace(d)}
			}
		}
		return a.name, about
	case "systemd":
		text, _ := infile.Read(a.path, infile.Config)
		for l := range strings.Lines(string(text)) {
			if d, ok := strings.CutPrefix(l, "Description="); ok {
				about = []string{strings.TrimSpace(d)}
			}
		}
		if t, ok := strings.CutSuffix(a.name, "@"); ok {
			return t + "::INSTANCE", about
		}
		return a.name, about
	case "ocf":
		about, err := ocfParameters(a)
		if err != nil {
			about = []string{err.Error()}
		}
		return "OCF::" + a.name + "::ID::NAME=VALUE...", about
	}
	return "stonith_host * " + a.name + " PARAMETER...  (in ha.cf)", nil
}

// header is the first comment of a script, without its signs.
func header(path string) (lines []string) {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	for s := bufio.NewScanner(f); s.Scan(); {
		l, ok := strings.CutPrefix(s.Text(), "#")
		if !ok || len(lines) > 60 {
			break
		}
		if !strings.HasPrefix(l, "!") {
			lines = append(lines, strings.TrimPrefix(l, " "))
		}
	}
	return lines
}

// ocfParameters asks an agent for its meta-data, which starts nothing.
func ocfParameters(a agent) ([]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, a.path, "meta-data")
	cmd.Env = append(os.Environ(), "OCF_ROOT=/usr/lib/ocf", "OCF_RESOURCE_INSTANCE=hb_ra")
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()
	var m struct {
		Short      string `xml:"shortdesc"`
		Parameters []struct {
			Name     string `xml:"name,attr"`
			Required string `xml:"required,attr"`
			Short    string `xml:"shortdesc"`
			Content  struct {
				Default string `xml:"default,attr"`
			} `xml:"content"`
		} `xml:"parameters>parameter"`
	}
	if err == nil {
		err = xml.Unmarshal(out, &m)
	}
	if err != nil {
		return nil, fmt.Errorf("its meta-data cannot be read: %w", err)
	}
	lines := []string{m.Short}
	for _, p := range m.Parameters {
		l := fmt.Sprintf("%-24s %s", p.Name, strings.Join(strings.Fields(p.Short), " "))
		switch {
		case p.Required == "1" || p.Required == "true":
			l += " (required)"
		case p.Content.Default != "":
			l += " [" + p.Content.Default + "]"
		}
		lines = append(lines, l)
	}
	return lines, nil
}

// raManaged prints what haresources names, one a line, without addresses.
func raManaged(dir string, stdout, stderr io.Writer) int {
	c, _ := config.Load(sysenv.Files(dir), sysenv.Env(dir))
	var names []string
	if c.Resources != nil {
		for _, g := range c.Resources.Groups {
			for _, r := range g.Resources {
				if _, is, _ := r.Address(); !is && !slices.Contains(names, r.Script) {
					names = append(names, r.Script)
				}
			}
		}
	}
	if len(names) == 0 {
		_, _ = fmt.Fprintf(stderr, "hb ra: %s names no service\n", filepath.Join(dir, config.HaresourcesName))
		return raNone
	}
	_, _ = fmt.Fprintln(stdout, strings.Join(names, "\n"))
	return raFound
}

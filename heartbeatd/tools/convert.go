package tools

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/tools/convert"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/redact"
)

var convertOptions = getopt.Table{
	{Letter: 'd', Name: "dir", Value: "DIR", Help: "write the files to DIR; existing files are never overwritten"},
	{Letter: 't', Name: "type", Value: "TYPE", Of: strings.Join(convert.Kinds, "|"), Help: "the format of FILE, if it is not recognised"},
	{Name: "node", Value: "NAME", Help: "a node name, if FILE has none; the first name belongs to the first keepalived.conf"},
	{Letter: 'h', Name: "help", Help: "this text"},
}

var convertUsageText = `usage: hb convert [-d DIR] [-t ` + strings.Join(convert.Kinds, "|") + `] [--node=NAME]... FILE...
Makes ha.cf, haresources and haext.cf from the configuration of another cluster program, and prints them.
FILE is the output of "crm configure show" or "pcs config", a script with lines "pcs resource create",
keepalived.conf or corosync.conf; - is standard input. Several files become one cluster.
Whatever is not converted is listed at the end, with its line and the consequence.

` + convertOptions.Help(20) + `
Exit code: 0 everything was converted; 1 something was not converted; 2 wrong usage, or a file that cannot be read or written.
`

// Exit codes of hb_convert.
const (
	convertAll  = 0
	convertSome = 1
)

// HbConvert is hb_convert. It returns the exit code.
func HbConvert(args []string, m convert.Machine, stdin io.Reader, stdout, stderr io.Writer) int {
	var opt convert.Options
	dir := ""
	p := convertOptions.Command("hb convert", convertUsageText, args, stdout, stderr)
	for o := range p.Options {
		switch {
		case o.Short == 'd':
			dir = o.Arg
		case o.Short == 't':
			opt.Kind = o.Arg
		case o.Long == "node":
			opt.Nodes = append(opt.Nodes, o.Arg)
		}
	}
	if p.Done {
		return p.Exit
	}
	if opt.Kind != "" && !slices.Contains(convert.Kinds, opt.Kind) {
		return p.Refuse("-t %q: the types are %s", opt.Kind, strings.Join(convert.Kinds, ", "))
	}
	sources, err := readSources(p.Operands(), stdin)
	if err != nil {
		return p.Refuse("%v", err)
	}
	opt.Include = included
	cluster, odd, err := convert.Read(sources, opt)
	if err != nil {
		return p.Refuse("%v", err)
	}
	for _, o := range odd {
		_, _ = fmt.Fprintf(stderr, "hb convert: %s\n", redact.Text(fmt.Sprint(o)))
	}
	files, left := cluster.Files(m)
	if dir == "" {
		for _, f := range files {
			_, _ = fmt.Fprintf(stdout, "# ==> %s\n%s", f.Name, f.Text)
		}
	} else if err := writeNew(dir, files, stdout); err != nil {
		return p.Refuse("%v", err)
	}
	if left > 0 {
		if dir != "" {
			_, _ = fmt.Fprintf(stdout, "not converted: %d; the end of %s lists each item and its consequence\n", left, config.ExtName)
		}
		return convertSome
	}
	return convertAll
}

// ThisMachine is what hb_convert knows of the machine on which it runs. dir is the directory of the configuration.
func ThisMachine(dir string) convert.Machine {
	m := convert.Machine{Name: sysenv.Env(dir).Hostname}
	for _, link := range host.Open(dir, false).Local().Surroundings().Interfaces {
		if slices.ContainsFunc(link.Addresses, func(p netip.Prefix) bool { return p.Addr().Is4() }) {
			m.Links = append(m.Links, convert.Interface{Name: link.Name, Nets: link.Addresses})
		}
	}
	return m
}

// mostSource is far beyond any configuration.
const mostSource = 16 << 20

// readSources reads the files; - is standard input.
func readSources(names []string, stdin io.Reader) (sources []convert.Source, err error) {
	if len(names) == 0 {
		return nil, errors.New("no input file was given; use - for standard input, as in: crm configure show | hb convert -")
	}
	for _, name := range names {
		s := convert.Source{Name: name}
		if name == "-" {
			s.Name = "standard input"
			s.Data, err = infile.ReadAll(stdin, mostSource)
		} else {
			s.Data, err = readSource(name)
		}
		if infile.IsTooLarge(err) {
			err = fmt.Errorf("%s is too large for a configuration: the limit is %s", s.Name, infile.Size(mostSource))
		}
		if err != nil {
			return nil, err
		}
		sources = append(sources, s)
	}
	return sources, nil
}

func readSource(name string) ([]byte, error) {
	f, err := infile.Open(name, mostSource)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return infile.ReadAll(f, mostSource)
}

// included reads what a keepalived.conf includes: a path, or a pattern, from the directory of the file on.
func included(from, pattern string) (sources []convert.Source, err error) {
	if !filepath.IsAbs(pattern) {
		pattern = filepath.Join(filepath.Dir(from), pattern)
	}
	names, err := filepath.Glob(pattern)
	if err == nil && len(names) == 0 {
		err = fmt.Errorf("no file matches %s", pattern)
	}
	for _, name := range names {
		if st, err := os.Stat(name); err != nil || !st.Mode().IsRegular() {
			continue
		}
		data, err := readSource(name)
		if err != nil {
			return nil, err
		}
		sources = append(sources, convert.Source{Name: name, Data: data})
	}
	return sources, err
}

// writeNew writes the files to a directory where there are none of them.
func writeNew(dir string, files []convert.File, stdout io.Writer) error {
	for _, f := range files {
		if _, err := os.Lstat(filepath.Join(dir, f.Name)); !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s already exists, so nothing was written; choose an empty directory", filepath.Join(dir, f.Name))
		}
	}
	var names []string
	for _, f := range files {
		path, mode := filepath.Join(dir, f.Name), fs.FileMode(0o644)
		if f.Private {
			mode = 0o600
		}
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if err == nil {
			err = create(path, f.Text, mode)
		}
		if err != nil {
			return fmt.Errorf("%w; written so far: %s", err, strings.Join(append(names, "nothing else"), ", "))
		}
		names = append(names, f.Name)
	}
	names[0] = filepath.Join(dir, names[0])
	_, _ = fmt.Fprintf(stdout, "%s: written\nnext: hb_keygen -o %s; hb check -C %s\n", strings.Join(names, "  "), filepath.Join(dir, config.AuthkeysName), dir)
	return nil
}

// create writes a file that does not exist yet.
func create(path, text string, mode fs.FileMode) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Sync(), f.Close())
}

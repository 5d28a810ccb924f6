package report

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"path"
	"time"
)

const readme = `"hb report" made this archive. It has one directory for each node.

Secrets are replaced by REDACTED, and the comments of configuration files are removed.
Host names, addresses and user names remain. Each log has at most its last 8 MB.

`

// Write writes the nodes as a compressed tar archive, whose only top-level directory is dir.
func Write(w io.Writer, dir string, now time.Time, nodes []Node) (err error) {
	compressor, secrets := gzip.NewWriter(w), learn(nodes)
	archive := tar.NewWriter(compressor)
	add := func(class, name, text string) {
		text = clean(secrets, class, text)
		if err == nil {
			err = archive.WriteHeader(&tar.Header{Name: dir + path.Clean("/"+name), Mode: 0o600, Size: int64(len(text)), ModTime: now.Truncate(time.Second)})
		}
		if err == nil {
			_, err = io.WriteString(archive, text)
		}
	}
	summary := readme
	for _, n := range nodes {
		for _, p := range n.Parts {
			if p.Class == "config" || p.Class == "text" {
				add(p.Class, n.Name+path.Clean("/"+p.Name), p.Text)
			}
		}
		summary += n.Result() + "\n"
	}
	add("text", "README", summary)
	return errors.Join(err, archive.Close(), compressor.Close())
}

// Result says whether the node is in the report.
func (n Node) Result() string {
	switch {
	case n.Err == nil:
		return n.Name + " is included."
	case len(n.Parts) == 0:
		return n.Name + " is missing: " + n.Err.Error()
	}
	return n.Name + " is incomplete: " + n.Err.Error()
}

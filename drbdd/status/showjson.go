package status

import (
	"io"
	"strconv"
	"strings"

	"example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/control"
)

// ShowJSON is `drbdsetup show --json` in the shape of DRBD 9, with the node numbers of JSON. Options stand in the
// sections in which 8.4 has them.
func ShowJSON(w io.Writer, rs []control.Resource, defaults bool) error {
	j := showWriter{defaults: defaults}
	j.open("", '[')
	for _, r := range rs {
		j.open("", '{')
		j.str("resource", r.View.Name)
		j.options("options", config.SectionOptions, r.Options)
		j.thisHost(r)
		if hasNet(r) {
			j.connections(r)
		}
		j.close('}')
	}
	j.close(']')
	_, err := io.WriteString(w, j.b.String()+"\n")
	return err
}

type showWriter struct {
	jsonWriter
	defaults bool
}

func (j *showWriter) thisHost(r control.Resource) {
	j.open("_this_host", '{')
	j.count("node-id", -1)
	j.open("volumes", '[')
	for _, v := range r.View.Volumes {
		j.open("", '{')
		j.count("volume_nr", v.Vol)
		j.count("device_minor", v.Minor)
		if _, c, _ := volume(r, v.Vol); c.Disk != "" {
			j.disk(c)
		}
		j.close('}')
	}
	j.close(']')
	j.close('}')
}

func (j *showWriter) disk(c control.Volume) {
	j.str("backing-disk", c.Disk)
	if c.Index == config.MetaInternal {
		c.Meta = c.Index
	}
	j.str("meta-disk", c.Meta)
	if slot, err := strconv.Atoi(c.Index); err == nil {
		j.count("meta-disk-index", slot)
	}
	j.options("disk", config.SectionDisk, c.Options)
}

func (j *showWriter) connections(r control.Resource) {
	j.open("connections", '[')
	j.open("", '{')
	j.open("paths", '[')
	j.open("", '{')
	j.end("this_host", r.Local)
	j.end("remote_host", r.Remote)
	j.close('}')
	j.close(']')
	j.str("_cstate", CState9(r))
	j.options("net", config.SectionNet, r.Net)
	j.count("_peer_node_id", 0)
	j.close('}')
	j.close(']')
}

func (j *showWriter) end(name, given string) {
	family, rest, _ := strings.Cut(address(given), " ")
	host, port, _ := cutPort(rest)
	number, _ := strconv.Atoi(port) // connect has checked it
	j.open(name, '{')
	j.str("address", strings.Trim(host, "[]"))
	j.count("port", number)
	j.str("family", family)
	j.close('}')
}

// options leaves an empty section out. Numbers are strings there, with their suffix.
func (j *showWriter) options(name string, s config.Section, set map[string]string) {
	opened := false
	for _, d := range shownOptions(s, set) {
		o := lookOption(s, d.Name, set)
		if o.isDeflt && !j.defaults {
			continue
		}
		if !opened {
			j.open(name, '{')
			opened = true
		}
		if o.def.Type == config.Bool {
			j.is(d.Name, o.value == "yes")
		} else {
			j.str(d.Name, o.value)
		}
	}
	if opened {
		j.close('}')
	}
}

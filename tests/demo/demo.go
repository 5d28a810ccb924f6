//go:build linux

package main

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	"example.org/classicha.git/tests/demo/seed"
	"example.org/classicha.git/tests/lab"
)

const vip = "130.66.201.3"

// demo is one performance.
type demo struct {
	real bool
	out  *timeline
	lab  *lab.Lab
	a, b *lab.Node

	page   *hearing
	client *lab.Client
}

func (d *demo) run() error {
	tmp, remove, err := lab.Scratch("hbdemo-")
	if err != nil {
		return err
	}
	defer remove()
	if err := d.build(tmp); err != nil {
		return err
	}
	defer d.lab.Close()

	d.out.start = time.Now()
	d.out.chapter("The two machines start")
	stop, quiet := make(chan struct{}), make(chan struct{})
	go func() { defer close(quiet); d.out.follow(d.lab.Nodes, stop) }()
	d.page = &hearing{out: d.out, service: "web server"}
	d.client = d.lab.Client(vip+":80", 10*time.Millisecond, 400*time.Millisecond, d.page.shot)
	err = d.play()
	d.out.served("web server", pages(d.client.Stop()))
	close(stop)
	<-quiet
	if err != nil {
		d.failure()
		return err
	}
	d.out.text("\nThe demo's machines, networks, processes and files have been removed.")
	return nil
}

// build explains and makes the scene.
func (d *demo) build(tmp string) error {
	img, changes, program := lab.Real, append(append([]change{}, shorter...), forReal...), "the real Heartbeat 3.0.6"
	if !d.real {
		var err error
		if img, err = lab.Install(tmp); err != nil {
			return err
		}
		changes, program = shorter, "heartbeatd"
	}
	ha, err := files(map[string]string{"ha.cf": seed.HaCf, "authkeys": seed.Authkeys, "haresources": seed.HaresourcesApache}, changes)
	if err != nil {
		return err
	}
	d.out.title("Failover of a web server between two machines, with " + program)
	d.out.text(`
  serv-a  130.66.201.1 ─── eth0 ──┐
    ║ /dev/ttyS0                  ├── client 130.66.201.254 fetches a page
  serv-b  130.66.201.2 ─── eth0 ──┘   from ` + vip + `, 100 times a second

  haresources on both:  ` + strings.TrimSpace(ha["haresources"]) + `
  ha.cf and authkeys:   as in tests/demo/seed, with these lines changed:`)
	for _, c := range changes {
		d.out.text("      %-12s %-18s →  %s", c.file, c.old, c.new)
	}
	opt := lab.Options{
		Files:    ha,
		Segments: []lab.Segment{{Prefix: netip.MustParsePrefix("130.66.201.0/24"), Hub: 254}},
		Lines:    [][2]string{{"serv-a", "serv-b"}},
	}
	for i, name := range []string{"serv-a", "serv-b"} {
		binds, err := web(tmp, name)
		if err != nil {
			return err
		}
		opt.Nodes = append(opt.Nodes, lab.NodeSpec{Name: name, Host: i + 1, Image: img, Binds: binds})
	}
	if d.lab, err = lab.New(opt); err != nil {
		return err
	}
	d.a, d.b = d.lab.Nodes[0], d.lab.Nodes[1]
	for _, n := range d.lab.Nodes {
		if err := os.Mkdir(n.LogPath("apache2"), 0o755); err != nil {
			return err
		}
	}
	return nil
}

// web makes a machine's private web server configuration and page.
func web(tmp, name string) (map[string]string, error) {
	dir := filepath.Join(tmp, name)
	for path, text := range map[string]string{
		"apache2/apache2.conf": apacheConf,
		"apache2/envvars":      apacheEnv,
		"html/index.html":      "This page comes from " + name + ".\n",
	} {
		p := filepath.Join(dir, path)
		if err := os.MkdirAll(filepath.Dir(p), 0o755); err != nil {
			return nil, err
		}
		if err := os.WriteFile(p, []byte(text), 0o644); err != nil {
			return nil, err
		}
	}
	return map[string]string{
		filepath.Join(dir, "apache2"): "/etc/apache2",
		filepath.Join(dir, "html"):    "/var/www/html",
	}, nil
}

// failure prints the end of the logs: something went wrong.
func (d *demo) failure() {
	for _, n := range d.lab.Nodes {
		d.out.text("\nLast log lines of %s:", n.Name())
		all := n.Log()
		for _, l := range all[max(0, len(all)-25):] {
			d.out.text("  %8.2fs %s", l.Time.Sub(d.out.start).Seconds(), l.Text)
		}
	}
}

// monitor shows a machine's own picture of the cluster.
func (d *demo) monitor(n *lab.Node) {
	if !d.real {
		d.out.monitor(n)
	}
}

func (d *demo) start(n *lab.Node) error {
	d.out.event(time.Now(), n.Name(), bold, "/etc/init.d/heartbeat start")
	if err := n.Start(); err != nil {
		return fmt.Errorf("%w\n(see the log above for details)", err)
	}
	return nil
}

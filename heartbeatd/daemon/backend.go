package daemon

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/clientapi"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/hlog"
)

// backend answers the client API from the loop. Its methods run in the server's
// goroutines.
type backend struct{ d *Daemon }

var _ clientapi.Backend = backend{}

func newClients(d *Daemon) *clientapi.Server {
	opt := clientapi.Options{
		Path: d.paths.register(), LogFacility: d.conf.HA.Log.FacilityCode, PublicGID: state.ClusterIDs().GID,
		Log: func(level, text string) {
			l, _ := hlog.ParseLevel(level)
			d.log.Log(l, text)
		},
	}
	for _, a := range d.conf.HA.APIAuth {
		opt.Rules = append(opt.Rules, clientapi.Rule{Client: a.Client, UIDs: a.UIDs, GIDs: a.GIDs})
	}
	return clientapi.NewServer(opt, backend{d})
}

// viewPatience is how long a status output waits for the loop. It is never that busy;
// what was published last is better than nothing.
const viewPatience = 500 * time.Millisecond

// freshView asks the loop for the state of this moment.
func (d *Daemon) freshView(ctx context.Context) (cluster.View, error) {
	if v := d.askView(ctx); v.Node != "" {
		return v, nil
	}
	return d.status.Last()
}

// askView returns the zero View if the loop does not answer.
func (d *Daemon) askView(ctx context.Context) cluster.View {
	ctx, cancel := context.WithTimeout(ctx, viewPatience)
	defer cancel()
	return loop.Query(ctx, d.loop, d.snapshot)
}

func (b backend) View() cluster.View {
	v, _ := b.d.freshView(b.d.loop.Context())
	return v
}

func (b backend) Param(name string) (string, bool) {
	if group, ok := strings.CutPrefix(name, overview.ActiveParam); ok {
		return string(overview.ActiveHere(b.d.askView(b.d.loop.Context()), group)), true
	}
	if group, ok := strings.CutPrefix(name, overview.MountsParam); ok {
		return overview.MountsOf(b.d.askView(b.d.loop.Context()), group), true
	}
	return b.d.conf.HA.Param(name)
}

func (b backend) ClientJoined(name string, pid int, casual bool) {
	if !casual {
		b.d.loop.Post(cluster.ClientJoined{Name: name})
	}
}

func (b backend) ClientLeft(name, reason string) {
	b.d.loop.Post(cluster.ClientLeft{Name: name, Reason: reason})
}

func (b backend) FromClient(name string, m *message.Message) {
	b.d.loop.Post(cluster.FromClient{Name: name, Msg: m})
}

// ClientStatus asks the core, which asks the other node.
func (b backend) ClientStatus(ctx context.Context, node, client string) (bool, error) {
	d := b.d
	id := fmt.Sprintf("hbd-%d", d.requests.ids.Add(1))
	a, err := d.requests.answers.Request(ctx, d.loop, id, func() { d.step(cluster.AskClient{Node: node, Client: client, ID: id}) })
	if err != nil {
		return false, cmp.Or(ctx.Err(), err)
	}
	if a.Err != "" {
		return false, errors.New(a.Err)
	}
	return a.Online, nil
}

func (b backend) UUIDOf(node string) ([]byte, bool) {
	v := b.View()
	for _, n := range v.Nodes {
		if n.Name == node && n.UUID != "" {
			id, err := hex.DecodeString(n.UUID)
			return id, err == nil
		}
	}
	return nil, false
}

func (b backend) NameOf(uuid []byte) (string, bool) {
	v := b.View()
	for _, n := range v.Nodes {
		if n.UUID == hex.EncodeToString(uuid) {
			return n.Name, true
		}
	}
	return "", false
}

// extOf is haext.cf, or its meaning when absent.
func extOf(c *config.Config) *config.Ext {
	if c.Ext != nil {
		return c.Ext
	}
	return config.DefaultExt()
}

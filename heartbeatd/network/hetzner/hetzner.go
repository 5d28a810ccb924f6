// Package hetzner is the command hb_hetzner, a program for announce in haext.cf that moves a floating IP of Hetzner Cloud.
// The daemon runs it as a process of its own.
package hetzner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config/secretfile"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/wording"
)

const (
	defaultEndpoint = "https://api.hetzner.cloud/v1"
	tokenName       = "hetzner.token"
	// timeLimit is for a run by hand. The daemon applies the timeout of the announce line.
	timeLimit = 5 * time.Minute
	nameLimit = 2 * time.Second // for the name of the server that has the address

	exitFailed = 1
)

// Options are those of the command.
var Options = getopt.Table{
	{Name: "token-file", Value: "FILE", Help: "read the API token from FILE (default /etc/ha.d/" + tokenName + ")"},
	{Name: "server", Value: "NODE=NAME", Help: "the server of NODE is called NAME; may be repeated"},
	{Name: "endpoint", Value: "URL", Help: "use this API (default " + defaultEndpoint + ")"},
	{Letter: 'h', Name: "help", Help: "print this text"},
}

var usage = `usage: hb_hetzner [OPTION...] get|set ADDRESS NODE

Moves a floating IP of Hetzner Cloud, for "announce" in haext.cf. get prints the
node that has ADDRESS, and set assigns ADDRESS to NODE.
Exit code: 0 success; 1 failure; 2 usage error.

` + Options.Help(24)

// command is the parsed command line.
type command struct {
	verb, node          string
	address             netip.Addr
	endpoint, tokenFile string
	servers             map[string]string // by node
}

// Main runs the command. confDir is the directory of ha.cf.
func Main(args []string, confDir string, stdout, stderr io.Writer) int {
	c := command{endpoint: defaultEndpoint, tokenFile: filepath.Join(confDir, tokenName), servers: map[string]string{}}
	p := Options.Command("hb_hetzner", usage, args, stdout, stderr)
	for o := range p.Options {
		switch o.Long {
		case "token-file":
			c.tokenFile = o.Arg
		case "endpoint":
			c.endpoint = strings.TrimRight(o.Arg, "/")
		case "server":
			node, name, _ := strings.Cut(o.Arg, "=")
			c.servers[strings.ToLower(node)] = name
		}
	}
	if p.Done {
		return p.Exit
	}
	if err := c.complete(p.Operands()); err != nil {
		return p.Refuse("%v", err)
	}
	if err := c.run(stdout); err != nil {
		_, _ = fmt.Fprintf(stderr, "hb_hetzner: %v\n", err)
		return exitFailed
	}
	return 0
}

// complete reads the operands and checks the options.
func (c *command) complete(operands []string) (err error) {
	if len(operands) != 3 || operands[0] != "get" && operands[0] != "set" {
		return errors.New("usage: hb_hetzner [OPTION...] get|set ADDRESS NODE")
	}
	c.verb, c.node = operands[0], strings.ToLower(operands[2])
	if c.address, err = netip.ParseAddr(operands[1]); err != nil {
		return fmt.Errorf("%q is not a valid IP address", operands[1])
	}
	for node, name := range c.servers {
		if node == "" || name == "" {
			return errors.New("--server needs NODE=NAME, as in --server=serv-a=web-1")
		}
	}
	return checkEndpoint(c.endpoint)
}

func checkEndpoint(endpoint string) error {
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || u.User != nil {
		return errors.New("--endpoint needs a URL such as " + defaultEndpoint)
	}
	if ip, _ := netip.ParseAddr(u.Hostname()); u.Scheme != "https" && (u.Scheme != "http" || !ip.IsLoopback()) {
		return errors.New("--endpoint must begin with https://, because the token would cross the network in clear text")
	}
	return nil
}

var validToken = regexp.MustCompile(`^[A-Za-z0-9._~+/-]+$`)

func (c *command) run(stdout io.Writer) error {
	data, err := secretfile.Read(c.tokenFile)
	if err != nil {
		return fmt.Errorf("the API token cannot be read: %w", err)
	}
	token := strings.TrimSpace(string(data))
	if !validToken.MatchString(token) {
		return fmt.Errorf("%s must contain the API token and nothing else", c.tokenFile)
	}
	api := &client{endpoint: c.endpoint, token: token, tokenFile: c.tokenFile, http: newHTTPClient()}
	defer api.http.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(context.Background(), timeLimit)
	defer cancel()
	holder, err := c.call(ctx, api)
	if err != nil { // An error page may repeat the request.
		return errors.New(wording.OneLine(strings.ReplaceAll(err.Error(), token, "TOKEN")))
	}
	if holder != "" {
		_, err = fmt.Fprintln(stdout, wording.OneLine(holder))
	}
	return err
}

// call returns the node that has the address, for get. That also looks up this node's server, so that the standby's read
// finds a wrong name before a failover needs it.
func (c *command) call(ctx context.Context, api *client) (holder string, err error) {
	ip, err := api.floatingIP(ctx, c.address)
	if err != nil {
		return "", err
	}
	own, err := api.serverNamed(ctx, cmp.Or(c.servers[c.node], c.node))
	switch {
	case err != nil:
		return "", err
	case c.verb == "set":
		return "", move(ctx, api, ip, own)
	case ip.Server == nil:
		return "", nil
	case *ip.Server == own.ID:
		holder = c.node
	default:
		holder = c.nodeOf(ctx, api, *ip.Server)
	}
	if ip.Blocked { // This is no error, because a failed read would keep the address from following a failover.
		holder += " (blocked)"
	}
	return holder, nil
}

// move also assigns a blocked address, once, so that it is in the right place when the block ends.
func move(ctx context.Context, api *client, ip floatingIP, to server) (err error) {
	if !ip.Blocked || ip.Server == nil || *ip.Server != to.ID {
		err = api.assign(ctx, ip, to)
	}
	if err == nil && ip.Blocked {
		return fmt.Errorf("the floating IP %s is blocked by Hetzner; ask their support to unblock it", ip.IP)
	}
	return err
}

// nodeOf names another server. The name is only for messages, so its lookup must neither fail nor hold up a failover.
func (c *command) nodeOf(ctx context.Context, api *client, id int64) string {
	ctx, cancel := context.WithTimeout(ctx, nameLimit)
	defer cancel()
	other, _ := api.server(ctx, id)
	for node, name := range c.servers {
		if strings.EqualFold(name, other.Name) && node != c.node {
			return node
		}
	}
	if other.Name == "" || strings.EqualFold(other.Name, c.node) { // The name would be taken for this node.
		return fmt.Sprintf("server %d", id)
	}
	return other.Name
}

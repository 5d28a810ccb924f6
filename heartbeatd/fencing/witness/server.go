package witness

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/infile"
)

// Server is a witness. It knows a cluster by its name and its authkeys, which are looked for at the first question.
type Server struct {
	Conf  string // has a directory for each cluster: /etc/ha.d/witness
	State string // has a file for each that says who has the baton: /var/lib/heartbeat/witness
	Log   *hlog.Logger
	// Memory is a directory in a tmpfs for copies of those files: /run/heartbeat/witness. It may be "".
	Memory string
	// Flat says that Conf has a file CLUSTER.authkeys for each cluster, in place of a directory.
	Flat bool

	run      string
	often    *hlog.Limiter
	clusters map[string]*cluster

	confDisk, stateDisk reader
}

type cluster struct {
	baton quorum.Baton
	keys  *message.Keys
	stamp time.Time // of authkeys
	store store
	disk  string // the problem of the disk that was logged last

	keyring *seal.Keyring // of keys

	unverified map[string]int // It counts the requests in a row that each host has not signed with keys.
}

// keepsFailing counts such a request. One alone is normal, because a node without an answer tries both kinds of keys.
func (c *cluster) keepsFailing(host string) bool {
	const maxHosts = 16
	if len(c.unverified) == 0 || len(c.unverified) > maxHosts {
		c.unverified = map[string]int{}
	}
	c.unverified[host]++
	return c.unverified[host] > 2
}

const (
	// keysWait is how long a question waits for a look at authkeys. After that the known keys are used.
	keysWait = 200 * time.Millisecond
	// stateWait is how long the first question of a cluster waits for its file.
	stateWait = time.Second
)

// maxClusters bounds what strangers can make us remember.
const maxClusters = 1024

// Serve answers until the socket is closed.
func (s *Server) Serve(c net.PacketConn) error {
	s.run = hex(rand.Uint64())
	s.clusters = map[string]*cluster{}
	s.often = hlog.NewLimiter(s.Log, 10*time.Minute)
	buf := make([]byte, maxPacket)
	for {
		n, from, err := c.ReadFrom(buf)
		if errors.Is(err, net.ErrClosed) {
			for _, c := range s.clusters {
				c.store.wait(hangsAfter)
			}
			return nil
		}
		if err != nil {
			s.often.Log("read", hlog.Warn, fmt.Sprintf("reading packets: %v", err))
			time.Sleep(10 * time.Millisecond)
			continue
		}
		answer, name, err := s.answer(buf[:n], hostOf(from))
		if errors.Is(err, errNotForUs) {
			continue
		}
		if err != nil {
			s.often.Log(name+err.Error(), hlog.Warn, fmt.Sprintf("%s: not answered: %v", from, err))
			continue
		}
		if _, err := c.WriteTo(answer, from); err != nil {
			s.often.Log("write", hlog.Warn, fmt.Sprintf("%s: %v", from, err))
		}
	}
}

func hostOf(addr net.Addr) string {
	if host, _, err := net.SplitHostPort(addr.String()); err == nil {
		return host
	}
	return addr.String()
}

// answer does what a packet from the address from asks for.
func (s *Server) answer(frame []byte, from string) (answer []byte, name string, err error) {
	if name, err = clusterOf(frame); err != nil {
		return nil, "", err
	}
	if !plain(name) {
		return nil, "", errWire
	}
	c, err := s.cluster(name)
	if err != nil {
		return nil, name, err
	}
	frame, sealed := c.keyring.Open(frame)
	r, nonce, err := parseAsk(frame, c.keys)
	if err != nil && !c.keepsFailing(from) {
		return nil, name, errNotForUs
	} else if err != nil {
		return nil, name, fmt.Errorf("cluster %s: the request is not signed with the secret in %s", name, s.authkeys(name))
	}
	delete(c.unverified, from)
	was, waited := c.baton.Holder, c.baton.Waiting()
	a := c.baton.HandleFrom(time.Now(), from, r, s.run)
	if a.Refused && a.Duplicate != "" && r.Standing != quorum.Withdrawn {
		s.often.Log(name+" duplicate "+r.Node, hlog.Warn, fmt.Sprintf(
			"cluster %s: %s and %s both use the node name %s; %s is refused: shut down the clone, or give it its own name", name, a.Duplicate, from, r.Node, from))
	}
	if holder := c.baton.Holder; !c.baton.Waiting() && (holder != was || waited) {
		remember(s.copy(name), holder)
	}
	c.store.save(c.baton.Holder)
	a.Disk = c.store.trouble()
	s.logChanges(name, c, was, waited, a.Disk)
	answer = appendSay(nonce, a, c.keys)
	if sealed {
		answer = encrypt(c.keyring, "", answer)
	}
	return answer, name, nil
}

func (s *Server) logChanges(name string, c *cluster, was string, waited bool, disk string) {
	if waited && !c.baton.Waiting() {
		s.Log.Infof("cluster %s: the nodes have reported their state; this witness can vote", name)
	}
	switch holder := c.baton.Holder; holder {
	case was:
	case "":
		s.Log.Infof("cluster %s: both nodes take part again; %s has returned the vote", name, was)
	default:
		s.Log.Infof("cluster %s: %s has the vote and continues without its peer", name, holder)
	}
	switch disk {
	case c.disk:
	case "":
		s.Log.Infof("cluster %s: the disk of %s works again", name, c.store.path)
	default:
		s.Log.Warnf("cluster %s: the disk of %s needs repair: %s; this witness still votes", name, c.store.path, disk)
	}
	c.disk = disk
}

// plain: a name that is a directory of ours and nothing else.
func plain(name string) bool {
	return name != "" && len(name) < 128 && name[0] != '.' && !strings.ContainsAny(name, "/\x00")
}

func (s *Server) authkeys(name string) string {
	if s.Flat {
		return filepath.Join(s.Conf, name+"."+config.AuthkeysName)
	}
	return filepath.Join(s.Conf, name, config.AuthkeysName)
}

// copy is the path of a cluster's file in Memory, or "".
func (s *Server) copy(name string) string {
	if s.Memory == "" {
		return ""
	}
	return filepath.Join(s.Memory, name)
}

// cluster returns a cluster with its current keys. If the disk fails or hangs, the keys that were read last stay in use.
func (s *Server) cluster(name string) (*cluster, error) {
	c, path := s.clusters[name], s.authkeys(name)
	var known time.Time
	if c != nil {
		known = c.stamp
	}
	var read struct {
		keys  *message.Keys
		stamp time.Time
		err   error
	}
	ended := s.confDisk.within(keysWait, func() { read.keys, read.stamp, read.err = readKeys(path, known) })
	var diskErr *fs.PathError
	switch {
	case !ended && c == nil:
		return nil, fmt.Errorf("reading %s hangs", path)
	case !ended:
		return c, nil
	case errors.Is(read.err, fs.ErrNotExist):
		return nil, fmt.Errorf("cluster %s is not known: run hb_keygen --witness on one of its nodes, and copy the output to %s", name, path)
	case c != nil && errors.As(read.err, &diskErr):
		return c, nil
	case read.err != nil:
		return nil, read.err
	case c == nil && len(s.clusters) >= maxClusters:
		return nil, errors.New("there are too many clusters")
	case c == nil:
		c = s.load(name)
		s.clusters[name] = c
	}
	if read.keys != nil {
		c.keys, c.keyring, c.stamp = read.keys, seal.NewKeyring(read.keys), read.stamp
	}
	return c, nil
}

// readKeys returns no keys if the file's modification time is still the known one.
func readKeys(path string, known time.Time) (*message.Keys, time.Time, error) {
	st, err := os.Stat(path)
	if err != nil || st.ModTime().Equal(known) {
		return nil, known, err
	}
	data, err := infile.Read(path, infile.Config)
	if err != nil {
		return nil, known, err
	}
	keys, found := config.ParseAuthkeys(path, data, st.Mode())
	for _, f := range found {
		if f.Refuse {
			return nil, known, errors.New(f.Sentence())
		}
	}
	if keys == nil {
		return nil, known, fmt.Errorf("%s has no key", path)
	}
	return keys, st.ModTime(), nil
}

// load reads the state of a cluster at its first question.
func (s *Server) load(name string) *cluster {
	c := &cluster{store: store{path: filepath.Join(s.State, name)}}
	s.Log.Infof("cluster %s uses this witness", name)
	var holder string
	var err error
	switch {
	case !s.stateDisk.within(stateWait, func() { holder, err = readHolder(c.store.path) }):
		s.Log.Warnf("cluster %s: reading %s hangs", name, c.store.path)
	case err == nil && remembered(s.copy(name), holder):
		c.baton.Holder, c.store.holder = holder, holder
		return c
	case err == nil:
		c.store.holder = holder
	case !errors.Is(err, fs.ErrNotExist):
		s.Log.Warnf("cluster %s: %v", name, err)
	}
	_ = os.Remove(s.copy(name))
	c.baton = quorum.Recovering(c.store.holder)
	s.Log.Infof("cluster %s: no vote is given until both nodes have reported their state, or the node that is running alone has", name)
	return c
}

package lab

import (
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
)

// Reload replaces a file of ha.d, reloads heartbeat, and waits until the node logs the text.
func (n *Node) Reload(name, content, logged string, limit time.Duration) error {
	since := time.Now()
	if err := n.Conf(name, content); err != nil {
		return err
	}
	r := n.Run(HeartbeatProgram, "-r")
	if _, err := n.WaitLog(since, logged, limit); err != nil {
		return fmt.Errorf("%w; heartbeat -r printed: %s", err, r.Out)
	}
	return nil
}

// WaitStatus waits until the output of hb_mon -1 contains all the texts.
func (n *Node) WaitStatus(limit time.Duration, texts ...string) error {
	out := ""
	err := testkit.Wait(limit, fmt.Sprintf("hb_mon on %s shows %q", n.Name(), texts), func() bool {
		out = n.Run("hb_mon", "-1").Out
		for _, text := range texts {
			if !strings.Contains(out, text) {
				time.Sleep(100 * time.Millisecond)
				return false
			}
		}
		return true
	})
	if err != nil {
		return fmt.Errorf("%w; it shows:\n%s", err, out)
	}
	return nil
}

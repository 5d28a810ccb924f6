package crash

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"strconv"
	"sync/atomic"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

// client is a database client that runs one numbered piece of SQL after the other.
// Each piece prints its number at its end, which is the acknowledgement.
type client struct {
	r     *rig.Rig
	last  atomic.Int64  // the last number that was acknowledged
	pause atomic.Int64  // the time.Duration between two pieces
	acked chan struct{} // wakes a waiting receiver at the instant of an acknowledgement
	quit  chan struct{}
	ended chan struct{}
	err   error // why the client ended without being asked to; valid after ended
}

// startClient sends session, and then sql(after+1), sql(after+2) and so on, with a pause between them.
func startClient(r *rig.Rig, n *rig.Node, e engine, session string, after int, pause time.Duration, sql func(int) string) *client {
	r.Helper()
	c := &client{r: r, acked: make(chan struct{}), quit: make(chan struct{}), ended: make(chan struct{})}
	c.last.Store(int64(after))
	c.pause.Store(int64(pause))
	cmd := n.Command(context.Background(), "sh", "-ec", e.client) // it ends with its node at the latest
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	in, out := must(cmd.StdinPipe()), must(cmd.StdoutPipe())
	r.Must(cmd.Start())
	go func() {
		defer close(c.ended)
		err := c.converse(in, bufio.NewScanner(out), session, sql)
		_ = in.Close() // the client may be gone already
		if exit := cmd.Wait(); err != nil {
			c.err = fmt.Errorf("%w (%v): %s", err, exit, &stderr)
		}
	}()
	return c
}

func (c *client) converse(in io.Writer, out *bufio.Scanner, session string, sql func(int) string) error {
	if _, err := io.WriteString(in, session); err != nil {
		return err
	}
	for {
		id := int(c.last.Load()) + 1
		if _, err := io.WriteString(in, sql(id)); err != nil {
			return err
		}
		if !out.Scan() || out.Text() != strconv.Itoa(id) {
			return fmt.Errorf("the answer to number %d is %q", id, out.Text())
		}
		c.last.Add(1)
		select {
		case c.acked <- struct{}{}:
		default:
		}
		select {
		case <-c.quit:
			return nil
		case <-time.After(time.Duration(c.pause.Load())):
		}
	}
}

// await returns at the instant of the count-th acknowledgement from now.
func (c *client) await(count int) {
	c.r.Helper()
	for range count {
		select {
		case <-c.acked:
		case <-c.ended:
			c.r.Fatalf("the database client ended: %v", c.err)
		case <-time.After(databaseLimit):
			c.r.Fatalf("the database acknowledged nothing for %v", databaseLimit)
		}
	}
}

// stop ends the client and returns the last number that was acknowledged. If its node has
// kept its power, the client must not have seen an error.
func (c *client) stop(survived bool) int {
	c.r.Helper()
	close(c.quit)
	select {
	case <-c.ended:
	case <-time.After(databaseLimit):
		c.r.Fatalf("the database client does not end")
	}
	if survived && c.err != nil {
		c.r.Fatalf("the database client failed on a node that kept its power: %v", c.err)
	}
	return int(c.last.Load())
}

package availability

import (
	"context"
	"database/sql"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/lib/pq"

	"example.org/classicha.git/tests/internal/machines"
)

const (
	virtualIP      = "192.0.2.10"
	commitInterval = 200 * time.Millisecond
	connectTimeout = time.Second
	answerTimeout  = 3 * time.Second
)

// client commits numbered rows, and remembers which of them were acknowledged.
type client struct {
	db *sql.DB

	mu    sync.Mutex
	rows  []int64
	times commits
}

// openDatabase connects to the first of the comma-separated hosts that accepts writes.
func openDatabase(t *testing.T, hosts string, d dialer) *sql.DB {
	t.Helper()
	connector, err := pq.NewConnector("user=shop password=shop-secret dbname=shop sslmode=disable target_session_attrs=read-write host=" + hosts)
	must(t, err)
	connector.Dialer(d)
	return sql.OpenDB(connector)
}

// startClient runs a client until the end of the test.
func startClient(t *testing.T, hosts string, d dialer, interval time.Duration) *client {
	t.Helper()
	c := &client{db: openDatabase(t, hosts, d)}
	t.Cleanup(func() { _ = c.db.Close() })
	repeat(t, interval, c.commit)
	return c
}

func (c *client) commit() {
	row := time.Now().UnixNano()
	if _, err := c.db.ExecContext(context.Background(), "INSERT INTO probe VALUES ($1, repeat('x', 200))", row); err != nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rows, c.times = append(c.rows, row), append(c.times, time.Now())
}

// lost counts the acknowledged rows that the database lacks. It counts each row only once.
func (c *client) lost() (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var missing pq.Int64Array
	const query = "SELECT array(SELECT unnest($1::bigint[]) EXCEPT SELECT id FROM probe)"
	if err := c.db.QueryRowContext(context.Background(), query, pq.Int64Array(c.rows)).Scan(&missing); err != nil {
		return 0, fmt.Errorf("read the committed rows: %w", err)
	}
	c.rows = slices.DeleteFunc(c.rows, func(row int64) bool { return slices.Contains(missing, row) })
	return len(missing), nil
}

// outage returns the longest time without a commit between start and now.
func (c *client) outage(start time.Time) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.times.longestGap(start, time.Now())
}

// firstAfter returns the time of the first commit after start, or zero.
func (c *client) firstAfter(start time.Time) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i, _ := slices.BinarySearchFunc(c.times, start, time.Time.Compare); i < len(c.times) {
		return c.times[i]
	}
	return time.Time{}
}

// served reports whether commits have succeeded throughout the last period.
func (c *client) served(period time.Duration) bool {
	return c.outage(time.Now().Add(-period)) < period/2
}

// commits are the times of the acknowledgements, in ascending order.
type commits []time.Time

func (c commits) longestGap(start, end time.Time) (longest time.Duration) {
	first, _ := slices.BinarySearchFunc(c, start, time.Time.Compare)
	for _, at := range c[first:] {
		longest, start = max(longest, at.Sub(start)), at
	}
	return max(longest, end.Sub(start))
}

// dialer connects from the lab's client network.
type dialer struct {
	network                       *machines.Network
	connectTimeout, answerTimeout time.Duration
}

func (d dialer) Dial(network, address string) (net.Conn, error) {
	return d.DialTimeout(network, address, d.connectTimeout)
}

func (d dialer) DialTimeout(_, address string, timeout time.Duration) (net.Conn, error) {
	conn, err := d.network.Dial(address, "", timeout)
	if err != nil {
		return nil, err
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetKeepAlive(false) // By default, libpq sends none for two hours.
	}
	return boundedConn{conn, d.answerTimeout}, nil
}

// boundedConn limits the wait for each answer. A context cannot do that: pq would ask the dead server to cancel the query.
type boundedConn struct {
	net.Conn
	answerTimeout time.Duration
}

func (c boundedConn) Write(request []byte) (int, error) {
	if err := c.SetDeadline(time.Now().Add(c.answerTimeout)); err != nil {
		return 0, err
	}
	return c.Conn.Write(request)
}

// Read closes the connection after a timeout, so that a late answer cannot acknowledge the next row.
func (c boundedConn) Read(answer []byte) (int, error) {
	n, err := c.Conn.Read(answer)
	if err != nil {
		_ = c.Close()
	}
	return n, err
}

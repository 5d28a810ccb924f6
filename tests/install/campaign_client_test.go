package install

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"example.org/classicha.git/tests/internal/judge"
	"example.org/classicha.git/tests/internal/machines"
)

const (
	requestLimit = 2 * time.Second
	// addressLimit is short because a node without the virtual IP does not answer at all.
	addressLimit = 400 * time.Millisecond
)

// services are the ports of the services that the client uses.
var services = map[string]string{"postgresql": "5432", "nginx": "80", "app": "8080"}

// observation is a round for the judge, with the texts that the timeline shows.
type observation struct {
	judge.Round
	status map[string]string // node -> output of hb_mon -s
	direct map[string]bool   // "node:service" -> it answered when asked separately
}

// observe makes one round: first the status of each node, then all requests at once.
func (c *cluster) observe() observation {
	o := observation{
		Round:  judge.Round{Start: time.Now(), OK: map[string]bool{}, Served: map[string]string{}},
		status: map[string]string{}, direct: map[string]bool{},
	}
	var mu sync.Mutex
	var requests sync.WaitGroup
	for _, n := range c.nodes {
		requests.Go(func() {
			out, err := n.Try("hb_mon", "-s")
			mu.Lock()
			defer mu.Unlock()
			o.OK[n.Name()] = err == nil
			if o.status[n.Name()], _, _ = strings.Cut(out, " | "); out == "" {
				o.status[n.Name()] = fmt.Sprint(err)
			}
		})
	}
	requests.Wait()

	direct := func(n *node, what string, answered bool) {
		mu.Lock()
		defer mu.Unlock()
		if answered {
			o.Direct, o.direct[n.Name()+":"+what] = append(o.Direct, n.Name()), true
		}
	}
	for service := range services {
		requests.Go(func() {
			answer := c.request(service, virtualIP, "update counter set n = n + 1 returning pg_read_file('/etc/hostname') || n")
			name, counter, _ := strings.Cut(answer, "\n")
			mu.Lock()
			defer mu.Unlock()
			if o.Served[service] = name; counter != "" {
				o.Counter, _ = strconv.Atoi(counter)
			}
		})
		for _, n := range c.nodes {
			requests.Go(func() { direct(n, service, c.request(service, n.Address(machines.ProbeNet), "select 1") != "") })
		}
	}
	for _, n := range c.nodes {
		requests.Go(func() { direct(n, "ip", c.hasVirtualIP(n)) })
	}
	requests.Wait()
	o.Alerts = int(c.alerts.Swap(0))
	return o
}

// hasVirtualIP reports whether the node's kernel refuses a connection to a closed port of the virtual IP.
func (c *cluster) hasVirtualIP(n *node) bool {
	conn, err := c.lab.Dial(virtualIP+":9", n.Port(machines.ProbeNet), addressLimit)
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// request returns a web server's page or the result of the query, and "" after any failure.
func (c *cluster) request(service, host, query string) string {
	conn, err := c.lab.Dial(net.JoinHostPort(host, services[service]), "", requestLimit)
	if err != nil {
		return ""
	}
	defer func() { _ = conn.Close() }()
	if service == "postgresql" {
		return queryPostgres(conn, query)
	}
	_, _ = io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n") // A failure shows when reading.
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return ""
	}
	defer func() { _ = response.Body.Close() }()
	page, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return ""
	}
	return string(page)
}

// queryPostgres runs a query with one value as its result, and returns the value after the commit.
// It speaks version 3 of the protocol itself: starting psql several times a second would cost more
// CPU time than the cluster does.
func queryPostgres(conn net.Conn, query string) string {
	send := func(kind, body string) {
		_, _ = conn.Write(append(binary.BigEndian.AppendUint32([]byte(kind), uint32(4+len(body))), body...)) // A failure shows when reading.
	}
	send("", "\x00\x03\x00\x00user\x00postgres\x00\x00")
	in, value := bufio.NewReader(conn), ""
	for asked := false; ; {
		var head [5]byte
		if _, err := io.ReadFull(in, head[:]); err != nil {
			return ""
		}
		body, err := io.ReadAll(io.LimitReader(in, int64(binary.BigEndian.Uint32(head[1:]))-4))
		switch kind := head[0]; {
		case err != nil || kind == 'E': // ErrorResponse
			return ""
		case kind == 'D' && len(body) > 6: // DataRow: the number of columns, a length, the value
			value = string(body[6:])
		case kind == 'Z' && asked: // ReadyForQuery
			send("X", "")
			return value
		case kind == 'Z':
			send("Q", query+"\x00")
			asked = true
		}
	}
}

package hetzner

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"example.org/classicha.git/internal/pace"
)

// This file is the part of the Hetzner Cloud API that moves a floating IP. Paths, members and error codes are those of
// the official client, github.com/hetznercloud/hcloud-go.

const (
	pageSize  = 50
	mostPages = 100
	bodyLimit = 4 << 20
	pollEvery = 500 * time.Millisecond
)

type client struct {
	endpoint, token, tokenFile string
	http                       *http.Client
}

type floatingIP struct {
	ID      int64  `json:"id"`
	IP      string `json:"ip"`     // an IPv4 address, or an IPv6 network with its prefix length
	Server  *int64 `json:"server"` // null if it is not assigned
	Blocked bool   `json:"blocked"`
}

type server struct {
	ID   int64  `json:"id"`
	Name string `json:"name"`
}

type action struct {
	ID     int64     `json:"id"`
	Status string    `json:"status"` // running, success or error
	Error  *apiError `json:"error"`
}

type apiError struct {
	Code    string `json:"code"`
	Message string `json:"message"`
}

func (f floatingIP) contains(ip netip.Addr) bool {
	network, err := netip.ParsePrefix(f.IP)
	return f.IP == ip.String() || err == nil && network.Contains(ip)
}

// floatingIP searches the project's list, because the API has no filter for the address.
func (c *client) floatingIP(ctx context.Context, ip netip.Addr) (floatingIP, error) {
	for page := 1; page <= mostPages; page++ {
		var reply struct {
			List []floatingIP `json:"floating_ips"`
			Meta struct {
				Pagination struct {
					Next int `json:"next_page"`
				} `json:"pagination"`
			} `json:"meta"`
		}
		if err := c.request(ctx, http.MethodGet, fmt.Sprintf("/floating_ips?page=%d&per_page=%d", page, pageSize), nil, &reply); err != nil {
			return floatingIP{}, err
		}
		for _, f := range reply.List {
			if f.contains(ip) {
				return f, nil
			}
		}
		if reply.Meta.Pagination.Next == 0 {
			break
		}
	}
	return floatingIP{}, fmt.Errorf("the token's project has no floating IP %s", ip)
}

func (c *client) serverNamed(ctx context.Context, name string) (server, error) {
	var reply struct {
		List []server `json:"servers"`
	}
	if err := c.request(ctx, http.MethodGet, "/servers?name="+url.QueryEscape(name), nil, &reply); err != nil {
		return server{}, err
	}
	for _, s := range reply.List {
		if strings.EqualFold(s.Name, name) {
			return s, nil
		}
	}
	return server{}, fmt.Errorf("the token's project has no server named %s; rename the server, or use --server", name)
}

func (c *client) server(ctx context.Context, id int64) (server, error) {
	var reply struct {
		Server server `json:"server"`
	}
	err := c.request(ctx, http.MethodGet, fmt.Sprintf("/servers/%d", id), nil, &reply)
	return reply.Server, err
}

// assign moves a floating IP, whether it is assigned or not, and waits until the action has ended.
func (c *client) assign(ctx context.Context, f floatingIP, to server) error {
	var reply struct {
		Action action `json:"action"`
	}
	err := c.request(ctx, http.MethodPost, fmt.Sprintf("/floating_ips/%d/actions/assign", f.ID), map[string]int64{"server": to.ID}, &reply)
	for err == nil && reply.Action.Status == "running" {
		pace.Sleep(ctx, pollEvery)
		err = c.request(ctx, http.MethodGet, fmt.Sprintf("/actions/%d", reply.Action.ID), nil, &reply)
	}
	switch a := reply.Action; {
	case err != nil:
		return err
	case a.Error != nil:
		return fmt.Errorf("the assignment has failed: %s (%s)", a.Error.Message, a.Error.Code)
	case a.Status != "success":
		return fmt.Errorf("the assignment has ended with the status %q", a.Status)
	}
	return nil
}

// request makes one attempt. The daemon repeats a call that has failed, and knows whether the node may still do so.
func (c *client) request(ctx context.Context, method, path string, body, reply any) error {
	var payload []byte
	if body != nil {
		payload, _ = json.Marshal(body) // A map of numbers cannot fail.
	}
	request, err := http.NewRequestWithContext(ctx, method, c.endpoint+path, bytes.NewReader(payload))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+c.token)
	request.Header.Set("User-Agent", "hb_hetzner")
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	response, err := c.http.Do(request)
	if err != nil {
		return unreachable(err)
	}
	defer func() { _ = response.Body.Close() }()
	data, err := io.ReadAll(io.LimitReader(response.Body, bodyLimit))
	if err != nil {
		return unreachable(err)
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		return c.refusal(response.StatusCode, data)
	}
	if json.Unmarshal(data, reply) != nil {
		return errors.New("the API's answer is not the expected JSON; check --endpoint")
	}
	return nil
}

// unreachable leaves out the URL and the ports, so that a repeated failure has the same text.
func unreachable(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	} else if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}
	return fmt.Errorf("the API does not answer: %w", err)
}

func (c *client) refusal(status int, data []byte) error {
	var reply struct {
		Error apiError `json:"error"`
	}
	_ = json.Unmarshal(data, &reply) // A proxy answers in HTML.
	switch e := reply.Error; {
	case e.Code == "unauthorized":
		return fmt.Errorf("the API rejects the token in %s; create a new one", c.tokenFile)
	case e.Code == "token_readonly":
		return fmt.Errorf("the token in %s is read-only; create one that may write", c.tokenFile)
	case e.Code == "rate_limit_exceeded", status == http.StatusTooManyRequests:
		return errors.New("the API's rate limit is exceeded")
	case e.Code != "":
		return fmt.Errorf("the API answers: %s (%s)", e.Message, e.Code)
	}
	return fmt.Errorf("the API answers with HTTP status %d", status)
}

// newHTTPClient follows no redirect, which could take the token to another host.
func newHTTPClient() *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if tcp, ok := conn.(*net.TCPConn); ok {
			// When the daemon kills this program, the kernel must not go on retransmitting an assignment.
			_ = tcp.SetLinger(0)
		}
		return conn, err
	}
	return &http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

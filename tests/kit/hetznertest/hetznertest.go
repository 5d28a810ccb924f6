// Package hetznertest is a stand-in for the part of the Hetzner Cloud API that moves floating IPs, for tests. Its formats
// are those of the official client's package schema. It can misbehave.
package hetznertest

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"sync"
)

// Token is the only token that the API accepts.
const Token = "jEheVytlAoFl7F8MqUQ7jAo2hOXASztXjEheVytlAoFl7F8MqUQ7jAo2hOXASztX"

// Fault is a way in which the API misbehaves.
type Fault string

// The faults.
const (
	Healthy      Fault = ""
	Hangs        Fault = "hangs"
	RateLimits   Fault = "rate-limits"
	RevokesToken Fault = "revokes the token"
	ReadOnly     Fault = "has a read-only token"
	NoEffect     Fault = "reports success without effect"
	ActionFails  Fault = "fails the action"
	BadGateway   Fault = "is behind a failing proxy"
	Redirects    Fault = "redirects"
	Blocks       Fault = "has blocked the floating IP"
	NoServerByID Fault = "fails the request for one server"
)

// API has one floating IP, which is on the second page of the list. The ID of a server is its place in Servers, from 1.
type API struct {
	IP      string
	Servers []string
	// Moved, if set, is called whenever the floating IP is assigned.
	Moved func(server string)

	mu      sync.Mutex
	fault   Fault
	holder  int
	pending int // the server of the action that is running
	assigns int
}

type object = map[string]any

// Misbehave sets the fault of all further requests.
func (a *API) Misbehave(f Fault) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.fault = f
}

// Assign moves the floating IP without a request, as an operator or a delayed request would.
func (a *API) Assign(id int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.assign(id)
}

// State returns the ID of the server that has the floating IP, or 0, and the number of accepted assignments.
func (a *API) State() (holder, assigns int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.holder, a.assigns
}

func (a *API) assign(id int) {
	if a.holder = id; a.Moved != nil {
		a.Moved(a.Servers[id-1])
	}
}

func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request struct{ Server int }
	_ = json.NewDecoder(r.Body).Decode(&request)
	a.mu.Lock()
	fault := a.fault
	status, body := a.answer(r, request.Server)
	a.mu.Unlock()
	switch fault {
	case Hangs:
		<-r.Context().Done()
	case BadGateway:
		http.Error(w, "<html>"+r.Header.Get("Authorization")+"</html>", http.StatusBadGateway)
	case Redirects:
		http.Redirect(w, r, "/v1/moved", http.StatusTemporaryRedirect)
	default:
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(body)
	}
}

func failure(status int, code string) (int, object) {
	return status, object{"error": object{"code": code, "message": "the stand-in says " + code}}
}

func (a *API) answer(r *http.Request, server int) (int, object) {
	switch {
	case a.fault == Hangs, a.fault == BadGateway, a.fault == Redirects:
		return 0, nil
	case a.fault == RevokesToken, r.Header.Get("Authorization") != "Bearer "+Token:
		return failure(http.StatusUnauthorized, "unauthorized")
	case a.fault == RateLimits, a.fault == NoServerByID && strings.HasPrefix(r.URL.Path, "/v1/servers/"):
		return failure(http.StatusTooManyRequests, "rate_limit_exceeded")
	case a.fault == ReadOnly && r.Method != http.MethodGet:
		return failure(http.StatusForbidden, "token_readonly")
	}
	switch r.Method + " " + r.URL.Path {
	case "GET /v1/floating_ips":
		return http.StatusOK, a.floatingIPs(r.URL.Query().Get("page"))
	case "POST /v1/floating_ips/42/actions/assign":
		if server < 1 || server > len(a.Servers) || r.Header.Get("Content-Type") != "application/json" {
			return failure(http.StatusUnprocessableEntity, "invalid_input")
		}
		a.pending, a.assigns = server, a.assigns+1
		return http.StatusCreated, object{"action": object{"id": 13, "status": "running", "error": nil}}
	case "GET /v1/actions/13":
		if a.fault == ActionFails {
			return http.StatusOK, object{"action": object{"id": 13, "status": "error", "error": object{"code": "action_failed", "message": "Action failed"}}}
		}
		if a.fault != NoEffect && a.pending != 0 {
			a.assign(a.pending)
		}
		a.pending = 0
		return http.StatusOK, object{"action": object{"id": 13, "status": "success", "error": nil}}
	}
	return a.servers(r)
}

func (a *API) floatingIPs(page string) object {
	if page != "2" {
		return object{"floating_ips": []object{{"id": 41, "ip": "198.51.100.77", "server": 1}}, "meta": object{"pagination": object{"page": 1, "next_page": 2}}}
	}
	ip := object{"id": 42, "ip": a.IP, "server": nil, "blocked": a.fault == Blocks}
	if a.holder != 0 {
		ip["server"] = a.holder
	}
	return object{"floating_ips": []object{ip}, "meta": object{"pagination": object{"page": 2, "next_page": nil}}}
}

func (a *API) servers(r *http.Request) (int, object) {
	named := []object{}
	for i, name := range a.Servers {
		server := object{"id": i + 1, "name": name}
		if r.URL.Path == "/v1/servers/"+strconv.Itoa(i+1) {
			return http.StatusOK, object{"server": server}
		}
		if name == r.URL.Query().Get("name") {
			named = append(named, server)
		}
	}
	if r.URL.Path == "/v1/servers" {
		return http.StatusOK, object{"servers": named}
	}
	return failure(http.StatusNotFound, "not_found")
}

package sysenv

import (
	"context"
	"os"
	"sync"
	"time"

	"example.org/classicha.git/drbdd/control"
)

const askLimit = 2 * time.Second

// startedAs returns config.Env.StartedAs, which asks drbdd at most once.
func startedAs() func(hostname, resource string) (name, address string) {
	running := sync.OnceValue(func() []control.Resource {
		ctx, cancel := context.WithTimeout(context.Background(), askLimit)
		defer cancel()
		a, _ := control.Call(ctx, control.Path(), control.Request{Cmd: "status", All: true, Minor: -1})
		return a.Resources
	})
	return func(hostname, resource string) (name, address string) {
		if own, _ := os.Hostname(); hostname != own { // The file is being read for another host.
			return "", ""
		}
		for _, r := range running() {
			if r.View.Name == resource {
				return r.Host, r.Local
			}
		}
		return "", ""
	}
}

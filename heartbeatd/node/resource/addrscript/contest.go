package addrscript

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/ipaddr"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/internal/pace"
)

// contest asks whether other machines answer for the addresses that were taken over. A start
// neither waits for the answer nor fails by it, since the dead node may be a machine that still
// answers. Many addresses are asked for together.
type contest struct {
	mu      sync.Mutex
	waiting []claim
	asking  bool
	closed  bool
	ctx     context.Context
	cancel  context.CancelFunc
	ended   sync.WaitGroup
}

// firstAnswers is how long the clients of an address come first: they have waited for it. Meanwhile
// more addresses come together.
const firstAnswers = 100 * time.Millisecond

type claim struct {
	word ipaddr.Word
	log  func(string)
}

func (c *contest) ask(w ipaddr.Word, log func(string)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return
	}
	c.waiting = append(c.waiting, claim{w, log})
	if !c.asking {
		if c.ctx == nil {
			c.ctx, c.cancel = context.WithCancel(context.Background())
		}
		c.asking = true
		c.ended.Go(c.run)
	}
}

// run goes on until nobody waits.
func (c *contest) run() {
	for {
		pace.Sleep(c.ctx, firstAnswers)
		c.mu.Lock()
		claims := c.waiting
		c.waiting = nil
		c.asking = len(claims) > 0
		c.mu.Unlock()
		if len(claims) == 0 {
			return
		}
		by := map[string][]netip.Addr{}
		for _, k := range claims {
			by[k.word.Interface] = append(by[k.word.Interface], k.word.IP)
		}
		var all sync.WaitGroup
		for nic, ips := range by {
			all.Go(func() {
				// What cannot be asked is no news: the address is here.
				found, _ := netaddr.WhoHas(c.ctx, nic, ips, netaddr.ProbeTime)
				for _, k := range claims {
					if hw := found[k.word.IP]; hw != nil && k.word.Interface == nic {
						k.log(k.word.Contested(hw.String()))
					}
				}
			})
		}
		all.Wait()
	}
}

func (c *contest) close() {
	c.mu.Lock()
	c.closed, c.waiting = true, nil
	if c.cancel != nil {
		c.cancel()
	}
	c.mu.Unlock()
	c.ended.Wait()
}

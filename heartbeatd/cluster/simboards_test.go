package cluster

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// drawBoards gives each machine a management board, which resets that machine whatever name it is told,
// and writes the lines of ha.cf for them in some order, each in one of the ways to say whose it is.
func (w *simWorld) drawBoards() {
	rng := rand.New(rand.NewPCG(w.seed, 1)) // its own: the other draws of a seed stay as they are
	nodes := w.base.Nodes
	for i, owner := range nodes {
		typ, user, text := "external/ipmi", "*", fmt.Sprintf("hostname=%s ip=%d", owner, i)
		switch kind := rng.IntN(3); {
		case kind == 1:
			typ, text = "fence_ipmilan", fmt.Sprintf("ip=%d pcmk_host_list=%s", i, owner)
		case kind == 2 && len(nodes) == 2:
			typ, user, text = "fence_ipmilan", nodes[1-i], fmt.Sprintf("ip=%d", i)
		}
		params, err := fence.Read(typ, nil, text)
		if err != nil {
			w.fail("%v", err)
		}
		w.boards = append(w.boards, fence.New(typ, user, params, nil, nil))
	}
	rng.Shuffle(len(w.boards), func(i, j int) { w.boards[i], w.boards[j] = w.boards[j], w.boards[i] })
	w.drawDuel(rng)
}

// resets chooses the board with which n resets the target, and returns whose it is, and whether it does nothing
// but say OK. Only a node that n has lost may be hit.
func (w *simWorld) resets(n *simNode, target string) (hit *simNode, lies bool) {
	boards := slices.Clone(w.boards)
	for i := range boards {
		boards[i].Lied = n.liars[i]
	}
	ladder := fence.Cluster{Self: n.name, Nodes: w.base.Nodes}.Ladder(target, boards)
	if w.mutation == mutation.AnyBMC {
		ladder = []int{0}
	}
	if len(ladder) == 0 {
		w.fail("H3: %s has no device for %s", n.name, target)
		return nil, false
	}
	params := w.boards[ladder[0]].Params
	lies = slices.Contains(params, fence.Param{Name: "lies", Value: "1"})
	ip := slices.IndexFunc(params, func(p fence.Param) bool { return p.Name == "ip" })
	hit = w.nodes[int(params[ip].Value[0]-'0')]
	p := n.core.roster.ByName[hit.name]
	switch {
	case hit == n:
		w.fail("H3: %s resets itself instead of %s", n.name, target)
	case hit.name != target:
		w.fail("H3: %s resets %s instead of %s", n.name, hit.name, target)
	case p.Status != model.StatusDead:
		w.fail("H3: %s resets %s, which it hears", n.name, target)
	}
	n.used[hit.i] = ladder[0]
	if lies && w.caught[[2]int{n.i, hit.i}] {
		w.fail("F4: %s believes a device again that lied about %s", n.name, hit.name)
	}
	return hit, lies
}

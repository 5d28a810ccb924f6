package e2e

import (
	"bytes"
	"context"
	"os"
	"sync"
	"time"

	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// sshStandIn leaves its script where the test finds it: the nodes of the lab have no sshd, and cannot enter each other.
const sshStandIn = `#!/bin/sh
cd /run/ssh && cat >new && mv new script || exit 255
while [ -e script ]; do sleep 0.05; done
cat answer
`

// withSSH runs a command line on n. Its ssh leads to the other node.
func withSSH(p *pair.Pair, n *lab.Node, line string) lab.Result {
	p.T.Helper()
	dir := n.Path("/run/ssh")
	p.Must(os.MkdirAll(dir, 0o700))
	p.Must(os.WriteFile(dir+"/text", []byte(sshStandIn), 0o755))
	ctx, cancel := context.WithCancel(p.T.Context())
	var relay sync.WaitGroup
	defer relay.Wait()
	defer cancel()
	relay.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			script, err := os.ReadFile(dir + "/script")
			if err != nil {
				continue
			}
			sh := p.Peer(n).Command(ctx, "sh")
			sh.Stdin = bytes.NewReader(script)
			answer, _ := sh.Output() // the command says so if its answer has no end
			_ = os.WriteFile(dir+"/answer", answer, 0o600)
			_ = os.Remove(dir + "/script")
		}
	})
	// A copy, since what this process has written may still be open in a child of another test.
	r := n.Run("sh", "-c", "cp /run/ssh/text /run/ssh/ssh; PATH=/run/ssh:$PATH; "+line)
	p.Step("%s: %s: exit code %d\n%s", n.Name(), line, r.Code, r.Out)
	return r
}

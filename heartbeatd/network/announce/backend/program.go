package backend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/network/announce"
	"example.org/classicha.git/internal/proc"
)

const outputLimit = 64 << 10

// Program is a target that a program reads and sets: PROGRAM [ARGUMENT...] get|set ADDRESS NODE.
type Program struct {
	Command []string
	Address netip.Addr
	Node    string
	Env     []string
	Start   func(*exec.Cmd) error
}

func (p *Program) String() string { return filepath.Base(p.Command[0]) }

// Get takes the program's only line of output as the node that has the address. No output means that none has it.
func (p *Program) Get(ctx context.Context) (announce.Reading, error) {
	output, err := p.run(ctx, "get")
	if err != nil {
		return announce.Reading{}, err
	}
	if strings.Contains(output, "\n") {
		return announce.Reading{}, fmt.Errorf("%v get prints several lines; it must print only the name of the node that has the address", p)
	}
	return announce.Reading{Here: strings.EqualFold(output, p.Node), Target: output}, nil
}

// Set asks the program to move the address to this node.
func (p *Program) Set(ctx context.Context) error {
	_, err := p.run(ctx, "set")
	return err
}

// run returns the standard output. Nothing of the program's process group is left afterwards, because a change that
// continued in the background could take effect after a failover.
func (p *Program) run(ctx context.Context, verb string) (string, error) {
	res := proc.Run(ctx, proc.Command{
		Path: p.Command[0], Args: append(slices.Clone(p.Command[1:]), verb, p.Address.String(), p.Node), Env: p.Env, Dir: "/", Script: true,
		MaxOutput: outputLimit, Start: p.Start, AbandonAfter: proc.Never, KillLeftovers: true, DieWithCaller: true,
	})
	if res.Group == 0 {
		return "", fmt.Errorf("%s cannot be run: %w", p.Command[0], cmp.Or(errors.Unwrap(res.Err), res.Err))
	}
	output := strings.TrimSpace(res.Stdout)
	if code := proc.ExitStatus(res.State); code != 0 {
		text := cmp.Or(strings.TrimSpace(res.Stderr), output, fmt.Sprintf("exit code %d", code))
		text = text[strings.LastIndexByte(text, '\n')+1:]
		return "", fmt.Errorf("%v %s: %s", p, verb, strings.TrimPrefix(text, p.String()+": "))
	}
	return output, nil
}

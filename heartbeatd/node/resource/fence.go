package resource

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/redact"
)

// FenceBadHost is the exit status of the stonith program for a host that the
// device does not control (S_BADHOST of cluster-glue).
const FenceBadHost = 4

const (
	stonithProgram = "stonith"
	externalDir    = "/usr/lib/stonith/plugins/external"
	entityHB       = "heartbeat"
)

// DescribeDevice gives the name in "[...]" of the log lines: what the plugins of
// cluster-glue call themselves.
func DescribeDevice(d fence.Device) string {
	switch d.Type {
	case "null":
		return "NULL STONITH device"
	case "ssh":
		return "SSH STONITH device"
	case "meatware":
		return "Meatware STONITH device"
	case "suicide":
		return "Suicide STONITH device"
	}
	return d.Type
}

// fenceOp is what a device is to do.
type fenceOp uint8

const (
	fenceReset fenceOp = iota
	fenceStatus
	fenceList
	fenceOff
	fenceOn
)

// resets: it does something to a node.
func (op fenceOp) resets() bool { return op != fenceStatus && op != fenceList }

// Fence resets a node and returns when the device says so (heartbeat-behaviour 9).
// Only Result.OK means that the node is down: a missing program, a time limit or a
// doubtful answer is a failure. The meatware device waits for a person, without
// limit; end it with ctx.
func (r *Runner) Fence(ctx context.Context, d fence.Device, node string) Result {
	r.log(entityHB, "info", fmt.Sprintf("Resetting node %s with [%s]%s", node, DescribeDevice(d), atPlug(d, node)))
	res := r.fenceRun(ctx, d, fenceReset, node)
	r.logOutput(d, res)
	switch {
	case res.OK():
		r.log(entityHB, "info", fmt.Sprintf("node %s now reset.", node))
	case res.Err == nil && res.Exit == FenceBadHost && !fence.Agent(d.Type):
		r.log(entityHB, "ERROR", fmt.Sprintf("Device %s cannot reset host %s.", DescribeDevice(d), node))
	default:
		r.log(entityHB, "ERROR", fmt.Sprintf("Host %s not reset!", node))
	}
	return res
}

// atPlug names the plug in a log line, if it differs from the node's name. Heartbeat's own devices have none.
func atPlug(d fence.Device, node string) string {
	if plug := d.Plug(node); fence.Agent(d.Type) && plug != node {
		return " at plug " + plug
	}
	return ""
}

// PlugIsOff reports whether res, a result of FenceStatus, means that the node's plug exists and is off.
func PlugIsOff(d fence.Device, node string, res Result) bool {
	const statusOff = 2 // the exit code of an agent's status action
	return node != "" && d.ChecksPlug() && res.Err == nil && res.Exit == statusOff
}

// powerWait is the default power_wait of fence_ipmilan. A BMC may ignore an "on" that follows its "off" at once.
const powerWait = 2 * time.Second

// FencePower takes a node's power at a device away, or gives it back.
func (r *Runner) FencePower(ctx context.Context, d fence.Device, node string, on bool) Result {
	op, word := fenceOff, "off"
	if on {
		op, word = fenceOn, "on"
	}
	if on && d.DefersPowerWait() && !pace.Sleep(ctx, powerWait) {
		return Result{Path: d.Type, Exit: 1, Err: ctx.Err()}
	}
	r.log(entityHB, "info", fmt.Sprintf("Switching node %s %s with [%s]%s", node, word, DescribeDevice(d), atPlug(d, node)))
	res := r.fenceRun(ctx, d, op, node)
	r.logOutput(d, res)
	return res
}

// FenceStatus asks the device whether it works. With a node, it asks for that node's BMC or plug.
func (r *Runner) FenceStatus(ctx context.Context, d fence.Device, node string) Result {
	if !fence.Agent(d.Type) { // This is Heartbeat's line. Agents may be asked every minute, which would fill the log.
		r.log(entityHB, "info", fmt.Sprintf("Checking status of STONITH device [%s]", DescribeDevice(d)))
	}
	res := r.fenceRun(ctx, d, fenceStatus, node)
	if !res.OK() && !PlugIsOff(d, node, res) && ctx.Err() == nil {
		r.logOutput(d, res)
		r.log(entityHB, "WARN", fmt.Sprintf("STONITH device %s not operational!", DescribeDevice(d)))
	}
	return res
}

func (r *Runner) logOutput(d fence.Device, res Result) {
	for _, l := range Lines(res.Output, 10) {
		r.log(entityHB, "info", fmt.Sprintf("[%s] %s", d.Type, l))
	}
	if res.Err != nil {
		r.log(entityHB, "ERROR", fmt.Sprintf("[%s] %v", d.Type, res.Err))
	}
}

// FenceHosts asks the device which machines it resets.
func (r *Runner) FenceHosts(ctx context.Context, d fence.Device) ([]fence.Outlet, error) {
	res := r.fenceRun(ctx, d, fenceList, "")
	if !res.OK() {
		r.logOutput(d, res)
		return nil, errors.New(FenceReason(d, res))
	}
	return d.List(res.Output), nil
}

// fenceRun builds and runs the program. Of a list the output is what it says, without its remarks
// on standard error: a word of those could be the name of a node.
func (r *Runner) fenceRun(ctx context.Context, d fence.Device, op fenceOp, node string) Result {
	d, err := d.WithSecrets(infile.ReadConfig)
	if err != nil {
		return Result{Path: d.Type, Exit: 1, Err: err}
	}
	own, err := memfile("fence-output")
	if err != nil {
		return Result{Path: d.Type, Exit: 1, Err: err}
	}
	defer own.Close()
	p, closeIn, err := r.fenceProgram(d, op, node)
	if err != nil {
		return Result{Path: d.Type, Exit: 1, Err: err}
	}
	defer closeIn()
	p.name, p.exclusive = "fence device "+d.Type, fmt.Sprintf("fence %q %q %v %q", d.Type, d.Params, op, node)
	p.own, p.both, p.limit = own, true, r.o.FenceTimeout
	if d.Person() && op == fenceReset {
		p.limit = 0
	}
	if op == fenceList {
		if p.stderr, err = memfile("fence-remarks"); err != nil {
			return Result{Path: d.Type, Exit: 1, Err: err}
		}
		defer func() { _ = p.stderr.Close() }()
	}
	var res Result
	if p.path == "" { // the null device without cluster-glue: says yes to everything
		res = Result{Path: "null"}
	} else {
		res = r.run(ctx, p)
	}
	switch secrets := redact.New(nil, d.Secrets()); {
	case op != fenceList:
		res.Output = secrets.Output(lastLines(own))
	case !res.OK():
		res.Output = secrets.Output(lastLines(own) + lastLines(p.stderr))
	default:
		// A list that is cut off could hide the second machine with a node's name.
		list, err := infile.ReadAll(io.NewSectionReader(own, 0, listMax+1), listMax)
		if res.Output = string(list); err != nil {
			res.Exit, res.Err = 1, fmt.Errorf("list of plugs: %w", err)
		}
	}
	return res
}

// listMax is enough for a hypervisor with 50,000 virtual machines.
const listMax = 4 << 20

// lastLines is the end of a program's output, where its error is.
func lastLines(f *os.File) string {
	var skip int64
	if info, err := f.Stat(); err == nil {
		skip = max(0, info.Size()-tailMax)
	}
	b := make([]byte, tailMax)
	n, _ := f.ReadAt(b, skip)
	if skip == 0 {
		return string(b[:n])
	}
	_, whole, _ := strings.Cut(string(b[:n]), "\n") // A part of a secret could not be recognized and redacted.
	return "...\n" + whole
}

// fenceProgram chooses the program: an agent for fence_*, cluster-glue's stonith
// for the rest; where that is not installed, the external plugins are run by
// their own protocol and null needs no program.
func (r *Runner) fenceProgram(d fence.Device, op fenceOp, node string) (program, func(), error) {
	nothing := func() {}
	env := scriptEnv(r.o.Env, &r.o, r.o.HaDir, nil)
	if strings.ContainsAny(node, "\n\x00") || strings.HasPrefix(node, "-") {
		return program{}, nothing, fmt.Errorf("invalid node name %q", node)
	}
	if fence.Agent(d.Type) {
		return agentProgram(d, op, node, env)
	}
	if p, err := findProgram(stonithProgram); err == nil {
		args, more := stonithArgs(d, op, node)
		return program{path: p, args: args, env: append(env, more...)}, nothing, nil
	}
	name, external := strings.CutPrefix(d.Type, "external/")
	switch {
	case external && name != "" && !strings.Contains(name, "/"):
		args := []string{[...]string{fenceReset: "reset", fenceStatus: "status", fenceList: "gethosts", fenceOff: "off", fenceOn: "on"}[op]}
		if op.resets() {
			args = append(args, node)
		}
		return program{path: externalDir + "/" + name, args: args, env: append(env, settings(d)...)}, nothing, nil
	case d.Type == "null":
		return program{}, nothing, nil
	}
	return program{}, nothing, fmt.Errorf("the program %q is not installed (package cluster-glue): %s cannot be used", stonithProgram, d.Type)
}

// pluginsWithLogin are the compiled plugins that take a password or a community and name all of their parameters.
var pluginsWithLogin = []string{"apcmaster", "apcmastersnmp", "baytech", "drac3", "ipmilan", "wti_mpc", "wti_nps"}

// stonithArgs is the command line of cluster-glue's stonith, and what it reads from the environment:
// there no list of processes shows a password. That way compiled plugins get only the parameters that
// they name, which is all that a file has.
func stonithArgs(d fence.Device, op fenceOp, node string) (args, env []string) {
	args = []string{"-t", d.Type}
	switch {
	case len(d.Params) == 0:
	case d.FromFile || strings.HasPrefix(d.Type, "external/") || slices.Contains(pluginsWithLogin, d.Type):
		args, env = append(args, "-E"), settings(d)
	default:
		args = append(args, settings(d)...)
	}
	switch op {
	case fenceStatus:
		return append(args, "-S"), env
	case fenceList:
		return append(args, "-l"), env
	}
	return append(args, "-T", map[fenceOp]string{fenceReset: "reset", fenceOff: "off", fenceOn: "on"}[op], node), env
}

// settings are NAME=VALUE words.
func settings(d fence.Device) []string {
	out := make([]string, len(d.Params))
	for i, p := range d.Params {
		out[i] = p.Name + "=" + p.Value
	}
	return out
}

// agentProgram runs a fence_* agent with its parameters on standard input.
func agentProgram(d fence.Device, op fenceOp, node string, env []string) (program, func(), error) {
	nothing := func() {}
	path, err := findProgram(d.Type)
	if err != nil {
		return program{}, nothing, fmt.Errorf("fence agent: %w", err)
	}
	in, err := agentInput(d, op, node)
	if err != nil {
		return program{}, nothing, err
	}
	if helper := proc.Getenv(env, "HA_BIN") + "/" + fence.IPMIHelper; canRun(helper) && canRun(fence.IPMITool) {
		hidden, secret := d.WithIPMIHelper(helper)
		in, _ = agentInput(hidden, op, node) // The original has passed the same checks.
		env = append(env, secret...)
	}
	stdin, err := memfile("fence-input")
	if err != nil {
		return program{}, nothing, err
	}
	if _, err = stdin.WriteString(in); err == nil {
		_, err = stdin.Seek(0, 0)
	}
	return program{path: path, env: env, stdin: stdin}, func() { stdin.Close() }, err
}

// canRun refuses a path that an agent would split into words.
func canRun(path string) bool {
	_, err := exec.LookPath(path)
	return err == nil && !strings.ContainsAny(path, " \t\n\\'\"")
}

// agentInput is what an agent reads: name=value lines. The node goes in as "nodename", and its
// plug, or its name, as "port" unless the configuration names a plug itself.
func agentInput(d fence.Device, op fenceOp, node string) (string, error) {
	var in strings.Builder
	action := [...]string{fenceReset: "reboot", fenceStatus: "monitor", fenceList: "list", fenceOff: "off", fenceOn: "on"}[op]
	switch {
	case op == fenceReset && d.StaysOff():
		action = "off"
	case op == fenceStatus && node != "" && d.ChecksPlug():
		action = "status"
	}
	nodename := node
	for _, p := range d.ForAgent(node) {
		if strings.ContainsAny(p.Value, "\n\x00") {
			return "", fmt.Errorf("the parameter %s of %s contains a newline", p.Name, d.Type)
		}
		if p.Name == "action" { // how to reset: off instead of reboot
			if p.Value != "reboot" && p.Value != "off" {
				return "", fmt.Errorf("action=%s of %s would not stop the node: use reboot or off", p.Value, d.Type)
			}
			continue
		}
		if p.Name != "nodename" || node == "" {
			in.WriteString(p.Line())
		} else if p.Value == d.Plug(node) { // pcmk_host_argument=nodename
			nodename = p.Value
		}
	}
	if action == "off" && d.DefersPowerWait() {
		in.WriteString("power_wait=0\n")
	}
	in.WriteString("action=" + action + "\n")
	if node != "" {
		in.WriteString("nodename=" + nodename + "\n")
	}
	return in.String(), nil
}

// fenceDirs is where devices' programs are; tests have some of their own.
var fenceDirs = systemPath

// findProgram looks in the directories of system programs: the daemon's own PATH
// may lack them, and a relative hit must not count.
func findProgram(name string) (string, error) {
	if strings.Contains(name, "/") {
		return "", fmt.Errorf("%q: not a program name", name)
	}
	for d := range strings.SplitSeq(fenceDirs, ":") {
		if p, err := exec.LookPath(d + "/" + name); err == nil {
			return p, nil
		} else if !errors.Is(err, os.ErrNotExist) && !errors.Is(err, exec.ErrNotFound) {
			return "", err
		}
	}
	return "", fmt.Errorf("%s: %w", name, exec.ErrNotFound)
}

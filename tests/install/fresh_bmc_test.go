package install

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
)

// bmcConfig is the lan.conf of ipmi_sim. Its arguments are the address, the control program and the node.
const bmcConfig = `name "bmc"
set_working_mc 0x20
startlan 1
	addr %s 623
	priv_limit admin
	allowed_auths_callback md5
	allowed_auths_user md5
	allowed_auths_operator md5
	allowed_auths_admin md5
	guid 0123456789abcdef0123456789abcdef
endlan
chassis_control "%s chassis %s"
user 2 true "admin" "bmc-secret" admin 10 md5
`

// bmcCommands create a management controller that is a chassis device.
const bmcCommands = `mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02
mc_enable 0x20
`

func (n *node) bmcAddress() string { return fmt.Sprint("203.0.113.", 10+n.number) }

// connectBMC makes the node's BMC reachable or unreachable.
func (n *node) connectBMC(connected bool) error {
	if connected {
		return n.network.run(fmt.Sprintf("ip addr replace %s/32 dev br%d; ip route replace 203.0.113.0/24 dev br%[2]d", n.bmcAddress(), bmcNet))
	}
	return n.network.run(fmt.Sprintf("ip addr flush to %s; ip route replace 203.0.113.0/24 dev br%d", n.bmcAddress(), bmcNet))
}

// startBMC runs OpenIPMI's simulator as the BMC of a node. It switches the node's power with the control program.
func (f *fresh) startBMC(n *node) {
	f.t.Helper()
	f.must(n.connectBMC(true))
	f.must(os.WriteFile(filepath.Join(n.dir, "lan.conf"), fmt.Appendf(nil, bmcConfig, n.bmcAddress(), f.control(), n.name), 0o600))
	f.must(os.WriteFile(filepath.Join(n.dir, "bmc.emu"), []byte(bmcCommands), 0o600))
	// The simulator ends with the shell's input, and therefore also if the test dies.
	cmd := exec.CommandContext(context.Background(), "nsenter", "-t", strconv.Itoa(f.network.holder.Process.Pid), "-n", "sh", "-c",
		`ipmi_sim -n -c lan.conf -f bmc.emu -s "$PWD" >bmc.log 2>&1 & read -r _; kill -KILL $!; wait`)
	cmd.Dir, cmd.SysProcAttr = n.dir, &syscall.SysProcAttr{Setsid: true}
	input, err := cmd.StdinPipe()
	f.must(err)
	f.must(cmd.Start())
	f.t.Cleanup(func() { _ = input.Close(); _ = cmd.Wait() })
}

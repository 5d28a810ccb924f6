package machines

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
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

func (m *Machine) bmcAddress() string {
	return fmt.Sprint("203.0.113.", 10+20*int(m.model.Load())+m.number)
}

// ConnectBMC makes the machine's BMC reachable or unreachable.
func (m *Machine) ConnectBMC(connected bool) error {
	if m.startBMC == nil {
		return fmt.Errorf("%s has no BMC", m.Name())
	}
	if connected {
		return m.lab.Shell(fmt.Sprintf("ip addr replace %s/32 dev br%d; ip route replace 203.0.113.0/24 dev br%[2]d", m.bmcAddress(), ManagementNet))
	}
	return m.lab.Shell(fmt.Sprintf("ip addr flush to %s; ip route replace 203.0.113.0/24 dev br%d", m.bmcAddress(), ManagementNet))
}

// DelayBMC sets the time that the machine's BMC needs to cut the power. The BMC accepts the command at once,
// and reports that the power is on until that time has passed. Nothing cancels the command.
func (m *Machine) DelayBMC(delay time.Duration) { m.bmcDelay.Store(int64(delay)) }

func (m *Machine) fence() error {
	delay := time.Duration(m.bmcDelay.Load())
	if delay == 0 || !m.On() {
		return m.Reset(Fenced)
	}
	m.lab.background.Go(func() error {
		time.Sleep(delay)
		return m.Reset(Fenced)
	})
	return nil
}

// StartBMC runs OpenIPMI's simulator as the BMC of a machine until the end of the test. The simulator switches the power
// with a program from ServeControl. The function start must start a command in the network namespace that has the address.
func StartBMC(t testing.TB, control, name, address string, start func(*exec.Cmd) error) {
	t.Helper()
	dir := filepath.Join(filepath.Dir(control), name)
	must(t, os.MkdirAll(dir, 0o755))
	must(t, os.WriteFile(filepath.Join(dir, "lan.conf"), fmt.Appendf(nil, bmcConfig, address, control, name), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "bmc.emu"), []byte(bmcCommands), 0o600))
	// The simulator ends with the shell's input, and therefore also if the test dies.
	cmd := exec.Command("sh", "-c", `setpriv --pdeathsig KILL ipmi_sim -n -c lan.conf -f bmc.emu -s "$PWD" >bmc.log 2>&1 & read -r _; kill -KILL $!; wait`)
	cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Setsid: true}
	input, err := cmd.StdinPipe()
	must(t, err)
	must(t, start(cmd))
	t.Cleanup(func() { _ = input.Close(); _ = cmd.Wait() })
}

package devnode

import (
	"os"
	"strconv"
	"strings"
)

// Loop is an attached loop device.
type Loop struct {
	Number int
	File   string // as /sys has it: the kernel appends " (deleted)" to a file that was removed
}

// Loops lists the attached loop devices. Each promotion and demotion calls it, so it reads no directory of a device, as a
// glob pattern would.
func Loops() (loops []Loop) {
	devices, _ := os.ReadDir("/sys/block") // Without /sys, none can be found.
	for _, d := range devices {
		number, isLoop := strings.CutPrefix(d.Name(), "loop")
		n, err := strconv.Atoi(number)
		if !isLoop || err != nil {
			continue
		}
		if file, err := os.ReadFile("/sys/block/" + d.Name() + "/loop/backing_file"); err == nil {
			loops = append(loops, Loop{n, strings.TrimSpace(string(file))})
		}
	}
	return loops
}

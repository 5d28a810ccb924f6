package status

import (
	"strconv"

	"example.org/classicha.git/drbdd/replica"
)

// eachDelay calls show with the name and the text of each entry that is set.
func eachDelay(d replica.Delays, show func(name, text string)) {
	for _, f := range [][2]string{{"slow", d.Slow}, {"evicted", d.Evicted}, {"missing", d.Missing}, {"waiting-for", d.WaitsFor}} {
		if f[1] != "" {
			show(f[0], f[1])
		}
	}
}

// delays shows slow and evicted copies as continuation lines of the device.
func (p *statusPrinter) delays(v replica.VolumeView) {
	eachDelay(v.Delays, func(name, text string) {
		p.field(6, name, strconv.Quote(text))
		p.newline()
	})
}

package status

import (
	"fmt"
	"strconv"

	"example.org/classicha.git/drbdd/replica"
)

// decision returns the commands that resolve the blocks which verify marked.
func decision(resource string, v replica.VolumeView) (keepLocal, keepPeer string) {
	object := fmt.Sprintf("%s/%d", resource, v.Vol)
	return replica.KeepLocalCommand(object), replica.KeepPeerCommand(object)
}

// undecided shows a pending decision. The lines have the form and the indentation of a device's continuation
// lines, which programs that parse the status have to accept already.
func (p *statusPrinter) undecided(v replica.VolumeView) {
	if v.Undecided == 0 {
		return
	}
	keepLocal, keepPeer := decision(p.r.View.Name, v)
	p.field(6, "verify-decision", "pending")
	p.field(6, "undecided", fmt.Sprint(v.Undecided*kibPerBit))
	p.newline()
	p.field(6, "keep-local-copy", strconv.Quote(keepLocal))
	p.newline()
	p.field(6, "keep-peer-copy", strconv.Quote(keepPeer))
	p.newline()
}

// undecided adds a member to a device while a decision is pending.
func (j *jsonWriter) undecided(resource string, v replica.VolumeView) {
	if v.Undecided == 0 {
		return
	}
	keepLocal, keepPeer := decision(resource, v)
	j.open("verify-decision", '{')
	j.is("pending", true)
	j.count("undecided", v.Undecided*kibPerBit)
	j.str("keep-local-copy", keepLocal)
	j.str("keep-peer-copy", keepPeer)
	j.close('}')
}

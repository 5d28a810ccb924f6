package replica

type (
	// AbandonIO fails the requests of a volume that wait for I/O to resume. The shell sends it when the
	// device is gone, so no application waits for them; without it they would block the demotion.
	AbandonIO struct{ Vol int }
	// KeepPrimary withdraws the demotions that have not changed the role yet: their callers are gone,
	// and the shell is about to offer the device again.
	KeepPrimary struct{ Vol int }
)

func (AbandonIO) verb()   {}
func (KeepPrimary) verb() {}

// abandonFrozen fails all frozen requests. The blocks of a write that reached a disk were marked out of
// sync when the write was frozen.
func (v *volume) abandonFrozen() {
	qs := v.app.frozen
	v.app.frozen = nil
	for _, q := range qs {
		q.frozen = false
		q.answerWrite(EIO)
	}
}

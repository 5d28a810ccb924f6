package daemon

import (
	"fmt"
	"runtime"
	"testing"
)

func TestReadingSettingsAllocatesLinearly(t *testing.T) {
	const resources = 3000
	var text []byte
	for i := range resources {
		text = fmt.Appendf(text, "scrub r%d every=1d\nsnapshot-store r%[1]d /s%[1]d 20M\nsnapshot r%[1]d every=1h keep=2h\n", i)
	}
	var before, after runtime.MemStats
	settings := DefaultSettings()
	runtime.ReadMemStats(&before)
	_, err := ReadSettings("drbdd.cf", text, &settings)
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / resources; err != nil || each > 30<<10 {
		t.Errorf("got %v, and %d bytes for each resource", err, each)
	}
	if changed := settings; changed.Set("scrub", "new every=1d") != nil || settings.scrubs.Every("new") != 0 {
		t.Error("a copy cannot be changed independently")
	}
}

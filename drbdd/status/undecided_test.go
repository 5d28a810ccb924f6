package status

import (
	"encoding/json"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

func TestPendingDecisionIsShown(t *testing.T) {
	r := control.Resource{View: replica.View{Name: "r0", Role: wire.Primary,
		Volumes: []replica.VolumeView{{Role: wire.Primary, Disk: wire.UpToDate, HasDisk: true, OOS: 2, Undecided: 2}}}}
	var text, doc strings.Builder
	Status(&text, r, Options{})
	want := `r0 role:Primary
  disk:UpToDate
      verify-decision:pending undecided:8
      keep-local-copy:"drbdadm invalidate-remote --reset-bitmap=no r0/0"
      keep-peer-copy:"drbdadm invalidate --reset-bitmap=no r0/0"

`
	if text.String() != want {
		t.Errorf("status is\n%s\nwant\n%s", &text, want)
	}

	var got []struct {
		Devices []struct {
			Decision map[string]any `json:"verify-decision"`
		}
	}
	if err := JSON(&doc, []control.Resource{r}); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(doc.String()), &got); err != nil {
		t.Fatal(err)
	}
	if d := got[0].Devices[0].Decision; d["undecided"] != 8.0 || d["keep-peer-copy"] != "drbdadm invalidate --reset-bitmap=no r0/0" {
		t.Errorf("JSON has %v", d)
	}

	if m := Metrics([]control.Resource{r}, "8.4.11", "test"); !strings.Contains(m, `drbd_device_verify_undecided_bytes{name="r0",volume="0",minor="0"} 8192`) {
		t.Errorf("the metrics lack the undecided bytes:\n%s", m)
	}
}

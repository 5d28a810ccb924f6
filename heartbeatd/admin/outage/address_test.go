package outage

import (
	"errors"
	"os"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestDrillFindsAddressInParameterFile(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(os.MkdirAll(dir+"/conf/OCF/IPaddr2", 0o700), os.WriteFile(dir+"/conf/OCF/IPaddr2/v", []byte("ip=192.0.2.10\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if ip, _ := AddressOf(cluster.GroupView{Home: "a", Resources: []string{"web", "OCF::IPaddr2::v"}}, dir); ip.String() != "192.0.2.10" {
		t.Errorf("got %v", ip)
	}
}

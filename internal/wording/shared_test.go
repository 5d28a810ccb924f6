package wording

import "testing"

func TestTextsBetweenTheDaemonsAreAsReleased(t *testing.T) {
	for got, released := range map[string]string{
		WaitsForDisk: "the local disk", WaitsForPeer: "the peer", WaitsForBoth: "the local disk and the peer",
		WaitsForRecord: "the record of the disk failure in the state directory",
	} {
		if got != released {
			t.Errorf("got %q, but earlier releases send and expect %q", got, released)
		}
	}
}

package media_test

import "testing"

// A medium goes on through a rename, and can be opened by an alternative name.
func TestMediaFollowRenamesAndAlternativeNames(t *testing.T) {
	for name, spec := range udpSpecs(1) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b := cable(t)
			peer := udpSpecs(2)[name]
			spec.Enter, peer.Enter, peer.Interface = a.Do, b.Do, "a-name-beyond-15-bytes"
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			link, err := b.Netlink().LinkByName("eth0")
			must(err)
			must(b.Netlink().LinkAddAltName(link, peer.Interface))
			ours, oursGot, log := start(t, spec)
			theirs, theirsGot, _ := start(t, peer)

			link, err = a.Netlink().LinkByName("eth0")
			must(err)
			a.Down(t, "eth0")
			must(a.Netlink().LinkSetName(link, "lan0"))
			ours.Send([]byte("this makes the medium check its interface"))
			a.Up(t, "lan0")
			keepSending(t, ours, theirsGot, "there")
			keepSending(t, theirs, oursGot, "back")
			if log.count("is gone") > 0 {
				t.Errorf("the medium gave up its interface: %q", log.all())
			}
		})
	}
}

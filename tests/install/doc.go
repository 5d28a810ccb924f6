// Package install tests the packages that "make packages" builds: their installation, upgrade and removal
// on a clean Debian system, and the clusters that the manual builds from them.
//
// Package machines provides the systems; see docs/internals/machines.md. They are normally copied from
// the host. INSTALL_ROOT=FILE.tar uses an archive from debootstrap or mmdebstrap instead:
//
//	mmdebstrap --variant=minbase --include=adduser,iproute2,mount bookworm root.tar
//	INSTALL_ROOT=$PWD/root.tar go test -v ./tests/install
package install

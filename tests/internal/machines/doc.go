// Package machines installs Debian systems in directories and boots them with systemd in namespaces.
//
// A [System] is a root file system that does not run. A [Lab] is a network with any number of
// [Machine]s, each of which boots its own copy of a System. A [Site] is the lab of the recipes and
// the playground: two nodes with disks and BMCs, a gateway and a client.
//
//	machines.Require(t)
//	image := machines.NewServerImage(t, machines.BuildPackages(t, ""), "postgresql")
//	site := machines.NewSite(t, image, machines.SiteOptions{})
//	site.Machine("serv-a").Must(t, "pg_isready")
//
// TestMain must call [Isolate] first. See docs/internals/machines.md.
package machines

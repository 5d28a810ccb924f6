// Package metrics makes the numbers that Prometheus reads of a cluster.View: under the names and labels of
// ha_cluster_exporter where it has one for the same thing, so that its boards of Grafana show our clusters, and under
// heartbeat_ where it has none.
//
//	View after View ── History.See ── View with what was ── Text ── the page of the daemon, hb_mon --metrics
package metrics

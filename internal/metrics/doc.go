// Package metrics collects the samples of a program's table of metrics, for Prometheus' encoder.
//
//	[]Family, the table of a program ── New ── Text.Add ... Text.String ──┬─ page.Page, for Prometheus
//	                                                                     └─ a command, for node_exporter's textfile collector
//
// It uses no registry of client_golang, which would sort the labels, and refuse a scrape for one repeated sample.
package metrics

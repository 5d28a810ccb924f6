// Package convert makes the files of heartbeat from the configuration of another cluster program.
//
//	sources -> a parser for each format -> Cluster -> ha.cf, haresources, haext.cf
//
// Cluster is the model in the middle: nodes, links, resources with their operations, groups, constraints, fencing, in
// the terms of Pacemaker, which the others fit into. A parser puts there what it reads, and into Left what it cannot.
// The writer merges what has to run together into lines of haresources. Whatever is not converted becomes a comment
// with its line and the consequence, and so does a line that our own parser would refuse. Dropping a word is not the
// default: ledger.go reports what no parser has taken, and audit.go what the writer has no rule for.
//
// Text stays text: a value that a file could not hold as the one word that it is goes into a file of its own, or is left.
// Remarks name things and never repeat values that may be secret. The package is pure.
package convert

//go:build mutations

package cluster

// mutationsEnabled is true in this build, in which tests can disable one safety rule at a time. Never ship it.
const mutationsEnabled = true

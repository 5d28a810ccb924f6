//go:build !mutations

package cluster

// mutationsEnabled is false in an ordinary build, so no safety rule can be disabled.
const mutationsEnabled = false

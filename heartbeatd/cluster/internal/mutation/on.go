//go:build mutations

package mutation

// Enabled is true in this build, in which tests can disable one safety rule at a time. Never ship it.
const Enabled = true

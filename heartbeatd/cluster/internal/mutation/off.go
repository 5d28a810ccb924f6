//go:build !mutations

package mutation

// Enabled is false in an ordinary build, so no safety rule can be disabled.
const Enabled = false

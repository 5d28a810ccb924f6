// Package rules holds tests about the project itself: which packages are pure, what
// a pure package may use, and which packages must not import each other.
package rules

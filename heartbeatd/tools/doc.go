// Package tools has the commands of heartbeatd, one function each; heartbeatd/main.go chooses by name.
package tools

package tools

import "example.org/classicha.git/heartbeatd/resource"

// AgentOf is [resource.AgentOf] under its released name.
func AgentOf(word string) string { return resource.AgentOf(word) }

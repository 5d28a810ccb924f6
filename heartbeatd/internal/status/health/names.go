package health

import (
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
)

// A text that says "here" points to the wrong machine when it is read on the peer, in a monitoring system or in a mail.
// Such texts also come from scripts, from drbdd and from older releases, so the names are put in where a text travels.

var (
	ownWords  = regexp.MustCompile(`(^|[ (])([Tt]his (?:node|host|machine|disk)|the local disk|here)($|[ ,;:)']|\.(?: |$))`)
	peerWords = regexp.MustCompile(`\b[Tt]he peer($|[ ,;:.)'])`)
	peerDisk  = regexp.MustCompile(`, the other ([A-Z])`)
)

// NameNode replaces the words by which a text refers to the node that wrote it.
func NameNode(text, node string) string {
	return ownWords.ReplaceAllStringFunc(text, func(match string) string {
		m, name := ownWords.FindStringSubmatch(match), node
		if m[2] == "here" {
			name = "on " + node
		} else if strings.HasSuffix(m[2], "disk") {
			name = "the disk of " + node
		}
		return m[1] + name + m[3]
	})
}

func namePeer(text, peer string) string {
	return peerDisk.ReplaceAllString(peerWords.ReplaceAllString(text, peer+"${1}"), ", the disk of "+peer+" ${1}")
}

// peerOf returns the name of a node's peer, or a description if the cluster is not a pair.
func peerOf(v cluster.View, node string) string {
	others := slices.DeleteFunc(slices.Clone(v.Nodes), func(n cluster.NodeView) bool { return n.Type == "ping" || n.Name == node })
	if len(others) == 1 {
		return others[0].Name
	}
	return node + "'s peer"
}

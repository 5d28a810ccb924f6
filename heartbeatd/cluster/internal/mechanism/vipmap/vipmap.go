// Package vipmap finds a virtual IP that is on two nodes while one of them is in maintenance mode. The state of a group
// says nothing then, because the operator may have moved it by hand. So the nodes report which virtual IPs they really have.
package vipmap

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Field is a bitmap of the virtual IPs that a node has, over all resources in the order of haresources. Each hex digit
// stands for four resources, the first in its lowest bit. It is only sent while a node is in maintenance mode.
const Field = "hbd_vips"

const digits = "0123456789abcdef"

// Cluster is what a Map can find out.
type Cluster interface {
	Alive(node int) bool
	InMaintenance(node int) bool
	// Manages reports that another node runs the group outside maintenance mode.
	Manages(node, group int) bool
}

// Map holds the virtual IPs of all nodes.
type Map struct {
	*model.Layout
	cluster Cluster
	first   []int    // by group: the bit of its first resource; one more entry has the number of bits
	bitmaps []string // by node; "" if unknown
}

// New returns a Map that knows nothing yet.
func New(layout *model.Layout, cluster Cluster) *Map {
	m := &Map{Layout: layout, cluster: cluster, first: []int{0}, bitmaps: make([]string, len(layout.Nodes))}
	for g, group := range layout.Groups {
		m.first = append(m.first, m.first[g]+len(group.Resources))
	}
	return m
}

// Set replaces the virtual IPs of this node.
func (m *Map) Set(present []model.ResourceAt) {
	bitmap := make([]byte, m.first[len(m.Groups)]/4+1)
	for _, r := range present {
		bit := m.first[r.Group] + r.Resource
		bitmap[bit/4] |= 1 << (bit % 4)
	}
	for i, d := range bitmap {
		bitmap[i] = digits[d]
	}
	m.bitmaps[m.Self] = string(bitmap)
}

// Receive takes a peer's bitmap. It means nothing unless both nodes have the same haresources.
func (m *Map) Receive(node int, bitmap string, sameGroups bool) {
	if !sameGroups {
		bitmap = ""
	}
	m.bitmaps[node] = bitmap
}

// PeerRestarted discards what the previous incarnation of a node has sent.
func (m *Map) PeerRestarted(node int) { m.bitmaps[node] = "" }

// ToSend returns the value of Field, or "" if no node is in maintenance mode.
func (m *Map) ToSend() string {
	if m.cluster.InMaintenance(m.Self) || slices.ContainsFunc(m.Others, m.cluster.InMaintenance) {
		return m.bitmaps[m.Self]
	}
	return ""
}

// Sharing returns the nodes that have a virtual IP of group g together with another node. A name can occur more than once.
func (m *Map) Sharing(g int) (names []string) {
	if m.ToSend() == "" {
		return nil
	}
	for bit := m.first[g]; bit < m.first[g+1]; bit++ {
		if nodes := m.holders(g, bit); len(nodes) > 1 && slices.ContainsFunc(nodes, m.cluster.InMaintenance) {
			for _, node := range nodes {
				names = append(names, m.Nodes[node])
			}
		}
	}
	return names
}

// holders returns the live nodes that have one virtual IP. A peer that sends no bitmap has it if it manages the group.
func (m *Map) holders(g, bit int) (nodes []int) {
	for node, bitmap := range m.bitmaps {
		if node != m.Self && !m.cluster.Alive(node) {
			continue
		}
		if hasBit(bitmap, bit) || (bitmap == "" && m.cluster.Manages(node, g)) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

func hasBit(bitmap string, i int) bool {
	return i/4 < len(bitmap) && max(strings.IndexByte(digits, bitmap[i/4]), 0)&(1<<(i%4)) != 0
}

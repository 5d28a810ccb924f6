package verbs

import (
	"testing"
	"testing/synctest"
)

func TestMove(t *testing.T) {
	scenario{world: pair, node: "a", line: "move web b -y", check: runs("web", "b")}.explore(t)
}

func TestMoveRefusesADeadNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		w.Nodes["b"].StopDaemon()
		refused(t, w, "a", "move web -y", "b is not active")
	})
}

func TestRestart(t *testing.T) {
	scenario{world: pair, node: "b", line: "restart db -y", check: runs("db", "a")}.explore(t)
}

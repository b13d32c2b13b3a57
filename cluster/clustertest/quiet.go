package clustertest

import (
	"duva/actor/sim"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
)

// StartQuiet starts a cluster without faults and clients, and runs it until it is at rest. All servers get the flags.
func StartQuiet(bare *nodetest.World, p Plan, flags ...string) *World {
	w := newWorld(bare, p)
	for _, s := range w.servers {
		s.flags = flags
		s.start()
	}
	w.until(restWithin, w.unrest)
	return w
}

// Server returns the machine and the node of a server, for clients that the test drives itself.
func (w *World) Server(number int) (*sim.Node, *node.Node) {
	s := w.servers[number]
	return s.host, s.member.Node
}

// CompareReplicas waits until the cluster is at rest, and fails the run if the replicas of a shard differ.
func (w *World) CompareReplicas() { w.compare() }

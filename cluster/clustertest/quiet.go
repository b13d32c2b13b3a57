package clustertest

import (
	"testing"
	"time"

	"duva/cluster/level"
	"duva/cluster/node/nodetest"
	"duva/cluster/tests/releasetest"
)

// This file supports tests outside package cluster that drive their own clients and faults.

// StartQuiet starts a cluster with no faults or clients, and runs it until it is at rest. flags are passed to every
// server.
func StartQuiet(bare *nodetest.World, p Plan, flags ...string) *World {
	w := newWorld(bare, p)
	for _, s := range w.servers {
		s.flags = flags
		if p.Upgrades {
			s.level = level.Newest - 1
		}
		s.start()
	}
	w.until(restWithin, w.unrest)
	return w
}

// Dial opens a nodetest.World.Socket to a server, unless the server is down. It calls lost when the process ends.
func (w *World) Dial(number int, delay func() time.Duration, arrived, lost func()) (_ nodetest.Socket, up bool) {
	s := w.servers[number]
	if !s.up {
		return nodetest.Socket{}, false
	}
	socket := w.Socket(s.host, s.member.Node, delay, arrived)
	s.lines = append(s.lines, &line{to: s, line: socket.Line, orphan: func(string) { lost() }})
	return socket, true
}

// Terminate sends SIGTERM to a server. Shortly after it exits, it restarts with the newest release.
func (w *World) Terminate(number int) {
	w.servers[number].level = 0
	w.servers[number].terminate()
}

// Kill crashes a server's process, like kill -9.
func (w *World) Kill(number int) { w.servers[number].crash(false) }

// Revive restarts a server after Kill, with either its old disk or an empty one.
func (w *World) Revive(number int, empty bool) {
	s := w.servers[number]
	if empty {
		s.newDisk(nil)
	}
	s.replaced = empty || w.Plan.Volatile
	s.start()
}

// Hamper adds a delay to each of a server's fsyncs, and limits its inbound bandwidth to linkRate bytes per second.
// Passing 0 removes the delay or the limit.
func (w *World) Hamper(number int, sync time.Duration, linkRate int) {
	s := w.servers[number]
	s.slow, s.inlet.rate = sync, bandwidth(linkRate)
}

// Unready returns the reason why a server is not ready, or "" if it is. Unlike /readyz, it only checks that the process
// is running and not stopping, and that Member.Obstacle reports nothing.
func (w *World) Unready(number int) string {
	s := w.servers[number]
	if !s.up || s.stopping() {
		return "it has yet to start"
	}
	return s.member.Obstacle()
}

// CompareReplicas waits until the cluster is at rest, and fails the run if the replicas of a shard differ.
func (w *World) CompareReplicas() {
	w.until(restWithin, w.unrest) // a split may still change the shards
	w.compare()
}

// LastRelease returns the path of the previous release's binary.
func LastRelease(t testing.TB) string { return releasetest.Program(t, releasetest.Last) }

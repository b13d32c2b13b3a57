package clustertest

import (
	"testing"
	"time"

	"duva/cluster/internal/level"
	"duva/cluster/internal/tests/releasetest"
	"duva/cluster/node/nodetest"
)

// This file serves tests outside of package cluster, which drive the clients and the faults themselves.

// StartQuiet starts a cluster without faults and clients, and runs it until it is at rest. All servers get the flags.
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

// Dial is nodetest.World.Socket for a server, unless that is down. It calls lost when the process ends.
func (w *World) Dial(number int, delay func() time.Duration, arrived, lost func()) (_ nodetest.Socket, up bool) {
	s := w.servers[number]
	if !s.up {
		return nodetest.Socket{}, false
	}
	socket := w.Socket(s.host, s.member.Node, delay, arrived)
	s.lines = append(s.lines, &line{to: s, line: socket.Line, orphan: func(string) { lost() }})
	return socket, true
}

// Terminate sends SIGTERM to a server. Soon after its end, it starts with the newest release.
func (w *World) Terminate(number int) {
	w.servers[number].level = 0
	w.servers[number].terminate()
}

// Kill ends the process of a server like kill -9.
func (w *World) Kill(number int) { w.servers[number].crash(false) }

// Revive starts a server after Kill, with its disk or an empty one.
func (w *World) Revive(number int, empty bool) {
	s := w.servers[number]
	if empty {
		s.newDisk(nil)
	}
	s.replaced = empty || w.Plan.Volatile
	s.start()
}

// Hamper adds a time to each sync of a server, and limits the bytes per second that it receives. 0 ends either.
func (w *World) Hamper(number int, sync time.Duration, linkRate int) {
	s := w.servers[number]
	s.slow, s.inlet.rate = sync, bandwidth(linkRate)
}

// Unready returns the reason why a server is not ready, as /readyz does, or "".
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

// LastRelease returns the path of the program of the last release.
func LastRelease(t testing.TB) string { return releasetest.Program(t, releasetest.Last) }

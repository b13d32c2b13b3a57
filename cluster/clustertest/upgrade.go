package clustertest

import (
	"slices"
	"strconv"
	"time"

	"duva/cluster/internal/level"
)

// Labels.
const (
	levelOrdered = "upgrade: next level ordered"
	levelRaised  = "upgrade: level raised"

	compressedLoad = "compressed snapshot installed"
)

// planUpgrade starts the first servers with the level before the newest, and upgrades them during the faults. No server
// may have started yet.
func (w *World) planUpgrade() {
	if !w.Plan.Upgrades || w.Plan.Volatile || w.Plan.Faults == 0 {
		return
	}
	for _, s := range w.servers {
		s.level = level.Newest - 1
	}
	w.After(w.upTo(w.Plan.Duration/2), w.continueUpgrade)
	w.After(w.upTo(w.Plan.Duration), w.strikeSnapshot)
	if w.Plan.Corrupts {
		w.After(w.Plan.Duration-time.Millisecond, w.upgradeForRepairs)
	}
}

// continueUpgrade upgrades the next server, or else raises the level. If the faults end first, the levels stay mixed.
func (w *World) continueUpgrade() {
	if w.healing || w.labels[levelRaised] > 0 {
		return
	}
	w.After(50*time.Millisecond+w.upTo(300*time.Millisecond), w.continueUpgrade)
	next := slices.IndexFunc(w.servers, func(s *server) bool { return s.level != 0 })
	if next < 0 {
		w.sometimes(levelOrdered)
		w.order(w.anyServer(), func(reply string) {
			if reply == "+OK" {
				w.sometimes(levelRaised)
				w.After(w.upTo(200*time.Millisecond), w.strikeSnapshot)
			}
		}, "LEVEL", strconv.Itoa(level.Newest))
		return
	}
	// A server that is no member yet might create the cluster with its new level.
	if s := w.servers[next]; s.up && s.member.Audit().Topology.Version > 0 {
		s.upgrade()
	}
}

// upgrade gives the server the newest release, and restarts it if it runs.
func (s *server) upgrade() {
	s.level = 0
	if s.up {
		s.w.struck(s, "upgraded")
		s.crash(false)
		s.start()
	}
}

// upgradeForRepairs upgrades the remaining servers when the faults end. Only replicas of one release are compared (see
// raft.Options.Release), so a corrupted one could not be repaired otherwise.
func (w *World) upgradeForRepairs() {
	for _, s := range w.servers {
		if s.level != 0 {
			s.upgrade()
		}
	}
}

// strikeSnapshot lets a server that compresses take snapshots, and ends its process meanwhile or soon after.
func (w *World) strikeSnapshot() {
	i := slices.IndexFunc(w.servers, (*server).compressesAll)
	if i < 0 || w.healing {
		return
	}
	s := w.servers[i]
	w.send(s, func(string) {}, "BGREWRITEAOF")
	w.After(w.upTo(20*time.Millisecond+20*w.Plan.SyncMax), func() {
		if s.up && !w.healing {
			s.crash(w.OneIn(2))
			s.startLater()
		}
	})
}

// compressesAll reports whether the present process compresses each value.
func (s *server) compressesAll() bool {
	return s.w.Plan.Compresses && (s.w.Seed()/3+uint64(s.number+s.lives))%3 == 0
}

// noteCompressedLoad checks and counts a line of the log, if it reports a snapshot with compressed values.
func (s *server) noteCompressedLoad(message string) {
	w := s.w
	if message != "loaded a snapshot with compressed values" {
		return
	}
	if s.level != 0 && s.level < level.CompressedSnapshots {
		w.Failf("%s knows only level %d, but has %s", s.name, s.level, message)
	}
	w.sometimes(compressedLoad)
	if !s.compressesAll() {
		w.sometimes(compressedLoad + " without compression")
	}
	if s.lives == 1 || w.Plan.Volatile {
		w.sometimes(compressedLoad + " in an empty node")
	}
	if w.labels[levelOrdered] > 0 {
		w.sometimes(compressedLoad + " after an upgrade")
	}
}

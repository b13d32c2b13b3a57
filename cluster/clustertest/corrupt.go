package clustertest

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"duva/cache"
	"duva/raft"
)

// We corrupt a replica by planting a key that no log entry wrote, in a database that no client uses. All client checks
// therefore remain valid during the repair, and two replicas may differ by exactly that key.
const (
	plantedDB    = 9
	plantedKey   = "planted"
	plantedValue = "by a fault"
)

// healWithin allows enough time for several repairs of one replica, including the pauses between them.
const healWithin = 5 * time.Minute

// corruption holds the state of the corruption fault.
type corruption struct {
	period   time.Duration // interval between a group's replica comparisons; 0 for the default
	expected []raft.Group  // groups whose replicas may differ, as may those of groups split from them
	hash     uint64        // hash of the planted key, or 0 if there is none
}

// planCorruption makes replica comparisons frequent enough to overlap with the other faults. It also schedules
// corruptions if the plan asks for them.
func (w *World) planCorruption() {
	w.corruption.period = 200*time.Millisecond + w.upTo(2*time.Second)
	if w.Plan.Faults == 0 || !w.Plan.Corrupts {
		return
	}
	for range 1 + w.Rand.IntN(2) {
		w.After(w.upTo(w.Plan.Duration), w.strikeReplica)
	}
}

// strikeReplica corrupts a replica as soon as it finds a complete one, unless the fault phase ends first.
func (w *World) strikeReplica() {
	if w.healing {
		return
	}
	if !w.corrupt(w.anyServer(), plantedDB, plantedKey, plantedValue) {
		w.After(10*time.Millisecond, w.strikeReplica)
		return
	}
	var planted cache.Items
	planted.Add(plantedDB, []byte(plantedKey), []byte(plantedValue), 0)
	w.corruption.hash = planted.State()
}

// corrupt sets a key on s only. It returns false if s does not currently have a complete replica of the key's shard.
func (w *World) corrupt(s *server, db int, key, value string) bool {
	if !s.up || s.member == nil {
		return false
	}
	shard := s.member.Node.Layout().Shard(s.w.slotOf(key))
	g := raft.Group(shard + 1)
	if s.report(g).View.Self == 0 || !s.member.Node.AuditCorrupt(db, key, value) {
		return false
	}
	w.struck(s, "replica corrupted")
	w.corruption.expected = append(w.corruption.expected, g)
	return true
}

// alike reports whether two shard hashes are equal, apart from the planted key.
func (c *corruption) alike(a, b uint64) bool { return a == b || a-b == c.hash || b-a == c.hash }

// checkAlarm checks a server log record against raft:S14: replicas may only differ where the test has corrupted one.
// Without this check, an automatic repair could hide a bug.
func (s *server) checkAlarm(r *slog.Record) {
	if !strings.HasPrefix(r.Message, "replicas differ") {
		return
	}
	r.Attrs(func(a slog.Attr) bool {
		g, ok := a.Value.Any().(raft.Group)
		if ok && !slices.ContainsFunc(s.w.corruption.expected, func(of raft.Group) bool { return s.descends(g, of) }) {
			s.w.Failf("raft:S14: nothing has corrupted group %d, but %s logs: %s", g, s.name, r.Message)
		}
		return !ok
	})
}

// descends reports whether group g is the same as ancestor, or was created from it by splits.
func (s *server) descends(g, ancestor raft.Group) bool {
	if g <= ancestor {
		return g == ancestor
	}
	children := s.member.Node.Layout().Children(int(ancestor) - 1)
	return slices.ContainsFunc(children, func(child int) bool { return s.descends(g, raft.Group(child+1)) })
}

// awaitRepairs waits until either no replica has the planted key or all of them do, which happens if a leader has
// spread it in a snapshot. If exactly half of the replicas have it, the leader must report the dispute.
func (w *World) awaitRepairs() {
	if w.corruption.hash == 0 {
		return
	}
	w.until(healWithin, func() string {
		if why := w.unsettled() + w.uneven(); why != "" {
			return why
		}
		return w.unrepaired(w.topology().Layout().Shard(w.slotOf(plantedKey)))
	})
}

// unrepaired explains why the repair of a shard at rest is unfinished, or returns "" if it is done.
func (w *World) unrepaired(shard int) string {
	g := raft.Group(shard + 1)
	leader := w.leader(g)
	holders, state := w.holders(leader.report(g)), leader.member.Node.AuditState(shard, &w.items)
	others := 0
	for _, s := range holders {
		if s.report(g).View.Odd || s.appliedIn(shard) == 0 {
			return s.name + " has yet to be rebuilt"
		}
		if s.member.Node.AuditState(shard, &w.items) != state {
			others++
		}
	}
	if others == 0 || 2*others == len(holders) && leader.report(g).View.Disputed {
		return ""
	}
	return fmt.Sprintf("%d of %d replicas of shard %d differ from the leader", others, len(holders), shard)
}

// corruptionIsDisputed reports whether the replicas of the planted key's shard still differ, with no majority either
// way.
func (w *World) corruptionIsDisputed() bool {
	g := raft.Group(w.topology().Layout().Shard(w.slotOf(plantedKey)) + 1)
	return w.corruption.hash != 0 && w.leader(g).report(g).View.Disputed
}

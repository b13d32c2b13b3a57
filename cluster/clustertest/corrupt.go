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

// A corrupted replica has one key that no entry has written, in a database that no client uses. So all checks of the
// clients stay in force during its repair, and two replicas may differ by exactly that key.
const (
	plantedDB    = 9
	plantedKey   = "planted"
	plantedValue = "by a fault"
)

// healWithin is the time for some repairs of one replica, with their pauses.
const healWithin = 5 * time.Minute

// corruption is the state of that fault.
type corruption struct {
	period   time.Duration // between two comparisons of a group; 0: the default
	expected []raft.Group  // the groups whose replicas may differ, and so may their descendants
	hash     uint64        // of the planted key; 0: there is none
}

// planCorruption lets comparisons meet the other faults, and corrupts replicas if the plan says so.
func (w *World) planCorruption() {
	w.corruption.period = 200*time.Millisecond + w.upTo(2*time.Second)
	if w.Plan.Faults == 0 || !w.Plan.Corrupts {
		return
	}
	for range 1 + w.Rand.IntN(2) {
		w.After(w.upTo(w.Plan.Duration), w.strikeReplica)
	}
}

// strikeReplica corrupts a replica as soon as it finds a complete one, unless the faults end before.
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

// corrupt sets a key on one server alone. It returns false if that has no complete replica of the key's shard now.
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

// alike reports whether two hashes of a shard are equal but for the planted key.
func (c *corruption) alike(a, b uint64) bool { return a == b || a-b == c.hash || b-a == c.hash }

// checkAlarm checks raft:S14 for a line of the log: replicas differ only where the test has corrupted one. Otherwise
// a repair could hide a bug.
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

// descends reports whether a group is the group of a shard, or has come from it by splits.
func (s *server) descends(g, of raft.Group) bool {
	if g <= of {
		return g == of
	}
	children := s.member.Node.Layout().Children(int(of) - 1)
	return slices.ContainsFunc(children, func(child int) bool { return s.descends(g, raft.Group(child+1)) })
}

// awaitRepairs waits until no replica has the planted key, or all have it, which happens if a leader has passed it on
// in a snapshot. If exactly half of them have it, the leader must say so.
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

// unrepaired returns the reason why the repairs of a shard at rest have not ended, or "".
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

// corruptionIsDisputed reports whether the replicas of the planted key's shard still differ, without a majority.
func (w *World) corruptionIsDisputed() bool {
	g := raft.Group(w.topology().Layout().Shard(w.slotOf(plantedKey)) + 1)
	return w.corruption.hash != 0 && w.leader(g).report(g).View.Disputed
}

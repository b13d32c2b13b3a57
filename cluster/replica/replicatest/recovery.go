package replicatest

import (
	"slices"
	"time"

	"duva/raft"
)

// The checks in this file concern recovery (raft:I26). They run after all faults have ended, so a slow group has no
// excuse. They find budgets, queues and timers that an earlier fault has left in a wrong state.

const (
	healthyWithin = time.Second             // for a transfer and a write in a world without faults
	writesWithin  = 2500 * time.Millisecond // with two faults, of which one may need an election
	writesOnMost  = 6 * time.Second         // by then a full disk has used up the segments prepared for the log
)

// stint is a period in which a replica leads its group and commits a write.
type stint struct {
	group   raft.Group
	to      raft.ReplicaID
	asked   *op           // the transfer to the replica; nil: not requested yet
	wrote   *op           // the write under this leader
	began   time.Duration // -1: not yet
	refused time.Duration // how long a member has refused writes since then
}

// stintLook is the interval between two looks at the stints.
const stintLook = 5 * time.Millisecond

// shortLogs reports whether the elections of all groups alone nearly fill the logs, so that writes are often refused.
func (w *World) shortLogs() bool { return w.Plan.LogMax < int64(w.Plan.Groups)*(32<<10) }

// allLead makes each voter of each group lead once and commit a write, for all groups at the same time. It skips worlds
// with short logs.
func (w *World) allLead() {
	if w.shortLogs() {
		return
	}
	left := make([][]stint, len(w.ghosts))
	for g := range w.ghosts {
		if l := w.leader(raft.Group(g)); l != nil {
			for _, m := range l.ghosts[g].m.Configuration().Members {
				if m.Voter {
					left[g] = append(left[g], stint{group: raft.Group(g), to: m.Replica, began: -1})
				}
			}
		}
	}
	for busy := true; busy && w.fault == ""; w.run(stintLook) {
		busy = false
		for g := range left {
			if len(left[g]) > 0 && w.leads(&left[g][0]) {
				left[g] = left[g][1:]
			}
			busy = busy || len(left[g]) > 0
		}
	}
}

// leads continues a stint, and reports whether it is complete. Time in which a member refuses writes because its log is
// too long does not count: checkLogs has its own limit for that.
func (w *World) leads(s *stint) bool {
	if s.began < 0 {
		s.began = w.now()
	}
	if w.refuses(s.group) {
		s.refused += stintLook
	}
	if took := w.now() - s.began - s.refused; took > healthyWithin || s.refused > cleanWithin {
		w.Failf("raft:I26: group %d: replica %x has not taken over and written within %v, and %v in which logs were too long: %s%s", s.group, s.to, took, s.refused, w.views(s.group), w.overfull())
	}
	switch l := w.leader(s.group); {
	case l == nil || !l.view(s.group).Settled:
	case l.view(s.group).Self != s.to:
		if s.asked == nil || s.asked.result != 0 {
			s.asked = w.transfer(l, s.group, s.to)
		}
	case s.wrote == nil || s.wrote.result != 0 && s.wrote.result != raft.Committed:
		s.wrote = w.put(l, s.group)
	}
	return s.wrote != nil && s.wrote.result == raft.Committed
}

// refuses reports whether a member of the group refuses writes.
func (w *World) refuses(g raft.Group) bool { return w.refusesBeside(nil, g) }

// refusesBeside is refuses for all nodes but one.
func (w *World) refusesBeside(one *node, g raft.Group) bool {
	return slices.ContainsFunc(w.nodes, func(n *node) bool { return n != one && n.view(g).Self != 0 && n.view(g).Refuses })
}

// put writes to a key that no client uses.
func (w *World) put(n *node, g raft.Group) *op {
	op := &op{node: n, group: g, of: raft.OfProposal, kind: setOp, key: uint16(w.lastOp) | 1<<15, value: 1}
	if !w.submit(op) {
		op.result = raft.NotExecuted
	}
	return op
}

// twoFaults fills or blocks a leader's disk while one of its followers is dead, and does so twice. Another replica must
// take over and commit writes, equally fast both times. With three voters the disk is only filled, not blocked: a full
// disk still has space for votes and some entries.
func (w *World) twoFaults() {
	g := raft.Group(w.faults.IntN(len(w.ghosts)))
	for range 2 {
		w.until(func() bool { return !w.refuses(g) }, cleanWithin) // one full disk at a time
		l := w.leader(g)
		if l == nil || w.fault != "" {
			return
		}
		full, c := w.faults.IntN(2) == 0, l.ghosts[g].m.Configuration()
		room := w.Plan.SegmentBytes >= max(64<<10, int64(w.Plan.Groups)*(32<<10)) // all groups write to the log
		if voters := votersOf(c); voters < 3 || voters < 5 && !(full && room) || w.shortLogs() {
			return
		}
		dead := l
		for dead == l {
			dead = w.nodes[c.Members[w.faults.IntN(len(c.Members))].Node[0]-1]
		}
		w.sometimes("two faults at a time")
		dead.absent = true
		dead.kill("killed", false)
		dead.endNow()
		w.run(time.Duration(w.faults.Int64N(int64(400 * time.Millisecond))))
		if full {
			l.weather.full = true
		} else {
			l.weather.stall = 5 * time.Second
		}
		w.writesOn(g, l)
		l.weather.full, dead.absent = false, false
		dead.start()
		w.repairAll() // the start may have found damage from an earlier fault
		w.comeToRest(" after two faults")
	}
}

// writesOn writes until another node than old leads and has committed a write. It fails if the time between two
// committed writes exceeds writesWithin. It ends after writesOnMost: under a weak fsync policy a slow sync delays no
// writes, so the old leader may stay.
func (w *World) writesOn(g raft.Group, old *node) {
	var open []*op
	end := w.now() + writesOnMost
	for last := w.now(); w.fault == "" && w.now() < end; w.run(20 * time.Millisecond) {
		if i := slices.IndexFunc(open, func(op *op) bool { return op.result == raft.Committed }); i >= 0 {
			if open[i].node != old {
				return
			}
			last, open = w.now(), open[:0]
		}
		if l := w.leader(g); l != nil {
			open = append(open, w.put(l, g))
		}
		if w.refusesBeside(old, g) { // a second log is too long, so nobody can take over
			last = w.now()
		}
		if w.now()-last > writesWithin {
			w.Failf("raft:I26: group %d has committed no write since %v: %s", g, last, w.views(g))
		}
	}
}

package session

import (
	"cmp"

	"duva/cache/script"
	"duva/resp"
)

// SweepMemory shares a node's memory among its clients' sweeps (scripts that scan the cluster; see divide_sweep.go).
// Only a limited number of sweeps may be large at once, and each of those holds a permit called a turn. Implementations
// must be safe for concurrent use.
type SweepMemory interface {
	// Book records how many bytes a client's sweep is using. It returns room, the maximum for any sweep, and allowance,
	// the maximum that this sweep may use without a turn. allowance is 0 if the sweep already holds a turn.
	Book(client, bytes int64) (room, allowance int64)
	// ListRoom returns how much of a sweep's room its lists of keys may take.
	ListRoom() int64
	// TakeTurn queues a booked sweep for a turn, and reports whether the sweep now holds one.
	TakeTurn(client int64) bool
	// Release ends the client's booking, if any.
	Release(client int64)
}

// unbookedSweeps is the SweepMemory for sessions without a node. It gives every sweep a turn.
type unbookedSweeps struct{}

func (unbookedSweeps) Book(_, _ int64) (room, allowance int64) { return 64 << 20, 0 }
func (unbookedSweeps) ListRoom() int64                         { return 64 << 20 }
func (unbookedSweeps) TakeTurn(int64) bool                     { return true }
func (unbookedSweeps) Release(int64)                           {}

// singleSweepPlan is the plan for a sweep whose script runs only once.
type singleSweepPlan struct {
	session  *Session
	call     script.SweepCall
	sweep    *script.SingleSweep // nil while waiting for a turn
	perShard *perShardSweep      // takes over if the sweep falls back to running per shard
	bounds   *resp.Bounds        // limits on the client's replies; may be nil
	failed   bool                // SingleSweep.Add returned false, so no more parts may be sent
}

// newSingleSweepPlan returns the plan that runs the script once, with perShard as its fallback.
func (s *Session) newSingleSweepPlan(r *Round, call script.SweepCall, perShard *perShardSweep) *singleSweepPlan {
	d := perShard.division
	for l, slot := r.routes.Layout, 0; slot < slots; slot = l.EndSlot(l.Shard(slot)) {
		if perShard.covers(l.Shard(slot)) {
			call.Shards = append(call.Shards, l.Shard(slot))
		}
	}
	call.Args = d.args
	d.layout = *r.routes.Layout
	call.Layout = &d.layout
	call.SeesAll = perShard.seesAll
	call.Conditions.Origins = s.shared.scriptSettings.Load().Origins
	call.Conditions.OneDatabase = s.shared.OneDatabase(r.routes)
	s.setClientConditions(&call.Conditions, call.Script, d.args)
	return &singleSweepPlan{
		session:  s,
		sweep:    s.shared.Scripts.NewSweep(call),
		perShard: perShard,
		bounds:   r.sizes.Bounds,
		call:     call,
	}
}

// singleSweepPlan returns the division's plan if it has that type, or nil. d may be nil.
func (d *division) singleSweepPlan() *singleSweepPlan {
	if d == nil {
		return nil
	}
	w, _ := d.scatterPlan.(*singleSweepPlan)
	return w
}

// Sweeping reports whether EmitPart may run a script for a long time. An event loop must hand that work to another
// goroutine, or it would delay log entries from other nodes.
func (s *Session) Sweeping() bool {
	if s.division == nil {
		return false
	}
	perShard, ok := s.division.scatterPlan.(*perShardSweep)
	return ok && perShard.pinned != nil || s.division.singleSweepPlan() != nil
}

// AwaitsSweepTurn reports whether the postponed command (see Postponed) is a sweep that is waiting for a turn. See
// SweepMemory.
func (s *Session) AwaitsSweepTurn() bool {
	w := s.division.singleSweepPlan()
	return w != nil && w.sweep == nil && s.pause.mode != Asleep
}

// postponesSweep reports whether the divided command is a sweep that must keep waiting for a turn. If a waiting sweep
// gets its turn, postponesSweep restarts it.
func (s *Session) postponesSweep() bool {
	if !s.AwaitsSweepTurn() {
		return false
	}
	if !s.shared.Sweeps.TakeTurn(s.id) {
		s.pause.met = true
		return true
	}
	w := s.division.singleSweepPlan()
	w.call.Micros = s.micros
	w.sweep = s.shared.Scripts.NewSweep(w.call)
	s.nextPart()
	return false
}

// releaseSweep releases the memory booked by the divided command, if it is a sweep.
func (s *Session) releaseSweep() {
	if s.division.booked {
		s.division.booked = false
		s.shared.Sweeps.Release(s.id)
	}
}

// advance lets the sweep plan its next parts within its memory limit.
func (w *singleSweepPlan) advance() {
	s := w.session
	s.division.booked = true
	room, allowance := s.shared.Sweeps.Book(s.id, w.sweep.Held())
	if w.bounds != nil {
		// The sweep counts each byte of a reply four times against its memory limit. Capping that limit at twice the
		// client's reply limit therefore keeps the parts' replies below the reply limit.
		room = min(room, cmp.Or(2*w.bounds.Most.Load(), room))
	}
	w.sweep.Allowance = allowance
	w.sweep.Advance(room, s.shared.Sweeps.ListRoom())
	s.shared.Sweeps.Book(s.id, w.sweep.Held())
}

func (w *singleSweepPlan) next() ([][]byte, string) {
	d, outcome := w.perShard.division, &w.sweep.Outcome
	d.bytes = 0 // the sweep does its own memory accounting
	if !w.failed {
		w.advance()
		if part := w.sweep.Part(0); part != nil {
			return part, ""
		}
	}
	if outcome.Outgrown {
		w.sweep = nil
		w.session.shared.Sweeps.Book(w.session.id, 0)
		return d.args, "" // a placeholder that keeps the session Pending until postponesSweep replaces it
	}
	if outcome.Pinned {
		w.perShard.pinned = w
	} else {
		w.session.releaseSweep()
	}
	if outcome.PerShard {
		d.scatterPlan = w.perShard
		return d.next()
	}
	d.errText = outcome.Fault
	w.session.noteScriptDenials(outcome.Denials, w.call.Conditions.User)
	return nil, ""
}

func (w *singleSweepPlan) partAt(i int) [][]byte { return w.sweep.Part(i) }

// add also receives error replies, because an error may be the script's own reply, and later parts of the wave may have
// written.
func (w *singleSweepPlan) add(reply resp.Value) {
	if reply.Err() == errSplit && w.sweep.Privileged() {
		w.sweep.Skip()
	} else if !w.sweep.Add(reply) {
		w.failed = true
	}
	w.perShard.division.changed = w.sweep.Outcome.Wrote
}

func (w *singleSweepPlan) join(to *resp.Reply) { w.sweep.Outcome.AppendReply(to) }

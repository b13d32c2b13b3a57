package session

import (
	"cmp"

	"duva/cache/script"
	"duva/resp"
)

// SweepMemory divides the memory of a node among the sweeps of its clients. Any goroutine may call it.
type SweepMemory interface {
	// Book notes the bytes that the sweep of a client holds, and returns the most that a sweep may hold. Beyond the
	// allowance, the sweep needs a turn first; 0: it has one.
	Book(client, bytes int64) (room, allowance int64)
	// TakeTurn queues a booked sweep for a turn, and reports whether it has one.
	TakeTurn(client int64) bool
	// Release ends the booking of a client, if it has one.
	Release(client int64)
}

// unbookedSweeps is the SweepMemory of sessions without a node. Each sweep has a turn.
type unbookedSweeps struct{}

func (unbookedSweeps) Book(_, _ int64) (room, allowance int64) { return 64 << 20, 0 }
func (unbookedSweeps) TakeTurn(int64) bool                     { return true }
func (unbookedSweeps) Release(int64)                           {}

// singleSweeping is the joiner of a sweep whose script runs once.
type singleSweeping struct {
	session  *Session
	call     script.SweepCall
	sweep    *script.SingleSweep // nil: it waits for a turn
	perShard *sweeping           // takes over if the sweep asks for it
	bounds   *resp.Bounds        // of the client's replies; may be nil
	failed   bool                // a part has got an error
}

// newSingleSweeping returns the joiner for the script of a division.
func (s *Session) newSingleSweeping(r *Round, call script.SweepCall, perShard *sweeping) *singleSweeping {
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
	return &singleSweeping{
		session:  s,
		sweep:    s.shared.Scripts.NewSweep(call),
		perShard: perShard,
		bounds:   r.sizes.Bounds,
		call:     call,
	}
}

// singleSweeping returns the joiner of the division if it is of that type, or nil. d may be nil.
func (d *division) singleSweeping() *singleSweeping {
	if d == nil {
		return nil
	}
	w, _ := d.joiner.(*singleSweeping)
	return w
}

// Sweeping reports whether EmitPart may run a script for long. An event loop must leave that to another goroutine, or
// it would delay the entries of other nodes.
func (s *Session) Sweeping() bool {
	if s.division == nil {
		return false
	}
	perShard, ok := s.division.joiner.(*sweeping)
	return ok && perShard.pinned != nil || s.division.singleSweeping() != nil
}

// AwaitsSweepTurn reports whether the command for which Postponed is true waits until its sweep has a turn: see
// SweepMemory.
func (s *Session) AwaitsSweepTurn() bool {
	w := s.division.singleSweeping()
	return w != nil && w.sweep == nil && s.pause.mode != Asleep
}

// postponesSweep reports whether the divided command is a sweep that still waits for its turn. Otherwise it begins such
// a sweep again.
func (s *Session) postponesSweep() bool {
	if !s.AwaitsSweepTurn() {
		return false
	}
	if !s.shared.Sweeps.TakeTurn(s.id) {
		s.pause.met = true
		return true
	}
	w := s.division.singleSweeping()
	w.call.Micros = s.micros
	w.sweep = s.shared.Scripts.NewSweep(w.call)
	s.nextPart()
	return false
}

// releaseSweep returns the memory of the divided command, if that is a sweep.
func (s *Session) releaseSweep() {
	if s.division.booked {
		s.division.booked = false
		s.shared.Sweeps.Release(s.id)
	}
}

// advance lets the sweep plan its next parts within its room.
func (w *singleSweeping) advance() {
	s := w.session
	s.division.booked = true
	room, allowance := s.shared.Sweeps.Book(s.id, w.sweep.Held())
	if w.bounds != nil {
		room = min(room, cmp.Or(2*w.bounds.Most.Load(), room)) // the replies to its parts take a quarter of the room
	}
	w.sweep.Allowance = allowance
	w.sweep.Advance(room)
	s.shared.Sweeps.Book(s.id, w.sweep.Held())
}

func (w *singleSweeping) next() ([][]byte, string) {
	d, outcome := w.perShard.division, &w.sweep.Outcome
	d.bytes = 0 // the sweep counts its own memory
	if !w.failed {
		w.advance()
		if part := w.sweep.Part(0); part != nil {
			return part, ""
		}
	}
	if outcome.Outgrown {
		w.sweep = nil
		w.session.shared.Sweeps.Book(w.session.id, 0)
		return d.args, "" // this only keeps the session Pending, until postponesSweep replaces it
	}
	if outcome.Pinned {
		w.perShard.pinned = w
	} else {
		w.session.releaseSweep()
	}
	if outcome.PerShard {
		d.joiner = w.perShard
		return d.next()
	}
	d.fault = outcome.Fault
	w.session.noteScriptDenials(outcome.Denials, w.call.Conditions.User)
	return nil, ""
}

func (w *singleSweeping) beside(i int) [][]byte { return w.sweep.Part(i) }

// add also takes errors, because one may be the reply of the script, and later parts of the wave may have written.
func (w *singleSweeping) add(reply resp.Value) {
	if reply.Err() == errSplit && w.sweep.Privileged() {
		w.sweep.Skip()
	} else if !w.sweep.Add(reply) {
		w.failed = true
	}
	w.perShard.division.changed = w.sweep.Outcome.Wrote
}

func (w *singleSweeping) join(to *resp.Reply) { to.Value(w.sweep.Outcome.Reply) }

package session

import (
	"cmp"

	"duva/cache/script"
	"duva/resp"
)

// The memory of a script.SingleSweep. It gets less than the most if the machine or the client's replies have less room.
const (
	mostSweepBytes  = 64 << 20
	leastSweepBytes = 8 << 20
)

// singleSweeping is the joiner of a sweep whose script runs once.
type singleSweeping struct {
	session  *Session
	sweep    *script.SingleSweep
	perShard *sweeping    // takes over if the sweep asks for it
	bounds   *resp.Bounds // of the client's replies; may be nil
	user     string
	failed   bool // a part has got an error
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
		user:     call.Conditions.User,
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

// room returns the memory that the sweep may take now.
func (w *singleSweeping) room() int64 {
	room := int64(mostSweepBytes)
	if w.bounds == nil {
		return room
	}
	for room > leastSweepBytes && !w.bounds.Shared.Fits(2*room) { // as much again becomes garbage
		room /= 2
	}
	return min(room, cmp.Or(2*w.bounds.Most.Load(), room)) // the replies to its parts take a quarter of the room
}

func (w *singleSweeping) next() ([][]byte, string) {
	d, outcome := w.perShard.division, &w.sweep.Outcome
	d.bytes = 0 // the sweep counts its own memory
	if !w.failed {
		w.sweep.Advance(w.room())
		if part := w.sweep.Part(0); part != nil {
			return part, ""
		}
	}
	if outcome.Pinned {
		w.perShard.pinned = w
	}
	if outcome.PerShard {
		d.joiner = w.perShard
		return d.next()
	}
	d.fault = outcome.Fault
	w.session.noteScriptDenials(outcome.Denials, w.user)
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

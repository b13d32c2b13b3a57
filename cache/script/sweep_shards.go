package script

import (
	"slices"
	"strconv"

	"duva/resp"
)

// This file decides whether a SingleSweep may run its script in each shard. Trials show that only for the present
// shards: after a split, a guard would count for each child. So each part names the end of the shard that was tried,
// and a shard that has split since refuses it.

const errSweepSplit = "TRYAGAIN a shard has split, and the script would have another result in its parts"

// slotRange has the slots of a shard.
type slotRange struct{ from, end int }

func (r slotRange) has(slot int) bool { return r.from <= slot && slot < r.end }

// shardOf returns the index of a slot's range in SingleSweep.shards.
func (s *SingleSweep) shardOf(slot int) int {
	return slices.IndexFunc(s.shards, func(r slotRange) bool { return r.has(slot) })
}

// Pin returns the text that follows the hash tag in the part for a slot.
func (s *SingleSweep) Pin(slot int) string { return strconv.Itoa(s.shards[s.shardOf(slot)].end) }

// Replans reports whether a shard has refused the pinned part for a slot. If so, the sweep has chosen its Outcome
// anew, and the caller continues with Advance.
func (s *SingleSweep) Replans(slot int, reply resp.Value) bool {
	if len(reply.List) != reportLength || reply.List[reportResult].Err() != errSweepSplit {
		return false
	}
	at, end := s.shardOf(slot), int(reply.List[reportEnd].Int)
	parent := s.shards[at]
	if !parent.has(end) { // no split explains the error
		return false
	}
	s.shards = slices.Replace(s.shards, at, at+1, slotRange{parent.from, end}, slotRange{end, parent.end})
	switch {
	case !s.call.Plan.Sweep.Wrote():
		s.Outcome = SweepOutcome{}
		s.choose(s.compared)
	case !s.sameInEachShard(s.compared):
		s.Outcome = SweepOutcome{Fault: errSweepSplit, Wrote: true}
	}
	return true
}

// sameInEachShard reports whether a run in each shard has the writes and the reply of a trial with all keys.
func (s *SingleSweep) sameInEachShard(whole *trial) bool {
	if s.call.Plan.Sweep == nil {
		return false
	}
	var parts []view
	for _, shard := range s.shards {
		parts = append(parts, view{shard: true, has: func(k *sweptKey) bool { return shard.has(int(k.slot)) }})
	}
	reply, same := s.tryParts(whole, parts...)
	if !same || equal(reply, whole.reply) {
		return same
	}
	return reply.Kind == resp.KindArray && equal(reply, s.try(view{byShard: true}).reply) // Redis has no order of keys
}

// failsInParts reports whether the known keys prove that the script cannot run once for each part of its keys. One of
// the parts has a single key, which is below any limit that the script may have.
func (s *SingleSweep) failsInParts(whole *trial) bool {
	if whole.guessed { // only the keys whose details have arrived can prove anything
		whole = s.tryWithout(func(k *sweptKey) bool { return k.known < k.wanted })
	}
	if whole.guessed && len(s.questions) > 0 { // further questions can no longer be asked
		whole = s.tryWithout(func(k *sweptKey) bool { return k.known > typeAndTTL && k.hasStandIn() })
	}
	at := slices.IndexFunc(s.queries, func(q keyQuery) bool { return len(s.lists[q]) > 0 })
	if at < 0 {
		return false
	}
	keys := s.lists[s.queries[at]]
	first := view{has: func(k *sweptKey) bool { return k == keys[0] }}
	if whole.exhausted || whole.lacks() {
		t := s.try(first)
		return (t.exhausted || s.engine.sweep.fault == errSweepWrites) && !t.lacks()
	}
	reply, same := s.tryParts(whole, first, view{has: func(k *sweptKey) bool { return k != keys[0] }})
	return !same || reply.Kind != resp.KindArray && !equal(reply, whole.reply)
}

// tryParts tries the script as level 10 runs it. It returns the joined reply, and reports whether the parts together
// have the writes of whole. It gives up when they have taken more than maxPartSteps.
func (s *SingleSweep) tryParts(whole *trial, parts ...view) (reply resp.Value, same bool) {
	joiner := Sweep{blank: s.call.Plan.Sweep.blank}
	together := trial{uses: make([]keyUse, s.keys.count)}
	most := s.steps + maxPartSteps
	for _, part := range parts {
		t := s.try(part)
		_, reported := joiner.Add(t.reply)
		if !reported || t.lacks() || t.exhausted || s.steps > most {
			return reply, false
		}
		for _, k := range t.written() {
			together.useOf(k).writes = t.useOf(k).writes
		}
	}
	out := resp.Reply{Proto: s.call.Proto}
	joiner.Join(&out)
	reply, _, _ = resp.Decode(out.AppendTo(nil))
	for number := range int32(s.keys.count) {
		if k := s.keys.at(number); !together.useOf(k).writes.equal(whole.useOf(k).writes) {
			return reply, false
		}
	}
	return reply, true
}

package script

import (
	"slices"
	"strconv"

	"duva/resp"
)

// This file decides whether a SingleSweep may run its script once per shard. Trials (dry runs) can only show that for
// the current shards. For example, a script that deletes nothing if it finds too many keys may behave differently in
// the two halves of a split shard. So each per-shard run, or part, is pinned: it carries the end of the slot range that
// was tried, and a shard that has split since refuses it.

const errSweepSplit = "TRYAGAIN a shard has split, and the script would have another result in its parts"

// slotRange is the half-open range of slots that a shard owns.
type slotRange struct{ from, end int }

func (r slotRange) has(slot int) bool { return r.from <= slot && slot < r.end }

// shardOf returns the index of a slot's range in SingleSweep.shards.
func (s *SingleSweep) shardOf(slot int) int {
	return slices.IndexFunc(s.shards, func(r slotRange) bool { return r.has(slot) })
}

// Pin returns the text to append to the hash tag in the part for slot: the end slot of the shard that was tried.
func (s *SingleSweep) Pin(slot int) string { return strconv.Itoa(s.shards[s.shardOf(slot)].end) }

// Replans reports whether reply says that the shard has split and refused the pinned part for slot. If so, the sweep
// has updated its Outcome, and the caller continues with Advance.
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

// sameInEachShard reports whether running the script once per shard gives the same writes and reply as whole, a trial
// over all keys.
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
	return reply.Kind == resp.KindArray && equal(reply, s.try(view{byShard: true}).reply) // key order is unspecified
}

// sampleParts is the number of subsets into which failsInParts divides the keys. The trial over all keys has used up
// the sweep's memory, and its result must be kept, so there is no room for a second trial of that size.
const sampleParts = 4

// failsInParts reports whether the keys known so far indicate that the script cannot be run separately on subsets of
// its keys. One of the subsets tried is a single key, which exposes a script that checks how many keys it has found.
func (s *SingleSweep) failsInParts(whole *trial) bool {
	if whole.guessed { // only the keys whose details have arrived can prove anything
		whole = s.tryWithout(func(k *sweptKey) bool { return k.known < k.wanted })
	}
	// The remaining guesses may be due to new questions, which it is too late to ask. Drop the keys that rely on
	// answers.
	if whole.guessed && len(s.questions) > 0 {
		whole = s.tryWithout(func(k *sweptKey) bool { return k.known > typeAndTTL && k.hasStandIn() })
	}
	at := slices.IndexFunc(s.queries, func(q keyQuery) bool { return len(s.lists[q]) > 0 })
	if at < 0 {
		return false
	}
	keys := s.lists[s.queries[at]]
	first := view{has: func(k *sweptKey) bool { return k == keys[0] }}
	if whole.exhausted || whole.incomplete() {
		t := s.try(first)
		return (t.exhausted || s.engine.sweep.errText == errSweepWrites) && !t.incomplete()
	}
	if whole.reply.Kind == resp.KindArray { // its elements are not compared, and may be all the keys
		whole.reply = resp.Value{Kind: resp.KindArray}
	}
	parts := []view{first}
	for i := range int32(sampleParts) {
		parts = append(parts, view{has: func(k *sweptKey) bool { return k != keys[0] && k.number%sampleParts == i }})
	}
	reply, same := s.tryParts(whole, parts...)
	return !same || reply.Kind != resp.KindArray && !equal(reply, whole.reply)
}

// tryParts runs one trial per part, under the rules of sweep.go. It returns the merged reply, and reports whether the
// parts together make the same writes as the trial over all keys (whole). It gives up after maxPartSteps.
func (s *SingleSweep) tryParts(whole *trial, parts ...view) (reply resp.Value, same bool) {
	merged := Sweep{blank: s.call.Plan.Sweep.blank, proto: s.call.Proto}
	differs := make([]bool, s.keys.count) // by sweptKey.number: the parts so far have not made the writes of whole
	for number, use := range whole.uses {
		differs[number] = use.writes != nil
	}
	maxSteps := s.steps + maxPartSteps
	for _, part := range parts {
		t := s.try(part)
		_, reported := merged.addPacked(t.reply)
		if !reported || t.incomplete() || t.exhausted || s.steps > maxSteps {
			return reply, false
		}
		differs = append(differs, make([]bool, s.keys.count-len(differs))...) // the part may have added keys
		for _, k := range t.usedKeys {
			if writes := t.useOf(k).writes; writes != nil {
				differs[k.number] = !writes.equal(whole.useOf(k).writes)
			}
		}
	}
	return merged.reply(), !slices.Contains(differs, true)
}

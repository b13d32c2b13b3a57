package script

import (
	"iter"
	"slices"
	"strings"

	"duva/cache"
	"duva/cache/lua"
	"duva/resp"
)

// From level 11 on, a sweep divides the commands of its script instead of the script:
//
//  1. A trial runs the script on the client's node, without an effect. It notes which lists and keys it has lacked.
//  2. The shards supply these, and step 1 is repeated until a trial lacks nothing.
//  3. The sweep ends in one of the ways of sweep_ways.go.

// Limits of the trials that collect lists and keys. Beyond them, see SingleSweep.chooseBeyondLimits.
const (
	maxTrials     = maxSweepPatterns + 16
	maxTrialSteps = 50_000_000 // of all together; the last one still has its whole budget
)

// manyWrites is the number of keys from which a run in each shard is preferred, because it needs fewer log entries.
const manyWrites = 10_000

// A purge needs no trial: see lua.IsPurge. Listing its keys only pays if they are few, so that no replica has to scan.
const (
	maxPurgeRoom = 32 << 10 // for the list of a shard, about 200 keys; beyond it, the script runs in each shard
	maxPurgeText = 4 << 10  // a longer script counts as no purge, because each call parses it
)

// maxPartSteps limits the trials of SingleSweep.tryParts together.
const maxPartSteps = 3 * maxTrialSteps

const (
	errSweepRefused = "ERR nothing has changed, because a script that scans without KEYS "
	errSweepSlots   = errSweepRefused + "can only read, delete and set TTLs if its keys have several slots: " +
		"send other commands outside of the script"
	errSweepAllKeys = errSweepRefused + "cannot use DBSIZE, FLUSHDB or the like, nor the cursor of another call: " +
		"send these outside of the script"
	errSweepLarge = errSweepRefused + "must fit the limits of one node for memory and steps: " +
		"use a narrower pattern, or scan outside of the script"
	errSweepUse = errSweepRefused + "cannot use OBJECT IDLETIME or FREQ if its keys have several slots: " +
		"send these outside of the script"
	errSweepChanged = "TRYAGAIN another client has changed a key since the script read it, so that key was not written"
)

// SweepCall is a call without KEYS whose Plan has Scans, with the facts of its client.
type SweepCall struct {
	Script     *Script
	Plan       Plan
	Cmd        *cache.Command
	Args       [][]byte
	Conditions Conditions
	DB, Level  int
	Proto      int8
	Micros     int64
	Seed       uint64

	Layout  *cache.Layout // which the caller keeps up to date
	Shards  []int         // that the scans cover
	SeesAll bool          // the undivided script would see all keys that its client expects
}

// SweepOutcome is the end of a SingleSweep.
type SweepOutcome struct {
	Reply    resp.Value
	Fault    string   // replaces Reply
	Wrote    bool     // a key may have changed
	PerShard bool     // nothing has changed, and the caller has to continue with Plan.Sweep
	Pinned   bool     // that is right only for the shards that were tried: see SingleSweep.Pin
	Outgrown bool     // nothing has changed, and the caller has to begin a new sweep without an Allowance
	Denials  []Denial // see Invocation
}

// SingleSweep plans the commands of a sweep. Its caller repeats Advance, Part and Add until there is no part.
type SingleSweep struct {
	Outcome SweepOutcome

	// Allowance limits the lists and keys to fewer bytes than the room; 0: it does not. Unlike the room, it decides no
	// result: see SweepOutcome.Outgrown. A sweep that has had an allowance must keep one.
	Allowance int64

	call   SweepCall
	store  *Store
	engine *Engine     // for trials
	shards []slotRange // that the scans cover
	purge  bool        // see lua.IsPurge

	queries []keyQuery // in the order in which the script has asked for them
	lists   map[keyQuery][]*sweptKey
	keys    keyTable

	questions []question
	asked     detail // allAnswers when the shards were last asked for keys; noDetail: they never were

	room, held  int64 // bytes that the lists and keys may take, and an estimate of those that they do
	trials      int
	steps       int64 // of all trials
	onePage     bool  // SCAN ignores its COUNT
	pagesByCall bool  // the script would otherwise return a cursor
	exceeded    bool  // the sweep has reached a limit
	unlisted    bool  // a shard has failed to list any keys

	requests []request // without a reply
	way      way       // once it is decided, the remaining requests end the sweep
	chosen   *trial    // whose writes the shards get; nil: none
	compared *trial    // with which a run in each shard agrees; nil: none
	vanished bool      // see sweptKey
}

// NewSweep begins a sweep. Any goroutine may call it.
func (s *Store) NewSweep(call SweepCall) *SingleSweep {
	text := call.Script.Text
	var shards []slotRange
	for _, shard := range call.Shards {
		shards = append(shards, slotRange{call.Layout.FirstSlot(shard), call.Layout.EndSlot(shard)})
	}
	return &SingleSweep{
		call:   call,
		store:  s,
		shards: shards,
		engine: NewEngine(&Store{Table: s.Table, Rights: s.Rights}, true),
		purge:  call.Plan.Sweep != nil && len(text) <= maxPurgeText && lua.IsPurge(string(text)),
		lists:  map[keyQuery][]*sweptKey{},
	}
}

// Advance plans further parts if all have their replies. room is the memory that the sweep may take, in bytes.
func (s *SingleSweep) Advance(room int64) {
	s.room = room
	for s.way == undecided {
		if s.Allowance != 0 && (s.exceeded || s.held > s.Allowance) {
			s.requests = nil
			s.Outcome.Outgrown = true
			return
		}
		if len(s.requests) > 0 && !s.exceeded {
			return
		}
		s.requests = nil
		s.explore()
	}
	for len(s.requests) == 0 && s.chosen != nil {
		s.finish()
	}
}

// Held estimates the bytes of the lists and keys.
func (s *SingleSweep) Held() int64 { return s.held }

// explore runs a trial, and requests the facts that it has lacked. If there are none, it decides how the sweep ends.
func (s *SingleSweep) explore() {
	for q, keys := range s.lists {
		slices.SortFunc(keys, func(a, b *sweptKey) int { return strings.Compare(a.name, b.name) })
		s.lists[q] = slices.Compact(keys)
	}
	t := s.try(view{})
	if t.exhausted && s.shortenLists() { // a trial that reaches the end of the script tells more about it
		s.exceeded = true
		t = s.try(view{})
	}
	// The keys that are missing from an incomplete list may be those that the script would write.
	mayWriteLater := s.call.Plan.Sweep != nil && (t.exhausted || t.asksServer || s.exceeded && t.cursor == 0)
	onlyScans := len(t.order) == 0 && !t.lacks() && !mayWriteLater
	spent := s.exceeded || s.trials >= maxTrials || s.steps >= maxTrialSteps || s.held > s.room
	switch {
	case s.call.SeesAll && onlyScans && (s.keys.count > 0 || t.needsSlot || t.needsAll || t.asksServer):
		s.end(undivided, t) // it only scans, and a cursor in its reply must be a real one
	case s.exceeded, t.exhausted && !t.lacks(), t.lacks() && spent, len(s.queries)+len(t.missing) > maxSweepPatterns:
		s.chooseBeyondLimits(t)
	case len(t.missing) > 0:
		s.requestLists(t.missing)
	case t.guessed && !t.asksUse: // fetching a value would count as a use of its key
		s.requestKeys(t)
	case t.shortened, t.returnsCursor():
		// The script relies on a large COUNT, or on a later call, which could not continue. COUNT is only a hint.
		s.pagesByCall = t.returnsCursor()
		s.onePage = true
	default:
		s.choose(t)
	}
}

// shortenLists drops the keys for whose copies there is no room, and reports whether there were any. A list with
// several slots keeps at least two, for commonSlot.
func (s *SingleSweep) shortenLists() (shortened bool) {
	if int64(s.keys.count)*(sweptKeyBytes+copiedKeyBytes) <= s.room {
		return false
	}
	for q, keys := range s.lists {
		room, seen := s.room/int64(len(s.lists)), map[int16]bool{}
		s.lists[q] = slices.DeleteFunc(keys, func(k *sweptKey) bool {
			room -= sweptKeyBytes + copiedKeyBytes + sweptCopies*int64(len(k.name))
			dropped := room < 0 && (seen[k.slot] || len(seen) > 1)
			seen[k.slot] = true
			return dropped
		})
		shortened = shortened || len(s.lists[q]) < len(keys)
	}
	return shortened
}

// commonSlot returns the slot of the listed keys and those that a trial has used, and reports whether it is only one.
func (s *SingleSweep) commonSlot(t *trial) (slot int, single bool) {
	found := false
	for k := range s.withListed(t.order) {
		if found && int(k.slot) != slot {
			return slot, false
		}
		slot, found = int(k.slot), true
	}
	return slot, true
}

// withListed yields some keys, followed by those of all lists. A key may occur several times.
func (s *SingleSweep) withListed(keys []*sweptKey) iter.Seq[*sweptKey] {
	lists := [][]*sweptKey{keys}
	for _, q := range s.queries {
		lists = append(lists, s.lists[q])
	}
	return func(yield func(*sweptKey) bool) {
		for _, list := range lists {
			for _, k := range list {
				if !yield(k) {
					return
				}
			}
		}
	}
}

// finish follows the writes of the chosen trial. If some keys were gone by then, the script must neither count nor
// return them, or two clients could claim the same key. So a trial without them takes its place.
func (s *SingleSweep) finish() {
	t := s.chosen
	s.chosen = nil
	if s.vanished && s.Outcome.Fault == "" {
		s.replace(t)
		return
	}
	s.Outcome.Reply = t.reply
	s.Outcome.Denials = t.invocation.Denials
	for _, line := range t.logs {
		s.store.Log(line.level, line.text)
	}
}

// tryWithout drops some keys from the lists, and runs a trial.
func (s *SingleSweep) tryWithout(dropped func(*sweptKey) bool) *trial {
	for q, keys := range s.lists {
		s.lists[q] = slices.DeleteFunc(keys, dropped)
	}
	return s.try(view{})
}

// replace chooses a trial without the vanished keys, and requests its further writes. The sweep fails if that trial
// lacks any write that done has made, or needs further writes beyond the limits of trials.
func (s *SingleSweep) replace(done *trial) {
	s.vanished = false
	t := s.tryWithout(func(k *sweptKey) bool { return k.vanished })
	valid := !t.lacks() && !t.needsSlot && !t.asksServer && !t.needsAll && !t.exhausted && !t.returnsCursor()
	for _, k := range done.written() {
		valid = valid && (k.vanished || t.useOf(k).writes.equal(done.useOf(k).writes))
	}
	further := slices.DeleteFunc(t.written(), func(k *sweptKey) bool { return done.useOf(k).writes != nil })
	if !valid || len(further) > 0 && (s.trials >= maxTrials || s.steps >= maxTrialSteps) {
		s.Outcome.Fault = errSweepChanged
		return
	}
	s.chosen = t
	s.requestFor(writeKeys, further)
}

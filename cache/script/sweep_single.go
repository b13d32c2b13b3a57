package script

import (
	"iter"
	"slices"
	"strings"

	"duva/cache"
	"duva/cache/script/lua"
	"duva/resp"
)

// From level 11 on, a sweep (a script without KEYS that scans; see sweep.go) can run its script on one node and send
// only the commands to the shards:
//
//  1. A trial (a dry run) executes the script on the client's node, and records which lists (scan results) and keys
//     were missing.
//  2. The shards supply them, and step 1 repeats until nothing is missing.
//  3. The sweep finishes with one of the strategies in sweep_ways.go.

// Limits on the trials that collect lists and keys. If one is exceeded, see SingleSweep.chooseBeyondLimits.
const (
	maxTrials     = maxSweepPatterns + 16
	maxTrialSteps = 50_000_000 // across all trials; the last one still gets its full budget
)

// manyWrites is the number of written keys above which running once per shard is preferred, because it needs fewer log
// entries.
const manyWrites = 10_000

// A purge only scans and deletes (see lua.IsPurge), so it is known to be safe to run once per shard. Listing its keys
// instead saves the replicas a scan, but pays off only for a few keys.
const (
	maxPurgeRoom = 32 << 10 // per shard's list, about 200 keys; above this, the script runs once per shard
	maxPurgeText = 4 << 10  // longer scripts aren't treated as purges, because every call parses the source
)

// maxPartSteps limits the total steps of the trials in SingleSweep.tryParts.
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

// SweepCall describes a call without KEYS whose Plan.Scans is set, along with its client's state.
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

	Layout  *cache.Layout // kept up to date by the caller
	Shards  []int         // the shards that the scans cover
	SeesAll bool          // the script, run unmodified, would see all keys that its client expects
}

// SweepOutcome is the result of a SingleSweep.
type SweepOutcome struct {
	reply    resp.Value // may have packed arrays
	Fault    string     // if set, the error to send instead of the reply
	Wrote    bool       // a key may have changed
	PerShard bool       // nothing has changed, and the caller has to continue with Plan.Sweep
	Pinned   bool       // PerShard is valid only for the shards that were tried; see SingleSweep.Pin
	Outgrown bool       // nothing has changed, and the caller has to begin a new sweep without an Allowance
	Denials  []Denial   // see Invocation
}

// AppendReply appends the reply for the client.
func (o *SweepOutcome) AppendReply(to *resp.Reply) { appendPacked(to, o.reply) }

// SingleSweep plans the commands, called parts, that a sweep sends to the shards. The caller repeats Advance, Part and
// Add until no parts remain.
type SingleSweep struct {
	Outcome SweepOutcome

	// Allowance, if nonzero, is a tighter memory limit for lists and keys than the one passed to Advance. Exceeding it
	// never changes the client's reply, and only sets SweepOutcome.Outgrown. Once set, it must not be reset to 0.
	Allowance int64

	call   SweepCall
	store  *Store
	engine *Engine     // runs the trials
	shards []slotRange // the shards that the scans cover
	purge  bool        // see lua.IsPurge

	queries []keyQuery // in the order in which the script first made them
	lists   map[keyQuery][]*sweptKey
	keys    keyTable

	questions []question
	asked     detail // allAnswers as of the last time that keys were fetched, or noDetail before that

	room, held  int64 // memory limit for lists and keys, and their estimated size, in bytes
	listRoom    int64 // limit for listed
	listed      int64 // the part of held that the lists have added
	trials      int
	steps       int64 // total for all trials
	onePage     bool  // SCAN ignores its COUNT
	clientPages bool  // without onePage, the script would return a cursor to its client
	exceeded    bool  // the sweep has reached a limit
	listFailed  bool  // a request to list keys ran out of steps or memory

	requests []request // still awaiting a reply
	strategy strategy  // once decided, the remaining requests finish the sweep
	chosen   *trial    // the trial whose writes are sent to the shards, or nil
	compared *trial    // the trial that per-shard runs were found to match, or nil
	vanished bool      // some key has sweptKey.vanished set
}

// NewSweep starts a sweep. It is safe for concurrent use.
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

// Advance plans more parts once all pending ones have replies. room is the memory that the sweep may use, in bytes,
// and listRoom is how much of that its lists may take.
func (s *SingleSweep) Advance(room, listRoom int64) {
	s.room, s.listRoom = room, listRoom
	for s.strategy == undecided {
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

// explore runs a trial and requests whatever it was missing. If nothing was missing, or the sweep has reached a limit,
// it chooses the strategy, unless the trial must first be repeated with onePage set.
func (s *SingleSweep) explore() {
	for q, keys := range s.lists {
		slices.SortFunc(keys, func(a, b *sweptKey) int { return strings.Compare(a.name, b.name) })
		s.lists[q] = slices.Compact(keys)
	}
	t := s.try(view{})
	// Retry with fewer keys, because a trial that reaches the end reveals more about the script.
	if t.exhausted && s.shortenLists() {
		s.exceeded = true
		t = s.try(view{})
	}
	// A real run may still write if the trial was cut short, or didn't see the real server state or all of the keys.
	mayWriteLater := s.call.Plan.Sweep != nil && (t.exhausted || t.asksServer || s.exceeded && t.cursor == 0)
	onlyScans := len(t.usedKeys) == 0 && !t.incomplete() && !mayWriteLater
	spent := s.exceeded || s.trials >= maxTrials || s.steps >= maxTrialSteps || s.held > s.room
	switch {
	case s.call.SeesAll && onlyScans && (s.keys.count > 0 || t.needsSlot || t.needsAll || t.asksServer):
		s.end(undivided, t) // the script only scans, and a cursor in its reply must be a real one
	case s.exceeded, t.exhausted && !t.incomplete(), t.incomplete() && spent,
		len(s.queries)+len(t.missing) > maxSweepPatterns:
		s.chooseBeyondLimits(t)
	case len(t.missing) > 0:
		s.requestLists(t.missing)
	case t.guessed && !t.asksUsage: // fetching a key would change the usage that the script asks about
		s.requestKeys(t)
	case t.shortened, t.returnsCursor():
		// The script relies on a large COUNT, or on resuming in a later call, which a trial's cursor doesn't allow.
		// COUNT is only a hint, so return all keys at once.
		s.clientPages = t.returnsCursor()
		s.onePage = true
	default:
		s.choose(t)
	}
}

// shortenLists drops the keys whose copies would not fit in memory, and reports whether it dropped any. A list that
// spans several slots keeps keys from at least two, so that commonSlot stays correct.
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

// commonSlot reports whether all listed keys and all keys used by t are in a single slot, and returns that slot.
func (s *SingleSweep) commonSlot(t *trial) (slot int, single bool) {
	found := false
	for k := range s.withListed(t.usedKeys) {
		if found && int(k.slot) != slot {
			return slot, false
		}
		slot, found = int(k.slot), true
	}
	return slot, true
}

// withListed yields keys, followed by the keys of all lists. A key may occur more than once.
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

// finish runs after the chosen trial's writes have been applied. If some keys had vanished by then, the script must
// neither count nor return them, or two clients could claim the same key. In that case, the trial is redone without
// them.
func (s *SingleSweep) finish() {
	t := s.chosen
	s.chosen = nil
	if s.vanished && s.Outcome.Fault == "" {
		s.redoWithoutVanished(t)
		return
	}
	s.Outcome.reply = t.reply
	s.Outcome.Denials = t.invocation.Denials
	for _, line := range t.logs {
		s.store.Log(line.level, line.text)
	}
}

// tryWithout removes the keys for which dropped returns true from the lists, and runs a trial.
func (s *SingleSweep) tryWithout(dropped func(*sweptKey) bool) *trial {
	for q, keys := range s.lists {
		s.lists[q] = slices.DeleteFunc(keys, dropped)
	}
	return s.try(view{})
}

// redoWithoutVanished repeats the trial whose writes were applied, this time without the vanished keys, and requests
// any additional writes. The sweep fails if the new trial is unusable, changes the writes to a key that was already
// written, or needs more writes when the trial limits are used up.
func (s *SingleSweep) redoWithoutVanished(done *trial) {
	s.vanished = false
	t := s.tryWithout(func(k *sweptKey) bool { return k.vanished })
	valid := !t.incomplete() && !t.needsSlot && !t.asksServer && !t.needsAll && !t.exhausted && !t.returnsCursor()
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

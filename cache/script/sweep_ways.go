package script

// strategy is how a SingleSweep is finally executed. The client's node first runs the script as a trial, a dry run
// without side effects. The shards supply whatever the trial was missing, and it repeats until it has everything: key
// lists, types and TTLs, answers to questions about large values, or entire values. The node then picks:
//
//   - undivided if the script only scans, and this node sees all keys.
//   - inOneSlot if it does more than scan, and all its keys share a slot.
//   - inEachTriedShard if it reads and writes keys, writes more than 10,000 keys, or queries the server, and trials
//     for each shard give the same result.
//   - bySentWrites for any other script that only reads, deletes and sets TTLs. Each write happens only if the reads of
//     its key are still valid.
//   - inEachShard if its source proves that it deletes all its keys, and there are many; or if it exceeds the limits of
//     a trial, and the keys seen so far show no problem.
//   - refusal otherwise.
type strategy uint8

const (
	undecided        strategy = iota
	undivided                 // run the script as the client sent it
	inOneSlot                 // run it in the one slot that has all its keys
	bySentWrites              // send the trial's writes to the shards, and its reply to the client
	inEachTriedShard          // run it once per shard, which trials have shown to be equivalent; see sweep_shards.go
	inEachShard               // run it once per shard without such trials; see sweep.go
	refusal                   // return an error before changing anything
)

// end commits to strategy w and starts it. t is the last trial, and may be nil for inEachShard.
func (s *SingleSweep) end(w strategy, t *trial) {
	s.strategy = w
	switch w {
	case undivided:
		s.requests = []request{{kind: runCall, args: s.call.Args}}
	case inOneSlot:
		slot, _ := s.commonSlot(t)
		anchor := []byte(slotAnchor + s.call.Layout.TagFor(slot))
		for _, q := range s.queries {
			anchor = append(anchor, q.digest()...)
		}
		s.requests = []request{{kind: runCall, args: WithAnchor(s.call.Args, anchor)}}
	case bySentWrites:
		s.chosen = t
		s.requestFor(writeKeys, t.written())
	case inEachTriedShard:
		s.compared = t
		s.Outcome.PerShard = true
		s.Outcome.Pinned = true
	case inEachShard:
		s.Outcome.PerShard = true
	}
	if w == undivided || w == inOneSlot { // the real run lists the keys again, and may need their memory
		s.lists, s.keys, s.held = nil, keyTable{}, 0
	}
}

// choose picks the strategy after a trial t that was missing nothing.
func (s *SingleSweep) choose(t *trial) {
	_, single := s.commonSlot(t)
	// A real SCAN would obey its COUNT, and the client could not resume from the cursor that it returns.
	single = single && !s.clientPages
	switch {
	case t.needsAll, t.needsSlot && s.clientPages:
		s.refuse(errSweepAllKeys)
	case single && (t.needsSlot || t.asksServer || len(t.usedKeys) > 0):
		s.end(inOneSlot, t)
	case t.asksUsage:
		s.refuse(errSweepUse)
	case t.needsSlot, t.asksServer && !s.sameInEachShard(t):
		s.refuse(errSweepSlots)
	case t.asksServer: // only a real run gets the true replies
		s.end(inEachTriedShard, t)
	case (t.inspectsKeys && t.lastWrite != nil || len(t.written()) > manyWrites) && s.sameInEachShard(t):
		// Each shard then reads and writes atomically. Sent writes apply only if the key hasn't changed since it was
		// read, so they could keep failing on a busy key such as a counter.
		s.end(inEachTriedShard, t)
	default:
		s.end(bySentWrites, t)
	}
}

// chooseBeyondLimits picks the strategy for a sweep that is too large for a complete trial on this node. If its keys
// span several slots, a script with a Plan.Sweep runs once per shard, as at level 10, unless trials with the keys known
// so far show that to be wrong. t is a trial with those keys.
func (s *SingleSweep) chooseBeyondLimits(t *trial) {
	_, single := s.commonSlot(t)
	switch {
	case t.needsAll:
		s.refuse(errSweepAllKeys)
	case single && len(t.missing) == 0 && !s.listFailed:
		s.end(inOneSlot, t)
	case t.needsSlot, s.call.Plan.Sweep == nil, s.failsInParts(t):
		s.refuse(errSweepLarge)
	default:
		s.end(inEachShard, t)
	}
}

// refuse fails a sweep that has changed nothing. It is counted as a refused SCAN, so that the operator gets a finding.
func (s *SingleSweep) refuse(errText string) {
	s.strategy = refusal
	s.Outcome.Fault = errText
	if s.store.Count != nil {
		s.store.Count(0, s.store.Table.Lookup([]byte("scan")), Refused)
	}
}

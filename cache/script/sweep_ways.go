package script

// way says how a SingleSweep ends. .docs/dev/architecture.md has a table of the ways and their conditions.
type way uint8

const (
	undecided        way = iota
	undivided            // the script runs as its client has sent it
	inOneSlot            // it runs in the slot of all its keys
	bySentWrites         // the shards get the writes of its trial, and the client gets the reply of that
	inEachTriedShard     // it runs in each shard, for which trials have shown the same result: see sweep_shards.go
	inEachShard          // it runs in each shard without such trials: see sweep.go
	refusal              // it gets an error before any change
)

// end carries out a way. t is the last trial, and may be nil for inEachShard.
func (s *SingleSweep) end(w way, t *trial) {
	s.way = w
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
}

// choose decides how a sweep ends whose trial has lacked nothing.
func (s *SingleSweep) choose(t *trial) {
	_, single := s.commonSlot(t)
	single = single && !s.pagesByCall // a real SCAN would obey its COUNT
	switch {
	case t.needsAll, t.needsSlot && s.pagesByCall:
		s.refuse(errSweepAllKeys)
	case single && (t.needsSlot || t.asksServer || len(t.order) > 0):
		s.end(inOneSlot, t)
	case t.asksUse:
		s.refuse(errSweepUse)
	case t.needsSlot, t.asksServer && !s.sameInEachShard(t):
		s.refuse(errSweepSlots)
	case t.asksServer: // only a real run gets the true replies
		s.end(inEachTriedShard, t)
	case (t.judges && t.last != nil || len(t.written()) > manyWrites) && s.sameInEachShard(t):
		// Each shard then reads and writes in one step. A conditional write would always fail for a busy counter.
		s.end(inEachTriedShard, t)
	default:
		s.end(bySentWrites, t)
	}
}

// chooseBeyondLimits decides how a sweep ends that this node cannot try as a whole. It runs as on level 10, unless the
// known keys show that to be wrong. t is a trial with these keys.
func (s *SingleSweep) chooseBeyondLimits(t *trial) {
	_, single := s.commonSlot(t)
	switch {
	case t.needsAll:
		s.refuse(errSweepAllKeys)
	case single && len(t.missing) == 0 && !s.unlisted:
		s.end(inOneSlot, t)
	case t.needsSlot, s.call.Plan.Sweep == nil, s.failsInParts(t):
		s.refuse(errSweepLarge)
	default:
		s.end(inEachShard, t)
	}
}

// refuse ends a sweep that has changed nothing. It counts as a refused SCAN, so that the operator gets a finding.
func (s *SingleSweep) refuse(fault string) {
	s.way = refusal
	s.Outcome.Fault = fault
	if s.store.Count != nil {
		s.store.Count(0, s.store.Table.Lookup([]byte("scan")), Refused)
	}
}

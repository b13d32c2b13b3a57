package cache

// Gain enforces a script's memory budget, which growth_limit.go describes. Like Work, it depends only on the content of
// keys, so all replicas abort a script at the same command. Changing the rules requires a new feature level.
type Gain struct {
	Spend func(Work)       // see Space.DoScripted
	Spent func() int64     // returns the script's Work so far
	Bound func() Mebibytes // returns the script's bound, or 0 if it has none
	Spare Mebibytes        // Call.Spare for the script that is about to begin

	// Held returns the size of the script's Lua values, which may include up to tolerance bytes of garbage. It may be
	// nil.
	Held func(tolerance int64) int64

	rules   budgetRules // for the running script; nil if it has no bound
	current scriptBudget
	frozen  frozenBudgets

	discardAt int64 // size of the buffered keyspace events at which to discard again; 0 if none were discarded
}

// budgetRules is the budget for one feature level. Its methods implement Gain's.
type budgetRules interface {
	begin(g *Gain, script *Call, bound Mebibytes)
	luaRoom() int64
	do(s *Space, c *Call, cost Cost) bool
	end(s *Space)
}

// admittedLevel is the first feature level that uses the rules in this file.
const admittedLevel = 10

// Begin prepares the Gain to run a script.
func (g *Gain) Begin(script *Call) {
	bound := g.Bound()
	if bound == 0 {
		return
	}
	g.rules = &g.current
	if script.Below(admittedLevel) {
		g.rules = g.frozen.of(script)
	}
	g.rules.begin(g, script, bound)
}

// Room returns how many bytes the script's Lua values may use now, or 0 if there is no limit.
func (g *Gain) Room() int64 {
	if g.rules == nil {
		return 0
	}
	return g.rules.luaRoom()
}

// Do wraps Space.DoScripted and enforces the script's bound. It returns false if the script must be aborted, in which
// case the call has run either completely or not at all.
func (g *Gain) Do(s *Space, c *Call, cost Cost) bool {
	if g.rules == nil {
		s.DoScripted(c, cost, g.Spend)
		return true
	}
	fits := g.rules.do(s, c, cost)
	if s.storeOf(c).buffered.keyspace > smallRoom {
		g.LimitEvents(s)
	}
	return fits
}

// End adds the script's usage to its Tally, and resets the Gain.
func (g *Gain) End(s *Space) {
	if g.rules != nil {
		g.rules.end(s)
		g.rules, g.discardAt = nil, 0
	}
}

// scriptBudget decides whether a script may continue. A script that is aborted between two writes may have removed a
// job from a queue without storing it anywhere, so these rules avoid aborting where they can:
//
//  1. Every script is allowed to start, however full the server is.
//  2. Its net growth must fit in its room. Moving data is therefore free, and so is storing its arguments.
//  3. Its Lua values, messages and commands' working memory must fit in the rest of the room plus the spare memory.
//  4. Excess growth aborts it only at a command that adds data, and before that command changes anything.
type scriptBudget struct {
	scriptUsage

	wrote     bool  // the script has started a write
	overdrawn bool  // earlier scripts in the entry have far exceeded the bound
	read      int64 // total size of the replies to its commands on keys
	removed   int64 // bytes removed before measuring started
	copied    int64 // how far the keys may exceed the room; see mayCopy
	tolerance int64 // how far an estimate may exceed the room before large containers are measured again

	messageCharge int64 // how much its messages reduce its room; see admitMessage
}

func (b *scriptBudget) begin(g *Gain, script *Call, bound Mebibytes) {
	reserveIsUsedUp := b.takeShare(g, script, bound)
	// Each room that is set here fits the arguments twice, because a queue may store a result both in the job and in an
	// event.
	switch {
	case b.entryIsOverdrawn(): // a transaction may have thousands more scripts, so give each very little
		b.overdrawn = true
		b.shrinkRoom(tinyRoom + 2*b.arguments)
	case reserveIsUsedUp: // retries of a runaway script must not use up the last of the memory
		b.shrinkRoom(smallRoom + 2*b.arguments)
	}
}

// takeShare assigns the script its room and spare memory.
func (b *scriptBudget) takeShare(g *Gain, script *Call, bound Mebibytes) (reserveIsUsedUp bool) {
	reserveIsUsedUp = bound == exhausted && g.Spare == 0
	bound, g.Spare = bound.Usable(g.Spare)
	b.start(g, script, bound)
	return reserveIsUsedUp
}

// shrinkRoom reduces the room for keys, without reducing the memory available to Lua values.
func (b *scriptBudget) shrinkRoom(room int64) {
	b.spare += b.room - room
	b.room = room
}

func (b *scriptBudget) luaRoom() int64 {
	if b.own.overlong {
		return 1
	}
	bytes := b.room - b.own.added + b.spare - b.reply - b.messageCharge
	// Add headroom after the first write. A script whose values nearly fill its memory is then aborted before it
	// writes, rather than afterwards over a few bytes.
	if b.wrote {
		bytes += b.room/8 + spareBytes/2
	}
	return max(bytes, 1)
}

func (b *scriptBudget) end(s *Space) {
	if t := b.script.Tally; t != nil {
		b.correctEstimates(s)
		b.own.added -= min(b.arguments, max(b.own.added, 0)) // as with commands, the arguments don't count
		b.addTo(t)
		b.tallyMessages(t)
		t.deleted += b.removed
		if t.added > b.bound.Bytes()/8 {
			t.spent = true
		}
	}
	*b = scriptBudget{}
}

func (b *scriptBudget) do(s *Space, c *Call, cost Cost) bool {
	if c.Cmd.Flags&Write == 0 {
		return b.run(s, c, cost, 0)
	}
	builds := b.prepareWrite(s, c, &cost)
	b.wrote = true
	if c.Cmd.Has(Pops) && !b.canHoldPopped(s, c) {
		return false
	}
	padding := b.padding(s, c)
	if !b.measured {
		large := padding > smallRoom || b.own.added > b.room/4
		b.measured = b.movesMuch(s, c, builds) || b.needsMeasuring(large)
		if !b.measured {
			return b.writeEstimated(s, c, cost)
		}
		s.freeGarbage(c, b.removed) // the script may now reuse this memory
	}
	b.followSwap(s, c)
	addedBefore := b.own.added
	// A script that is over its room may still remove data or return, because aborting it would free nothing.
	if c.Cmd.Flags&DenyOOM != 0 && !b.allows(s, c.Now, padding) {
		return false
	}
	replaced := b.before(s, c)
	if !b.run(s, c, cost, replaced+b.estimated) {
		return false
	}
	b.after(s, c, builds)
	b.limitEstimates(s, c.Now)
	b.freeGarbage(s, c, addedBefore)
	return true
}

// padding returns the room that a call needs to grow a string or Bloom filter, not counting its arguments.
func (b *scriptBudget) padding(s *Space, c *Call) int64 {
	if !c.Cmd.appends() {
		return s.padding(c)
	}
	// APPEND itself claims the memory for one reallocation, but not for the copies that earlier ones abandoned. The
	// string is reallocated each time it grows by a quarter, so those copies add up to four times its growth.
	length := int64(meter{space: s, call: c}.length(&c.Keys[0]))
	return 4 * min(length, max(b.own.added, 0))
}

// run runs a command and reports whether it fit. The command may exceed the room by the bytes that it replaces.
func (b *scriptBudget) run(s *Space, c *Call, cost Cost, replaced int64) bool {
	if !b.runClaimed(s, c, cost, replaced, b.overdrawn) {
		return false
	}
	// Replicas truncate an overlong reply at different lengths, so its length must not be counted.
	if b.reply > b.longestReply() {
		b.own.overlong = true
	}
	if !b.own.overlong && len(c.Keys) > 0 {
		b.read += b.reply
	}
	return true
}

func (b *scriptBudget) longestReply() int64 { return b.room + b.spare }

// writeEstimated runs a write for a script that is not being measured yet (see scriptUsage). It charges for all of the
// data that the write stores, and credits removed data when its size is cheap to determine.
func (b *scriptBudget) writeEstimated(s *Space, c *Call, cost Cost) (fits bool) {
	var removed int64
	switch cmd := c.Cmd; {
	case cmd.Flags&DenyOOM != 0 || cmd.Has(Transfers):
		fits = b.run(s, c, cost, 0)
	case cmd.Has(Deletes):
		removed = s.deletedBy(c)
		fits = b.run(s, c, cost, 0)
	case cmd.takesOut():
		removed = -b.read
		fits = b.run(s, c, cost, 0)
		removed += b.read
	case cmd.Flags&Fast == 0 && len(c.Keys) == 1 && b.room <= tightRoom: // the command may trim its key
		bytes, before := s.sampledWeight(c.DB, &c.Keys[0], c.Now, trimSamples), s.elementsOf(c)
		fits = b.run(s, c, cost, 0)
		removed = bytes / max(before, 1) * max(before-s.elementsOf(c), 0)
	default:
		fits = b.run(s, c, cost, 0)
	}
	if fits {
		b.own.added += b.own.claim.kept - removed
		b.removed += removed
	}
	return fits
}

// canHoldPopped reports whether the script has room for the elements that a call would pop. If the size of the reply
// aborted the script, those elements would be lost.
func (b *scriptBudget) canHoldPopped(s *Space, c *Call) bool {
	count, ok := ParseInt(c.Args[len(c.Args)-1])
	endsWithTimeout := c.Cmd.Flags&(Blocking|MovableKeys) == Blocking // like BLPOP
	hasCount := ok && len(c.Args) > 2 && !endsWithTimeout
	if !hasCount || count <= gainElements {
		return true
	}
	for i := range c.Keys {
		if n := int64((meter{space: s, call: c}).elements(&c.Keys[i])); n > 0 {
			bytes := s.sampledWeight(c.DB, &c.Keys[i], c.Now, int(min(count, deleteSamples))) / n * min(count, n)
			bytes += bytes / 8 // margin for sampling error
			return bytes <= min(b.longestReply(), b.luaRoom()+b.reply)
		}
	}
	return true
}

// movesMuch reports whether measuring must start with the next write, because the estimate would charge the script for
// too much data that it only moves or replaces.
func (b *scriptBudget) movesMuch(s *Space, c *Call, builds bool) bool {
	moved := b.read + b.removed
	if builds && c.replaces() != nil {
		moved += s.sampledWeight(c.Target(), c.replaces(), c.Now, deleteSamples)
	}
	return moved > b.room/4
}

// allows reports whether the script may add this many more bytes.
func (b *scriptBudget) allows(s *Space, now Millis, bytes int64) bool {
	if b.own.added+bytes <= b.room+b.copied+max(b.room/negligiblePart, b.tolerance) {
		return true
	}
	b.measureLarge(s, now)
	if b.own.added+bytes > b.room {
		b.copied = b.mayCopy()
	} else {
		// The estimate was too high, as it is for a script that moves data. Tolerate a larger error next time, or a
		// script with little room would remeasure a long queue every few jobs.
		b.tolerance = min(2*b.tolerance+smallRoom, unmeasuredBytes)
	}
	b.own.exceeded = b.own.added+bytes > b.room+b.copied
	return !b.own.exceeded
}

// mayCopy returns how far the keys may exceed their room, so that a script can store everything that it has read before
// it removes the source. The allowance is limited to the size of the script's Lua values, which keeps it small for a
// script that writes the same value endlessly.
func (b *scriptBudget) mayCopy() int64 {
	if b.read == 0 || b.gain.Held == nil {
		return 0
	}
	return max(b.copied, min(2*b.read, b.gain.Held(0))) // a short element counts twice as much in a key as in a reply
}

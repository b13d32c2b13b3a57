package cache

// Gain holds a script to its budget of memory, which growth_limit.go describes. Like Work it follows from the content
// of keys alone, so all replicas end a script at the same command. A change needs a new level.
type Gain struct {
	Spend func(Work)       // see Space.DoScripted
	Spent func() int64     // returns the Work of the script so far
	Bound func() Mebibytes // returns that of the script; 0: it has none
	Spare Mebibytes        // of the script that begins: see Call.Spare

	// Held returns the bytes of the script's values, with garbage up to a tolerance. It may be nil.
	Held func(tolerance int64) int64

	rules   budgetRules // of the running script; nil: it has no bound
	current scriptBudget
	frozen  frozenBudgets
}

// budgetRules is the budget of one level. Its methods are those of Gain.
type budgetRules interface {
	begin(g *Gain, script *Call, bound Mebibytes)
	luaRoom() int64
	do(s *Space, c *Call, cost Cost) bool
	end(s *Space)
}

// admittedLevel is the first level with the rules of this file.
const admittedLevel = 10

// Begin prepares the Gain for the call of a script.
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

// Room returns the bytes that the values of the script may take now; 0: any amount.
func (g *Gain) Room() int64 {
	if g.rules == nil {
		return 0
	}
	return g.rules.luaRoom()
}

// Do is Space.DoScripted for a script with a bound. It returns false if the script has to end. The call has then run
// completely or not at all.
func (g *Gain) Do(s *Space, c *Call, cost Cost) bool {
	if g.rules == nil {
		s.DoScripted(c, cost, g.Spend)
		return true
	}
	return g.rules.do(s, c, cost)
}

// End adds the script to its Tally, and forgets it.
func (g *Gain) End(s *Space) {
	if g.rules != nil {
		g.rules.end(s)
		g.rules = nil
	}
}

// scriptBudget decides whether a script may go on. A script that ends between two writes may have removed a job and
// stored it nowhere, so these rules avoid that where they can:
//
//  1. Each script begins, however full the server is.
//  2. Its net growth must fit into its room. So moving data is free, and so is storing its arguments.
//  3. Its values in Lua and the working memory of its commands must fit into the rest of the room and the spare memory.
//  4. Only a command that adds data ends it for its growth, and it ends before that command.
type scriptBudget struct {
	scriptUsage

	wrote     bool  // it has begun a write
	overdrawn bool  // the earlier scripts of its entry are far beyond the bound
	read      int64 // bytes of the replies to its commands on keys
	removed   int64 // bytes that it has removed before it was measured
	copied    int64 // bytes by which the keys may exceed the room: see mayCopy
	tolerance int64 // by which an estimate may exceed the room before large containers are measured again
}

func (b *scriptBudget) begin(g *Gain, script *Call, bound Mebibytes) {
	reserveIsUsedUp := b.takeShare(g, script, bound)
	// Even the smallest room has the arguments twice, because a queue may store a result in its job and in an event.
	switch {
	case b.entryIsOverdrawn(): // a transaction may have thousands of further scripts
		b.overdrawn = true
		b.shrinkRoom(tinyRoom + 2*b.arguments)
	case reserveIsUsedUp: // the retries of an endless script must not take the last memory
		b.shrinkRoom(smallRoom + 2*b.arguments)
	}
}

// takeShare gives the script its room and its spare memory.
func (b *scriptBudget) takeShare(g *Gain, script *Call, bound Mebibytes) (reserveIsUsedUp bool) {
	reserveIsUsedUp = bound == exhausted && g.Spare == 0
	bound, g.Spare = bound.Usable(g.Spare)
	b.start(g, script, bound)
	return reserveIsUsedUp
}

// shrinkRoom leaves less to the keys, but as much as before to the values in Lua.
func (b *scriptBudget) shrinkRoom(room int64) {
	b.spare += b.room - room
	b.room = room
}

func (b *scriptBudget) luaRoom() int64 {
	if b.own.overlong {
		return 1
	}
	bytes := b.room - b.own.added + b.spare - b.reply
	// A script whose values nearly fill its memory ends before its first write, and not for a few bytes after it.
	if b.wrote {
		bytes += b.room/8 + spareBytes/2
	}
	return max(bytes, 1)
}

func (b *scriptBudget) end(s *Space) {
	if t := b.script.Tally; t != nil {
		b.correctEstimates(s)
		b.own.added -= min(b.arguments, max(b.own.added, 0)) // as for a command, its arguments do not count
		b.addTo(t)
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
		s.freeGarbage(c, b.removed) // the script may now fill this memory
	}
	b.followSwap(s, c)
	addedBefore := b.own.added
	// A script beyond its room may still remove data or return, because ending it would free nothing.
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

// padding returns the room that a call needs for a string or a Bloom filter, beside its arguments.
func (b *scriptBudget) padding(s *Space, c *Call) int64 {
	if !c.Cmd.appends() {
		return s.padding(c)
	}
	// APPEND claims one copy itself. The string moves again each time that it grows by a quarter, and its earlier
	// places add up to four times that growth.
	length := int64(meter{space: s, call: c}.length(&c.Keys[0]))
	return 4 * min(length, max(b.own.added, 0))
}

// run runs a command, and reports whether it has fitted. It may exceed the room by the bytes that it replaces.
func (b *scriptBudget) run(s *Space, c *Call, cost Cost, replaced int64) bool {
	if !b.runClaimed(s, c, cost, replaced, b.overdrawn) {
		return false
	}
	// Replicas cut an overlong reply at different lengths, so its length must not count.
	if b.reply > b.longestReply() {
		b.own.overlong = true
	}
	if !b.own.overlong && len(c.Keys) > 0 {
		b.read += b.reply
	}
	return true
}

func (b *scriptBudget) longestReply() int64 { return b.room + b.spare }

// writeEstimated runs a write of a script that is not measured yet. It adds all that the write brings, and subtracts
// what is cheap to know of the data that it removes.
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
	case cmd.Flags&Fast == 0 && len(c.Keys) == 1 && b.room <= tightRoom: // it may trim its key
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

// canHoldPopped reports whether the script has room for the elements that a call would pop. If it were ended for that
// reply, they would be lost.
func (b *scriptBudget) canHoldPopped(s *Space, c *Call) bool {
	count, ok := ParseInt(c.Args[len(c.Args)-1])
	endsWithTimeout := c.Cmd.Flags&(Blocking|MovableKeys) == Blocking // as BLPOP does
	hasCount := ok && len(c.Args) > 2 && !endsWithTimeout
	if !hasCount || count <= gainElements {
		return true
	}
	for i := range c.Keys {
		if n := int64((meter{space: s, call: c}).elements(&c.Keys[i])); n > 0 {
			bytes := s.sampledWeight(c.DB, &c.Keys[i], c.Now, int(min(count, deleteSamples))) / n * min(count, n)
			bytes += bytes / 8 // for the error of the sample
			return bytes <= min(b.longestReply(), b.luaRoom()+b.reply)
		}
	}
	return true
}

// movesMuch reports whether the script has to be measured from the next write on, because it would be charged for too
// much data that it only moves or replaces.
func (b *scriptBudget) movesMuch(s *Space, c *Call, builds bool) bool {
	moved := b.read + b.removed
	if builds && c.replaces() != nil {
		moved += s.sampledWeight(c.Target(), c.replaces(), c.Now, deleteSamples)
	}
	return moved > b.room/4
}

// allows reports whether the script may go on to add some bytes.
func (b *scriptBudget) allows(s *Space, now Millis, bytes int64) bool {
	if b.own.added+bytes <= b.room+b.copied+max(b.room/negligiblePart, b.tolerance) {
		return true
	}
	b.measureLarge(s, now)
	if b.own.added+bytes > b.room {
		b.copied = b.mayCopy()
	} else { // it moves data, and with a tiny room it would measure a long queue again after a few jobs
		b.tolerance = min(2*b.tolerance+smallRoom, unmeasuredBytes)
	}
	b.own.exceeded = b.own.added+bytes > b.room+b.copied
	return !b.own.exceeded
}

// mayCopy returns the bytes by which the keys may exceed their room. A script may store all that it has read before it
// removes the source. It then still holds these values, unlike one that writes the same value without end.
func (b *scriptBudget) mayCopy() int64 {
	if b.read == 0 || b.gain.Held == nil {
		return 0
	}
	return max(b.copied, min(2*b.read, b.gain.Held(0))) // a short element weighs twice its length in a reply
}

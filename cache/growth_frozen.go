package cache

// This file holds the memory budgets (see growth_limit.go) for scripts in log entries below admittedLevel. Stored logs
// and replicas running earlier releases depend on every decision that these budgets make, so they must never change.
// The logs in testdata/release pin their behavior.

// frozenBudgets preallocates the budget for each level, so that running a script doesn't allocate one.
type frozenBudgets struct {
	level7 level7Budget
	level8 level8Budget
	level9 level9Budget
}

func (f *frozenBudgets) of(script *Call) budgetRules {
	switch {
	case script.Below(budgetLevel):
		return &f.level7
	case script.Below(netLevel):
		return &f.level8
	}
	return &f.level9
}

// level7Budget limits only what a script adds to keys, and only once the script is being measured; see scriptUsage.
type level7Budget struct{ scriptUsage }

func (b *level7Budget) begin(g *Gain, script *Call, bound Mebibytes) { b.start(g, script, bound) }

func (b *level7Budget) luaRoom() int64 { return 0 }

func (b *level7Budget) end(s *Space) {
	if t := b.script.Tally; t != nil {
		b.correctEstimates(s)
		b.addTo(t)
	}
	*b = level7Budget{}
}

func (b *level7Budget) do(s *Space, c *Call, cost Cost) bool {
	if c.Cmd.Flags&Write == 0 {
		s.DoScripted(c, cost, b.gain.Spend)
		return true
	}
	builds := b.prepareWrite(s, c, &cost)
	padding := b.padding(s, c)
	b.measured = b.measured || b.needsMeasuring(padding > smallRoom)
	if !b.measured {
		s.DoScripted(c, cost, b.gain.Spend)
		return true
	}
	if c.Cmd.Has(KeepsSource) {
		padding = s.weight(c.DB, &c.Keys[0], c.Now)
	}
	b.followSwap(s, c)
	addedBefore := b.own.added
	if !b.allows(s, c.Now, padding) {
		return false
	}
	b.before(s, c)
	s.DoScripted(c, cost, b.gain.Spend)
	b.after(s, c, builds)
	b.freeGarbage(s, c, addedBefore)
	return b.allows(s, c.Now, 0)
}

// padding returns the room that a call needs to grow a string or Bloom filter. APPEND may reallocate its string, and
// the abandoned copies add up to four times its length. For a huge string, that matters even in a script that is not
// being measured.
func (b *level7Budget) padding(s *Space, c *Call) int64 {
	const hugeBytes = 64 << 20
	if !c.Cmd.appends() {
		return s.padding(c)
	}
	length := int64(meter{space: s, call: c}.length(&c.Keys[0]))
	switch {
	case !b.measured && length <= hugeBytes:
		return 0
	// The script has added so little that the string is unlikely to be reallocated more than once.
	case b.own.added+int64(len(c.Args[2])) <= smallRoom:
		return length
	}
	return 4 * length
}

// allows reports whether the script may add this many more bytes.
func (b *level7Budget) allows(s *Space, now Millis, bytes int64) bool {
	if b.own.added+bytes <= b.room+b.room/negligiblePart {
		return true
	}
	b.measureLarge(s, now)
	b.own.exceeded = b.own.added+bytes > b.room
	return !b.own.exceeded
}

// level8Budget also limits Lua values and the working memory of commands. A script gets no credit for what it removes
// before measuring starts.
type level8Budget struct {
	level7Budget
	// full is set if the keys are at their ceiling (see exhausted) or the entry is far over its bound. The script is
	// then never measured, so it gets no credit for data that it replaces or removes.
	full bool
}

func (b *level8Budget) begin(g *Gain, script *Call, bound Mebibytes) {
	b.start(g, script, bound)
	b.full = bound == exhausted || b.entryIsOverdrawn()
	if b.full {
		b.room = tinyRoom + 2*b.arguments
	}
}

func (b *level8Budget) luaRoom() int64 {
	if b.own.overlong {
		return 1
	}
	unused := max(b.room-max(b.own.added, 0), 0)
	return max(unused+b.spare-b.reply, 1)
}

func (b *level8Budget) do(s *Space, c *Call, cost Cost) bool {
	if c.Cmd.Flags&Write == 0 {
		return b.run(s, c, cost, 0)
	}
	builds := b.prepareWrite(s, c, &cost)
	padding := b.padding(s, c)
	if !b.measured && !b.full {
		b.measured = b.needsMeasuring(padding > smallRoom || b.own.added > b.room/4)
	}
	if !b.measured {
		fits := b.run(s, c, cost, 0)
		if fits {
			b.own.added += b.own.claim.kept
		}
		return fits
	}
	b.followSwap(s, c)
	addedBefore := b.own.added
	if !b.allows(s, c.Now, padding) {
		return false
	}
	replaced := b.before(s, c)
	if !b.run(s, c, cost, replaced+b.estimated) {
		return false
	}
	b.after(s, c, builds)
	b.limitEstimates(s, c.Now)
	b.freeGarbage(s, c, addedBefore)
	return b.allows(s, c.Now, 0)
}

func (b *level8Budget) run(s *Space, c *Call, cost Cost, replaced int64) bool {
	if !b.runClaimed(s, c, cost, replaced, b.full) {
		return false
	}
	// Count the reply twice, because the script joins its parts, which may be copies.
	if !c.needsNoClaim() && !c.Cmd.Has(GetsStrings) {
		b.reply *= 2
	}
	return true
}

// level9Budget differs from scriptBudget when the keyspace is so large that only the server's reserve is left (the
// ceiling), or when the log entry is far over its memory bound (overdrawn). It then rejects the first write of a script
// that looks like a producer, meaning one that adds data before it has read any element of a key. A script in a
// transaction is rejected only if the entry is overdrawn.
type level9Budget struct {
	scriptBudget
	refuses bool
}

func (b *level9Budget) begin(g *Gain, script *Call, bound Mebibytes) {
	reserveIsUsedUp := b.takeShare(g, script, bound)
	if reserveIsUsedUp {
		b.shrinkRoom(smallRoom + b.arguments)
	}
	atCeiling := bound == exhausted && !script.InTxn // a transaction must not be applied partially
	b.refuses = atCeiling || b.entryIsOverdrawn()
}

func (b *level9Budget) end(s *Space) {
	b.scriptBudget.end(s)
	b.refuses = false
}

func (b *level9Budget) do(s *Space, c *Call, cost Cost) bool {
	fits := b.scriptBudget.do(s, c, cost)
	if b.refuses && fits && !b.own.overlong && c.returnedElement() {
		b.refuses = false
	}
	return fits
}

// returnedElement reports whether a call on a possible queue seems to have returned an element. Integers, errors and
// replies as short as nil, OK or an empty list don't count.
func (c *Call) returnedElement() bool {
	const queues = CategoryList | CategorySet | CategorySortedSet | CategoryStream
	if len(c.Keys) == 0 || c.Cmd.Categories&queues == 0 {
		return false
	}
	return c.Reply.HasParts() || c.Reply.Len() > len("$-1\r\n") && c.Reply.Buf[0] != ':' && c.Reply.Buf[0] != '-'
}

// Refuses reports whether a write must fail with OOM because the keys are at their ceiling or the entry is overdrawn.
// This applies only to scripts in level 9 log entries; see level9Budget.
func (g *Gain) Refuses(c *Call) bool {
	return g.frozen.level9.refuses && !g.frozen.level9.wrote && c.produces()
}

// produces reports whether level 9 treats a script that starts with this write as a producer.
func (c *Call) produces() bool {
	const lockBytes = 512
	if c.Cmd.Flags&DenyOOM == 0 || c.Cmd.takesOut() {
		return false
	}
	// Some worker scripts start by acquiring or renewing a lock, which is a short string set with a TTL or another
	// option.
	locks := c.Cmd.hasPrivate(setsStrings) && len(c.Keys) == 1 && len(c.Args) > 3 && c.brings() <= lockBytes
	return !locks && !c.lowersCounter()
}

// lowersCounter reports whether a call decreases a counter, as releasing a reentrant lock does.
func (c *Call) lowersCounter() bool {
	amount, _ := ParseInt(c.Args[len(c.Args)-1])
	return c.Cmd.hasPrivate(increments) && amount < 0 ||
		c.Cmd.hasPrivate(decrements) && (amount > 0 || len(c.Args) == 2)
}

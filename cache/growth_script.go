package cache

// Gain counts the bytes that a script adds to the keys, less those that it removes. Like Work it follows
// from the content of keys alone, so all replicas end a script at the same command. A change needs a new level.
//
// Most scripts are too short to get near their bound, so Gain begins to count only when their work and that of their
// Tally allow for a gainSlack-th of it. It then measures each key before and after a write. That would take too long
// for a large container, so there it adds the length of the command, and measures again when the sum exceeds the bound.
//
// From budgetLevel on, the keys share the bound with the claim of the running command and with the values in Lua.
// growth_net.go has the rules of netLevel.
type Gain struct {
	Spend func(Work)       // see Space.DoScripted
	Spent func() int64     // returns the Work of the script so far
	Bound func() Mebibytes // returns that of the script; 0: it has none
	Spare Mebibytes        // of the script that begins: see Call.Spare

	// Held returns the bytes of the script's values, with garbage up to a tolerance. It may be nil.
	Held func(tolerance int64) int64

	gainOfScript
}

// gainOfScript is the part of a Gain that each script begins anew.
type gainOfScript struct {
	script *Call
	bound  Mebibytes
	own    Tally
	others sums // of the scripts before it

	counts  bool
	room    int64             // that it may fill, if it counts or shares
	large   map[gainKey]int64 // the containers that it has written, with their part of added; its steps limit them
	written []writtenKey      // by the present command
	guessed int64             // the part of added for large containers since they were measured

	shares bool  // the script has a bound, and budgetLevel
	short  bool  // only at budgetLevel: no memory is left, so all that it writes counts, even if it replaces as much
	spare  int64 // that its values and the working memory of its commands may take beyond room
	reply  int64 // the buffers for the last reply

	netGain
}

type gainKey struct {
	db   int
	name string
}

type writtenKey struct {
	db   int
	key  *Key
	size int64
}

const (
	gainSlack      = 32
	gainFrom       = 2 << 20  // bytes that a script can add before Gain counts
	gainSmall      = 64 << 10 // likewise with one command, or after its Tally has been exceeded
	gainLeast      = 1 << 20  // the room of a script if others have used up the bound, but none has exceeded it
	gainShared     = 16 << 20 // the most that gainFrom, or gainLeast, grants to all scripts of a Tally
	gainShort      = 4 << 10  // the room of a script without memory, beside twice its arguments
	gainHuge       = 64 << 20 // see ahead
	gainElements   = 16       // of the largest container that is measured at each write
	gainPerElement = 16       // bytes beside its text
	gainPerKey     = 48       // likewise
)

// Begin prepares the Gain for the call of a script.
func (g *Gain) Begin(script *Call) {
	if g.script = script; script.Tally != nil {
		g.others = script.Tally.sums
	}
	if g.bound = g.Bound(); g.bound == 0 || script.Below(budgetLevel) {
		return
	}
	if !script.Below(netLevel) {
		g.beginNet()
		return
	}
	arguments := g.arguments()
	g.shares, g.short = true, g.bound == exhausted || g.others.added > g.bound.Bytes()+gainShared
	if g.room, g.spare = g.left()+arguments, spareOf(g.Spare)+arguments; g.short {
		g.room = gainShort + 2*arguments
	}
}

// arguments returns the bytes of KEYS and ARGV.
func (g *Gain) arguments() (bytes int64) {
	for _, arg := range g.script.Args[3:] {
		bytes += int64(len(arg))
	}
	return bytes
}

// left returns what the scripts and commands before this script have left to it.
func (g *Gain) left() int64 {
	bound := g.bound.Bytes()
	if g.others.exceeded || g.others.added > bound+gainShared {
		return max(bound-g.others.added, gainSmall)
	}
	return max(bound-g.others.added, gainLeast)
}

// Room returns the bytes that the values of the script may take now; 0: any amount.
func (g *Gain) Room() int64 {
	switch {
	case !g.shares:
		return 0
	case g.own.overlong:
		return 1
	case g.net:
		return max(g.room-g.own.added+g.spare+g.margin-g.reply, 1)
	}
	return max(max(g.room-max(g.own.added, 0), 0)+g.spare-g.reply, 1)
}

// End adds the script to its Tally, and forgets it.
func (g *Gain) End(s *Space) {
	if t := g.script.Tally; t != nil {
		if !g.own.exceeded && g.own.added > g.room/gainSlack { // the estimates leave out what it has removed
			g.measureLarge(s, g.script.Now)
		}
		if g.net { // as for a command, its arguments do not count
			g.own.added -= min(g.arguments(), max(g.own.added, 0))
			t.deleted += g.removed
			t.spent = t.spent || t.added+g.own.added > g.bound.Bytes()/8
		}
		t.added += g.own.added
		t.uncounted += g.own.uncounted
		t.exceeded = t.exceeded || g.own.exceeded
		t.built = nil // the script may have moved or deleted these keys
	}
	g.gainOfScript = gainOfScript{}
}

// Do is Space.DoScripted for a script with a bound. It returns false if the script has to end. The call has then run
// completely or not at all.
func (g *Gain) Do(s *Space, c *Call, cost Cost) bool {
	if c.Cmd.Flags&Write == 0 {
		return g.run(s, c, cost, 0)
	}
	builds := cost.after != nil || cost.before != nil && len(c.Keys) > 1 || c.Cmd.Has(Transfers)
	if cost.before != nil {
		cost.before(meter{s, c, g.Spend})
		cost.before = nil
	}
	if c.Cmd.StoreAt != 0 {
		c.Bound = g.bound
	}
	if g.net && g.margin == 0 {
		g.firstWrite()
	}
	if g.net && c.Cmd.Has(Pops) && !g.canHold(s, c) {
		return false
	}
	ahead := g.ahead(s, c)
	if !g.counts {
		if g.counts = g.net && g.movesMuch(s, c, builds) || !g.short && g.begins(ahead); !g.counts {
			return g.runUncounted(s, c, cost)
		}
		s.freeGarbage(c, g.removed) // the script may now fill this memory
	}
	switch {
	case c.Cmd.Has(KeepsSource) && !g.shares:
		ahead = s.weight(c.DB, &c.Keys[0], c.Now)
	case c.Cmd.Has(Swaps):
		g.measureLarge(s, c.Now)
		clear(g.large)
	}
	added := g.own.added
	// A script beyond its room may still remove data or return, because ending it would free nothing.
	if (!g.net || c.Cmd.Flags&DenyOOM != 0) && !g.allows(s, c.Now, ahead) {
		return false
	}
	replaced := g.before(s, c)
	if !g.run(s, c, cost, replaced+g.guessed) {
		return false
	}
	g.after(s, c, builds)
	if c.Cmd.Has(claims) && c.Cmd.Group == "hash" { // weight leaves out the room for deadlines
		g.own.added += g.own.claim.kept
	}
	if g.shares && g.guessed > max(g.room/8, spareBytes/4) { // or else the values in Lua would get too little
		g.measureLarge(s, c.Now)
	}
	s.freeGarbage(c, g.own.claim.working+g.own.claim.kept+max(added-g.own.added, 0))
	return g.net || g.allows(s, c.Now, 0)
}

// run is Space.DoScripted with a claim, and reports whether that fits. The arguments of a command that needs memory
// count as kept. The command may keep some bytes beyond the room, because they replace as many.
func (g *Gain) run(s *Space, c *Call, cost Cost, beyond int64) bool {
	if !g.shares {
		s.DoScripted(c, cost, g.Spend)
		return true
	}
	u, room, brings := &g.own.claim, max(g.room-g.own.added, 0), int64(0)
	if c.Cmd.Flags&DenyOOM != 0 {
		if brings = c.brings(); brings > room && (g.short || !g.copies(brings-room)) {
			g.own.exceeded = true
			return false
		}
	}
	amplifies := c.Amplifies()
	if !amplifies && (c.Cmd.Has(Brief) || c.Cmd.Has(GetsStrings) && len(c.Keys) == 1) { // it needs no limits
		s.DoScripted(c, cost, g.Spend)
		u.working, u.kept, g.reply = 0, brings, int64(c.Reply.Len())
		g.noteReply(c)
		return true
	}
	*u = claim{room: room + beyond, total: room + g.spare}
	if amplifies && g.Held != nil {
		u.total = max(u.total-g.Held(u.total/4), 1)
	}
	c.Bound, c.Spare, c.Tally = g.bound, g.Spare, &g.own
	s.DoScripted(c, cost, g.Spend)
	if !u.fits() {
		s.freeGarbage(c, u.kept)
		g.own.exceeded = true
		return false
	}
	u.kept = max(u.kept, brings)
	g.noteReply(c)
	// The script joins its parts, which may be copies. They count only below netLevel, because it drops them at once.
	if g.reply = int64(c.Reply.Len()); !c.Cmd.Has(GetsStrings) && !g.net {
		g.reply *= 2
	}
	return true
}

// copies reports whether a command may store some bytes beyond the room. Unless they are few, they must fit beside the
// values in Lua, of which they are a copy.
func (g *Gain) copies(bytes int64) bool {
	if bytes <= spareBytes || bytes <= spareBytes+g.arguments() {
		return true
	}
	return g.Held != nil && bytes <= g.spare-g.Held(g.spare/4)
}

// ahead returns the room that a call needs for a string or a Bloom filter. APPEND may move its string, and the earlier
// places, which add up to four times its length, are too small for it. For a huge string that matters in any script.
func (g *Gain) ahead(s *Space, c *Call) int64 {
	if appends := c.Cmd.Has(patchesString) && c.Cmd.Reach == 0; !appends {
		return s.padding(c)
	}
	switch length := int64(meter{space: s, call: c}.length(&c.Keys[0])); {
	case g.net: // the command claims one copy itself, and the string moves again only if it grows by a quarter
		return 4 * min(length, max(g.own.added, 0))
	case !g.counts && length <= gainHuge:
		return 0
	case g.own.added+int64(len(c.Args[2])) <= gainSmall: // so little moves a huge string only once
		return length
	default:
		return 4 * length
	}
}

// begins reports whether the Gain has to count from now on. The next command will pad some bytes.
func (g *Gain) begins(ahead int64) bool {
	from := int64(gainFrom)
	if g.others.exceeded || g.others.uncounted > gainShared {
		from = gainSmall
	}
	large := ahead > gainSmall || g.shares && g.own.added > g.room/4
	if g.own.uncounted = g.Spent() * bytesPerWork; g.own.uncounted <= from && !large {
		return false
	}
	if g.bound == 0 || g.others.uncounted+g.own.uncounted <= g.left()/gainSlack && !large {
		return false
	}
	if !g.net {
		g.room = g.left() + g.arguments() // any command may store its arguments
	}
	return true
}

// allows reports whether the script may go on to add some bytes.
func (g *Gain) allows(s *Space, now Millis, ahead int64) bool {
	// With the slack, a script near its bound is not measured at each command.
	if g.own.added+ahead <= g.room+g.copied+max(g.room/gainSlack, g.slack) {
		return true
	}
	g.measureLarge(s, now)
	if g.own.added+ahead > g.room {
		g.copied = g.mayCopy()
	} else if g.net { // it moves data, and with a tiny room it would measure a long queue again after a few jobs
		g.slack = min(2*g.slack+gainSmall, gainFrom)
	}
	g.own.exceeded = g.own.added+ahead > g.room+g.copied
	return !g.own.exceeded
}

// measureLarge replaces the estimates for large containers by their sizes.
func (g *Gain) measureLarge(s *Space, now Millis) {
	for id, estimate := range g.large {
		k := s.Layout().Key([]byte(id.name))
		g.large[id] = s.weight(id.db, &k, now)
		g.own.added += g.large[id] - estimate
	}
	g.guessed = 0
}

// before notes the keys that a call may change, with their sizes. It returns the sum of these.
func (g *Gain) before(s *Space, c *Call) (sum int64) {
	g.written = g.written[:0]
	var seen map[gainKey]bool
	note := func(db int, k *Key) {
		if db < 0 || db >= s.Layout().Databases || seen[gainKey{db, string(k.Bytes)}] {
			return
		}
		if seen != nil {
			seen[gainKey{db, string(k.Bytes)}] = true
		}
		size, known := g.large[gainKey{db, string(k.Bytes)}]
		if !known {
			size = s.weight(db, k, c.Now)
		}
		g.written, sum = append(g.written, writtenKey{db, k, size}), sum+size
	}
	if len(c.Keys) > 1 {
		seen = map[gainKey]bool{}
	}
	if c.Cmd.DatabaseAt != 0 { // the key leaves the selected database
		note(c.DB, &c.Keys[0])
	}
	for i := range c.Keys {
		if len(c.Keys) == 1 || c.Alters(i) {
			note(c.Target(), &c.Keys[i])
		}
	}
	return sum
}

// after counts the changes of these keys. builds reports whether the call may have replaced them by other values.
func (g *Gain) after(s *Space, c *Call, builds bool) {
	brought := int64(c.Reply.Len()) // it has the element that LMOVE has added
	for _, arg := range c.Args[1:] {
		brought += gainPerElement + int64(len(arg))
	}
	for _, w := range g.written {
		it, exists := s.findAt(w.db, w.key, c.Now)
		large := exists && it.slowToWeigh()
		size := w.size + brought
		if !large || builds {
			size = s.weight(w.db, w.key, c.Now)
		} else {
			g.guessed += brought
		}
		g.own.added += size - w.size
		if !large {
			delete(g.large, gainKey{w.db, string(w.key.Bytes)})
			continue
		}
		if g.large == nil {
			g.large = map[gainKey]int64{}
		}
		g.large[gainKey{w.db, string(w.key.Bytes)}] = size
		if builds && c.Cmd.Flags&DenyOOM == 0 { // a renamed value has been read only for this
			g.Spend(Work(min(size/gainPerElement, renameWork)))
		}
	}
}

// slowToWeigh reports whether it may take long to measure a value.
func (it item) slowToWeigh() bool {
	if !it.hasElements() {
		return false
	}
	v := it.container()
	return it.kind() == KindStream || v.Len() > gainElements
}

// weight returns the size of a key for a Gain, or 0 if it does not exist.
func (s *Space) weight(db int, k *Key, now Millis) int64 {
	it, exists := s.findAt(db, k, now)
	if !exists {
		return 0
	}
	x := it.extent()
	return int64(gainPerKey + len(k.Bytes) + x.bytes + x.elements*gainPerElement)
}

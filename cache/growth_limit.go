package cache

import "strconv"

// A command is in the log before it runs. If it took more memory than there is, it would end each replica, and again at
// each start. So the few commands that can add much more than their arguments have a bound: see Call.Bound.

// Mebibytes is an amount of memory.
type Mebibytes uint32

// Bytes returns the amount in bytes.
func (m Mebibytes) Bytes() int64 { return int64(m) << 20 }

// Exceeded describes why a command or a script with this bound has failed.
func (m Mebibytes) Exceeded() string {
	return "it would add more than " + strconv.Itoa(int(m)) + " MiB to the keys, too much for the free memory. " +
		"Store less at once, or give the server more memory"
}

// Amplifies reports whether a write may add much more than its arguments. Only such a call needs a Bound.
func (c *Call) Amplifies() bool {
	cmd := c.Cmd
	return cmd.Handler != nil || cmd.Long || cmd.growth != nil || cmd.Reach != 0 || cmd.Categories&CategoryBitmap != 0
}

// Adds estimates from the present values how many bytes a call adds to a key, beside its arguments. Replicas may
// disagree on that, so it serves for the verdict Outgrown. Scripts and SORT check their bound when they run.
func (s *Space) Adds(c *Call) (bytes int64, to *Key) {
	switch {
	case c.Cmd.Has(KeepsSource): // the copies of a long string share its memory
		if it, ok := s.find(c, &c.Keys[0]); ok && (it.hasElements() || it.roughly() > c.Bound.Bytes()) {
			bytes = it.roughly()
		}
		to = &c.Keys[1]
	case c.Cmd.Has(unites):
		for i := 1; i < len(c.Keys); i++ {
			if it, ok := s.find(c, &c.Keys[i]); ok {
				bytes = max(bytes, it.roughly())
			}
		}
		to = &c.Keys[0]
	default:
		if bytes = s.padding(c); bytes > 0 {
			to = &c.Keys[0]
		}
	}
	return bytes, to
}

// padding returns the bytes that a call adds to a string or a Bloom filter beside its arguments.
func (s *Space) padding(c *Call) int64 {
	if cmd := c.Cmd; cmd.Reach == 0 && cmd.reach == nil && (cmd.growth == nil || cmd.Group == "json") {
		return 0
	}
	g := s.Growth(c)
	if g.Value > maxStringBytes {
		return 0 // the command fails
	}
	return g.Most - g.Brings
}

// Tally adds up the Gains of scripts that share a bound. Its zero value is ready.
type Tally struct {
	added     int64
	uncounted int64 // the most that they may have added before their Gains began to count
	exceeded  bool
}

// Exceeded reports whether the bound has ended one of the scripts.
func (t *Tally) Exceeded() bool { return t.exceeded }

// Gain counts the bytes that a script adds to the keys, less those that it removes. Like Work it follows
// from the content of keys alone, so all replicas end a script at the same command. A change needs a new level.
//
// Most scripts are too short to get near their bound, so Gain begins to count only when their work and that of their
// Tally allow for a gainSlack-th of it. It then measures each key before and after a write. That would take too long
// for a large container, so there it adds the length of the command, and measures again when the sum exceeds the bound.
type Gain struct {
	Spend func(Work)       // see Space.DoScripted
	Spent func() int64     // returns the Work of the script so far
	Bound func() Mebibytes // returns that of the script; 0: it has none

	script *Call
	own    Tally
	others Tally // of the scripts before it

	counts  bool
	room    int64             // that it may fill, if it counts
	large   map[gainKey]int64 // the containers that it has written, with their part of added; its steps limit them
	written []writtenKey      // by the present command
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
	gainHuge       = 64 << 20 // see ahead
	gainElements   = 16       // of the largest container that is measured at each write
	gainPerElement = 16       // bytes beside its text
	gainPerKey     = 48       // likewise
)

// Begin prepares the Gain for the call of a script.
func (g *Gain) Begin(script *Call) {
	if g.script = script; script.Tally != nil {
		g.others = *script.Tally
	}
}

// End adds the script to its Tally, and forgets it.
func (g *Gain) End(s *Space) {
	if t := g.script.Tally; t != nil {
		if !g.own.exceeded && g.own.added > g.room/gainSlack { // the estimates leave out what it has removed
			g.measureLarge(s, g.script.Now)
		}
		t.added += g.own.added
		t.uncounted += g.own.uncounted
		t.exceeded = t.exceeded || g.own.exceeded
	}
	*g = Gain{Spend: g.Spend, Spent: g.Spent, Bound: g.Bound}
}

// Do is Space.DoScripted for a write. It returns false if the script has to end. The call has then run completely or
// not at all.
func (g *Gain) Do(s *Space, c *Call, cost Cost) bool {
	builds := cost.after != nil || cost.before != nil && len(c.Keys) > 1 || c.Cmd.Has(Transfers)
	if cost.before != nil {
		cost.before(meter{s, c, g.Spend})
		cost.before = nil
	}
	if c.Cmd.StoreAt != 0 {
		c.Bound = g.Bound()
	}
	ahead := g.ahead(s, c)
	if !g.counts && !g.begins(ahead) {
		s.DoScripted(c, cost, g.Spend)
		return true
	}
	switch {
	case c.Cmd.Has(KeepsSource):
		ahead = s.weight(c.DB, &c.Keys[0], c.Now)
	case c.Cmd.Has(Swaps):
		g.measureLarge(s, c.Now)
		clear(g.large)
	}
	if !g.allows(s, c.Now, ahead) {
		return false
	}
	g.before(s, c)
	s.DoScripted(c, cost, g.Spend)
	g.after(s, c, builds)
	return g.allows(s, c.Now, 0)
}

// ahead returns the room that a call needs for a string or a Bloom filter. APPEND may move its string, and the earlier
// places, which add up to four times its length, are too small for it. For a huge string that matters in any script.
func (g *Gain) ahead(s *Space, c *Call) int64 {
	if appends := c.Cmd.Has(patchesString) && c.Cmd.Reach == 0; !appends {
		return s.padding(c)
	}
	switch length := int64(meter{space: s, call: c}.length(&c.Keys[0])); {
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
	if g.own.uncounted = g.Spent() * bytesPerWork; g.own.uncounted <= from && ahead <= gainSmall {
		return false
	}
	bound := g.Bound().Bytes()
	left := max(bound-g.others.added, gainLeast)
	if g.others.exceeded || g.others.added > bound+gainShared {
		left = max(bound-g.others.added, gainSmall)
	}
	if bound == 0 || g.others.uncounted+g.own.uncounted <= left/gainSlack && ahead <= gainSmall {
		return false
	}
	g.counts, g.room = true, left
	for _, arg := range g.script.Args[3:] { // any command may store its arguments
		g.room += int64(len(arg))
	}
	return true
}

// allows reports whether the script may go on to add some bytes.
func (g *Gain) allows(s *Space, now Millis, ahead int64) bool {
	if g.own.added+ahead <= g.room+g.room/gainSlack { // so a script near its bound is not measured at each command
		return true
	}
	g.measureLarge(s, now)
	g.own.exceeded = g.own.added+ahead > g.room
	return !g.own.exceeded
}

// measureLarge replaces the estimates for large containers by their sizes.
func (g *Gain) measureLarge(s *Space, now Millis) {
	for id, estimate := range g.large {
		k := s.Layout().Key([]byte(id.name))
		g.large[id] = s.weight(id.db, &k, now)
		g.own.added += g.large[id] - estimate
	}
}

// before notes the keys that a call may change, with their sizes.
func (g *Gain) before(s *Space, c *Call) {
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
		g.written = append(g.written, writtenKey{db, k, size})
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

// sortOutgrows reports whether the values that SORT would store for some elements exceed the Bound of its call.
func (s *Space) sortOutgrows(c *Call, elements, patterns [][]byte) bool {
	if c.Bound == 0 || len(patterns) == 0 {
		return false
	}
	p, left := patternLookup{s: s, c: c, peeks: true}, c.Bound.Bytes()
	for i := 0; i < len(elements) && left >= 0; i++ {
		for _, pattern := range patterns {
			value, _ := p.find(pattern, elements[i])
			left -= argumentOverhead + int64(len(value))
		}
		s.pause(c, lookupWork*len(patterns))
	}
	return left < 0
}

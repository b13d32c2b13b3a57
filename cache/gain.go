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

// Outgrows reports whether a call would exceed its Bound with the present values. Replicas may disagree on that, so it
// serves for the verdict Outgrown. Scripts and SORT check their bound when they run.
func (s *Space) Outgrows(c *Call) bool {
	bound := c.Bound.Bytes()
	if bound == 0 {
		return false
	}
	sources := c.Keys
	switch c.Cmd.Name {
	case "copy":
		sources = sources[:1]
	case "sunionstore", "zunionstore", "bitop":
		sources = sources[1:]
	default:
		return bound < maxStringBytes && s.padding(c) > bound
	}
	for i := range sources {
		if it, ok := s.find(c, &sources[i]); ok && it.roughly() > bound {
			return true
		}
	}
	return false
}

// padding returns the bytes that a call adds to a string or a Bloom filter beside its arguments.
func (s *Space) padding(c *Call) int64 {
	if cmd := c.Cmd; cmd.Reach == 0 && cmd.Name != "bitfield" && (cmd.growth == nil || cmd.Group == "json") {
		return 0
	}
	g := s.Growth(c)
	if g.Value > maxStringBytes {
		return 0 // the command fails
	}
	return g.Most - g.Brings
}

// Gain counts the bytes that a script adds to the keys, less those that it removes. Like Work it follows
// from the content of keys alone, so all replicas end a script at the same command. A change needs a new level.
//
// Most scripts are too short to get near their bound, so Gain begins to count only when their work allows for a
// gainSlack-th of it. It then measures each key before and after a write. That would take too long for a large
// container, so there it adds the length of the command, and measures again when the sum exceeds the bound.
type Gain struct {
	Spend func(Work)       // see Space.DoScripted
	Spent func() int64     // returns the Work of the script so far
	Bound func() Mebibytes // returns that of the script; 0: it has none

	counts  bool
	added   int64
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
	gainSlack      = 16
	gainFrom       = 64 << 10 // bytes that a script can add before Gain asks for its bound
	gainElements   = 16       // of the largest container that is measured at each write
	gainPerElement = 16       // bytes beside its text
	gainPerKey     = 48       // likewise
)

// Reset prepares the Gain for the next script.
func (g *Gain) Reset() {
	if g.counts {
		*g = Gain{Spend: g.Spend, Spent: g.Spent, Bound: g.Bound}
	}
}

// Do is Space.DoScripted for a write. It returns false if the script has to end. The call has then run completely or
// not at all.
func (g *Gain) Do(s *Space, c *Call, cost Cost) bool {
	builds := cost.after != nil || cost.before != nil && len(c.Keys) > 1 || c.Cmd.Name == "move"
	if cost.before != nil {
		cost.before(meter{s, c, g.Spend})
		cost.before = nil
	}
	if c.Cmd.StoreAt != 0 {
		c.Bound = g.Bound()
	}
	ahead := s.padding(c)
	if !g.counts && !g.begins(ahead) {
		s.DoScripted(c, cost, g.Spend)
		return true
	}
	switch c.Cmd.Name {
	case "copy":
		ahead = s.weight(c.DB, &c.Keys[0], c.Now)
	case "append": // it may move the string to more than its present memory
		ahead = int64(meter{space: s, call: c}.length(&c.Keys[0]))
	case "swapdb":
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

// begins reports whether the Gain has to count from now on. The next command will pad some bytes.
func (g *Gain) begins(ahead int64) bool {
	if most := g.Spent() * bytesPerWork; most > gainFrom || ahead > gainFrom {
		bound := g.Bound().Bytes()
		g.counts = bound != 0 && (most > bound/gainSlack || ahead > gainFrom)
	}
	return g.counts
}

// allows reports whether the script may go on to add some bytes.
func (g *Gain) allows(s *Space, now Millis, ahead int64) bool {
	bound := g.Bound().Bytes()
	if g.added+ahead <= bound+bound/gainSlack { // so a script near its bound is not measured at each command
		return true
	}
	g.measureLarge(s, now)
	return g.added+ahead <= bound
}

// measureLarge replaces the estimates for large containers by their sizes.
func (g *Gain) measureLarge(s *Space, now Millis) {
	for id, estimate := range g.large {
		k := s.Layout().Key([]byte(id.name))
		g.large[id] = s.weight(id.db, &k, now)
		g.added += g.large[id] - estimate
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
	if c.Cmd.Name == "move" {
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
		g.added += size - w.size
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

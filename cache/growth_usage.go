package cache

// scriptUsage tracks the memory that the running script adds to keys. The budgets of all feature levels use it.
// growth_limit.go explains the terms bound, room and claim.
//
// Most scripts are too short to get near their bound, so at first a script's growth is only estimated. Once it has done
// enough work to have used a noticeable part of the bound, measuring starts: each key is measured before and after
// every write.
//
// Measuring a large container that often would be too slow. Each write to one is instead assumed to add the length of
// its arguments and reply, and the container is measured again only when these estimates become large enough to matter.
type scriptUsage struct {
	gain      *Gain
	script    *Call
	arguments int64 // total size of KEYS and ARGV

	bound Mebibytes // the log entry's bound
	room  int64     // bytes that the script may add to keys
	spare int64     // extra bytes for its Lua values and its commands' working memory

	own    Tally
	others sums  // totals for the earlier commands and scripts in the entry
	reply  int64 // size of the last reply

	measured  bool
	written   []writtenKey      // keys that the current command may change
	large     map[gainKey]int64 // sizes of the large containers written; the script's step limit bounds their number
	estimated int64             // part of own.added estimated for large containers since they were measured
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

// A log entry's writes may come from many clients, so each script gets a minimum room even if earlier ones have used up
// the bound.
const (
	minRoom        = 1 << 20  // while no script in the entry has exceeded its room
	smallRoom      = 64 << 10 // after one has
	tinyRoom       = 4 << 10  // when the entry is overdrawn
	overdraftBytes = 16 << 20 // an entry that is this far over its bound is overdrawn
)

const (
	unmeasuredBytes = 2 << 20 // scripts that can't have added more are usually not measured; see needsMeasuring
	negligiblePart  = 32      // an error below 1/32 of the room isn't worth a measurement

	gainElements   = 16 // containers with more elements, and all streams, count as large; see slowToWeigh
	gainPerElement = 16 // overhead in bytes
	gainPerKey     = 48 // overhead in bytes
)

// start initializes a zero scriptUsage for a script.
func (u *scriptUsage) start(g *Gain, script *Call, bound Mebibytes) {
	u.gain, u.script, u.bound = g, script, bound
	if script.Tally != nil {
		u.others = script.Tally.sums
	}
	for _, arg := range script.Args[3:] {
		u.arguments += int64(len(arg))
	}
	u.room = u.left() + u.arguments
	u.spare = spareOf(g.Spare) + u.arguments
}

func (u *scriptUsage) entryIsOverdrawn() bool { return u.others.added > u.bound.Bytes()+overdraftBytes }

// left returns how much of the bound the earlier scripts and commands have left for this script.
func (u *scriptUsage) left() int64 {
	bytes := u.bound.Bytes() - u.others.added
	if u.others.exceeded || u.entryIsOverdrawn() {
		return max(bytes, smallRoom)
	}
	return max(bytes, minRoom)
}

// addTo adds the script's usage to its entry's Tally.
func (u *scriptUsage) addTo(t *Tally) {
	t.added += u.own.added
	t.uncounted += u.own.uncounted
	t.exceeded = t.exceeded || u.own.exceeded
	t.built = nil // the script may have moved or deleted these keys
}

// prepareWrite charges the work that is known before a write runs, and removes it from cost. The result is true for
// writes that may store a whole new container, such as SUNIONSTORE, RESTORE and RENAME.
func (u *scriptUsage) prepareWrite(s *Space, c *Call, cost *Cost) (builds bool) {
	combinesKeys := cost.before != nil && len(c.Keys) > 1
	if cost.before != nil {
		cost.before(meter{s, c, u.gain.Spend})
		cost.before = nil
	}
	if c.Cmd.StoreAt != 0 {
		c.Bound = u.bound
	}
	return combinesKeys || cost.after != nil || c.Cmd.Has(Transfers)
}

func (c *Command) appends() bool { return c.hasPrivate(patchesString) && c.Reach == 0 }

// needsMeasuring records how much memory the script's work so far could have added, and reports whether that is too
// much to rely on an estimate. If large is set, the caller already knows that the script must be measured.
func (u *scriptUsage) needsMeasuring(large bool) bool {
	u.own.uncounted = u.gain.Spent() * bytesPerWork
	free := int64(unmeasuredBytes)
	if u.others.exceeded || u.others.uncounted > overdraftBytes {
		free = smallRoom
	}
	if large {
		return true
	}
	return u.own.uncounted > free && u.others.uncounted+u.own.uncounted > u.left()/negligiblePart
}

// runClaimed runs a script's command with Space.DoScripted, and reports whether the command stayed within its memory
// limit. The command may add what is left of the script's room, plus the number of bytes given as replaced.
//
// If its arguments alone exceed what is left, the command runs only if strict is false and mayStore allows it.
func (u *scriptUsage) runClaimed(s *Space, c *Call, cost Cost, replaced int64, strict bool) bool {
	g, taken := u.gain, &u.own.claim
	room := max(u.room-u.own.added, 0)
	var argBytes int64
	if c.Cmd.Flags&DenyOOM != 0 {
		argBytes = c.brings()
	}
	if argBytes > room && (strict || !u.mayStore(argBytes-room)) {
		u.own.exceeded = true
		return false
	}
	if c.needsNoClaim() {
		s.DoScripted(c, cost, g.Spend)
		taken.working, taken.kept = 0, argBytes
		u.reply = int64(c.Reply.Len())
		return true
	}
	*taken = claim{room: room + replaced, total: room + u.spare}
	if c.NeedsBound() && g.Held != nil {
		taken.total = max(taken.total-g.Held(taken.total/4), 1)
	}
	c.Bound, c.Spare, c.Tally = u.bound, g.Spare, &u.own
	s.DoScripted(c, cost, g.Spend)
	if !taken.fits() {
		s.freeGarbage(c, taken.kept)
		u.own.exceeded = true
		return false
	}
	taken.kept = max(taken.kept, argBytes)
	u.reply = int64(c.Reply.Len())
	return true
}

// needsNoClaim reports whether the call uses no more memory than its arguments plus one value.
func (c *Call) needsNoClaim() bool {
	getsOneString := c.Cmd.Has(GetsStrings) && len(c.Keys) == 1
	return (c.Cmd.Has(Brief) || getsOneString) && !c.NeedsBound()
}

// mayStore reports whether a command may store arguments that exceed the script's room by the given number of bytes. A
// small excess is always allowed. A larger one must fit in the spare memory together with the script's Lua values.
func (u *scriptUsage) mayStore(bytes int64) bool {
	if bytes <= spareBytes+u.arguments {
		return true
	}
	return u.gain.Held != nil && bytes <= u.spare-u.gain.Held(u.spare/4)
}

// freeGarbage frees about as much memory as the last write left behind as garbage.
func (u *scriptUsage) freeGarbage(s *Space, c *Call, addedBefore int64) {
	s.freeGarbage(c, u.own.claim.working+u.own.claim.kept+max(addedBefore-u.own.added, 0))
}

// followSwap is called before a write. It measures and forgets the large containers before SWAPDB, after which their
// keys would refer to other values.
func (u *scriptUsage) followSwap(s *Space, c *Call) {
	if c.Cmd.Has(Swaps) {
		u.measureLarge(s, c.Now)
		clear(u.large)
	}
}

// limitEstimates is called after a write, and remeasures if the estimates have grown large. Estimates that are far too
// high would leave too little memory for Lua values.
func (u *scriptUsage) limitEstimates(s *Space, now Millis) {
	if u.estimated > max(u.room/8, spareBytes/4) {
		u.measureLarge(s, now)
	}
}

// correctEstimates is called when the script ends, because the estimates ignore what it removed.
func (u *scriptUsage) correctEstimates(s *Space) {
	if !u.own.exceeded && u.own.added > u.room/negligiblePart {
		u.measureLarge(s, u.script.Now)
	}
}

// measureLarge replaces the estimates for large containers with their measured sizes.
func (u *scriptUsage) measureLarge(s *Space, now Millis) {
	for id, estimate := range u.large {
		k := s.Layout().Key([]byte(id.name))
		u.large[id] = s.weight(id.db, &k, now)
		u.own.added += u.large[id] - estimate
	}
	u.estimated = 0
}

// before records the keys that a call may change, along with their sizes, and returns the total size.
func (u *scriptUsage) before(s *Space, c *Call) (sum int64) {
	u.written = u.written[:0]
	if c.Cmd.StoreAt != 0 && len(c.Keys) == 1 && !c.Below(realWorkLevel) {
		// A SORT or GEORADIUS without STORE changes nothing, so don't spend time on measuring its key.
		return 0
	}
	var seen map[gainKey]bool
	note := func(db int, k *Key) {
		if db < 0 || db >= s.Layout().Databases || seen[gainKey{db, string(k.Bytes)}] {
			return
		}
		if seen != nil {
			seen[gainKey{db, string(k.Bytes)}] = true
		}
		size, known := u.large[gainKey{db, string(k.Bytes)}]
		if !known {
			size = s.weight(db, k, c.Now)
		}
		u.written, sum = append(u.written, writtenKey{db, k, size}), sum+size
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

// after accounts for the changes to the keys that the method before recorded. builds is the result of prepareWrite.
func (u *scriptUsage) after(s *Space, c *Call, builds bool) {
	maxAdded := int64(c.Reply.Len()) // include the reply, because it holds the element that LMOVE added
	for _, arg := range c.Args[1:] {
		maxAdded += gainPerElement + int64(len(arg))
	}
	for _, w := range u.written {
		it, exists := s.findAt(w.db, w.key, c.Now)
		large := exists && it.slowToWeigh()
		size := w.size + maxAdded
		if !large || builds {
			size = s.weight(w.db, w.key, c.Now)
		} else {
			u.estimated += maxAdded
		}
		u.own.added += size - w.size
		if !large {
			delete(u.large, gainKey{w.db, string(w.key.Bytes)})
			continue
		}
		if u.large == nil {
			u.large = map[gainKey]int64{}
		}
		u.large[gainKey{w.db, string(w.key.Bytes)}] = size
		// A command such as RENAME is cheap, but its large value was just measured, so charge the script for that work.
		if builds && c.Cmd.Flags&DenyOOM == 0 {
			u.gain.Spend(Work(min(size/gainPerElement, renameWork)))
		}
	}
	if c.Cmd.hasPrivate(claims) && c.Cmd.Group == "hash" { // weight doesn't include the space for field TTLs
		u.own.added += u.own.claim.kept
	}
}

// slowToWeigh reports whether measuring the value may be slow.
func (it item) slowToWeigh() bool {
	if !it.hasElements() {
		return false
	}
	v := it.container()
	return it.kind() == KindStream || v.Len() > gainElements
}

// weight returns a key's size as a Gain counts it, or 0 if the key does not exist.
func (s *Space) weight(db int, k *Key, now Millis) int64 {
	it, exists := s.findAt(db, k, now)
	if !exists {
		return 0
	}
	x := it.extent()
	return int64(gainPerKey + len(k.Bytes) + x.bytes + x.elements*gainPerElement)
}

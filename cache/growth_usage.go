package cache

// scriptUsage counts the memory of the running script, for the budgets of all levels.
//
// Most scripts are too short to get near their bound, so their growth is only estimated. Once their work allows for a
// noticeable part of the bound, each key is measured before and after a write. That would take too long for a large
// container, so there the length of the command is added, until the sum matters.
type scriptUsage struct {
	gain      *Gain
	script    *Call
	arguments int64 // bytes of KEYS and ARGV

	bound Mebibytes // of its entry
	room  int64     // the bytes that it may add to the keys
	spare int64     // the further bytes for its values and the working memory of its commands

	own    Tally
	others sums  // of the commands and scripts before it
	reply  int64 // bytes of the last reply

	measured  bool
	written   []writtenKey      // by the present command
	large     map[gainKey]int64 // the containers that it has written, with their sizes; its steps limit them
	estimated int64             // the part of own.added for large containers since they were measured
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

// The writes of an entry may belong to many clients, so each keeps some room when the others have used up the bound.
const (
	leastRoom      = 1 << 20  // while no script of the entry has exceeded its room
	smallRoom      = 64 << 10 // afterwards
	tinyRoom       = 4 << 10  // when the entry is overdrawn
	overdraftBytes = 16 << 20 // beyond its bound, at which an entry is overdrawn
)

const (
	unmeasuredBytes = 2 << 20 // that a script can add before it is measured
	negligiblePart  = 32      // an error below this part of the room is not worth a measurement

	gainElements   = 16 // of the largest container that is measured at each write
	gainPerElement = 16 // bytes beside its text
	gainPerKey     = 48 // likewise
)

// start prepares a zero scriptUsage for a script.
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

// left returns what the scripts and commands before this script have left to it.
func (u *scriptUsage) left() int64 {
	bytes := u.bound.Bytes() - u.others.added
	if u.others.exceeded || u.entryIsOverdrawn() {
		return max(bytes, smallRoom)
	}
	return max(bytes, leastRoom)
}

// addTo counts the script in the Tally of its entry.
func (u *scriptUsage) addTo(t *Tally) {
	t.added += u.own.added
	t.uncounted += u.own.uncounted
	t.exceeded = t.exceeded || u.own.exceeded
	t.built = nil // the script may have moved or deleted these keys
}

// prepareWrite spends the work that is known before a write, and takes it out of the cost. It reports whether the
// write may replace its keys by other values.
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

// needsMeasuring notes how much the work of the script may have added, and reports whether that is too much for an
// estimate. large says that the caller knows so already.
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

// runClaimed is Space.DoScripted with a claim, and reports whether that fits. The command may exceed the room by the
// bytes that it replaces. Unless strict is set, so may its arguments: see mayStore.
func (u *scriptUsage) runClaimed(s *Space, c *Call, cost Cost, replaced int64, strict bool) bool {
	g, taken := u.gain, &u.own.claim
	room := max(u.room-u.own.added, 0)
	var brings int64
	if c.Cmd.Flags&DenyOOM != 0 {
		brings = c.brings()
	}
	if brings > room && (strict || !u.mayStore(brings-room)) {
		u.own.exceeded = true
		return false
	}
	if c.needsNoClaim() {
		s.DoScripted(c, cost, g.Spend)
		taken.working, taken.kept = 0, brings
		u.reply = int64(c.Reply.Len())
		return true
	}
	*taken = claim{room: room + replaced, total: room + u.spare}
	if c.Amplifies() && g.Held != nil {
		taken.total = max(taken.total-g.Held(taken.total/4), 1)
	}
	c.Bound, c.Spare, c.Tally = u.bound, g.Spare, &u.own
	s.DoScripted(c, cost, g.Spend)
	if !taken.fits() {
		s.freeGarbage(c, taken.kept)
		u.own.exceeded = true
		return false
	}
	taken.kept = max(taken.kept, brings)
	u.reply = int64(c.Reply.Len())
	return true
}

// needsNoClaim reports whether a call takes no more memory than its arguments and one value.
func (c *Call) needsNoClaim() bool {
	getsOneString := c.Cmd.Has(GetsStrings) && len(c.Keys) == 1
	return (c.Cmd.Has(Brief) || getsOneString) && !c.Amplifies()
}

// mayStore reports whether the arguments of a command may exceed the room by some bytes. Unless these are few, they
// must fit beside the values in Lua, of which they are a copy.
func (u *scriptUsage) mayStore(bytes int64) bool {
	if bytes <= spareBytes+u.arguments {
		return true
	}
	return u.gain.Held != nil && bytes <= u.spare-u.gain.Held(u.spare/4)
}

// freeGarbage frees about as much memory as the last write has left behind.
func (u *scriptUsage) freeGarbage(s *Space, c *Call, addedBefore int64) {
	s.freeGarbage(c, u.own.claim.working+u.own.claim.kept+max(addedBefore-u.own.added, 0))
}

// followSwap precedes a write. After SWAPDB, the names of the large containers would lead to other values.
func (u *scriptUsage) followSwap(s *Space, c *Call) {
	if c.Cmd.Has(Swaps) {
		u.measureLarge(s, c.Now)
		clear(u.large)
	}
}

// limitEstimates follows a write. Estimates that are much too high would leave too little to the values in Lua.
func (u *scriptUsage) limitEstimates(s *Space, now Millis) {
	if u.estimated > max(u.room/8, spareBytes/4) {
		u.measureLarge(s, now)
	}
}

// correctEstimates follows the script, because the estimates leave out what it has removed.
func (u *scriptUsage) correctEstimates(s *Space) {
	if !u.own.exceeded && u.own.added > u.room/negligiblePart {
		u.measureLarge(s, u.script.Now)
	}
}

// measureLarge replaces the estimates for large containers by their sizes.
func (u *scriptUsage) measureLarge(s *Space, now Millis) {
	for id, estimate := range u.large {
		k := s.Layout().Key([]byte(id.name))
		u.large[id] = s.weight(id.db, &k, now)
		u.own.added += u.large[id] - estimate
	}
	u.estimated = 0
}

// before notes the keys that a call may change, with their sizes. It returns the sum of these.
func (u *scriptUsage) before(s *Space, c *Call) (sum int64) {
	u.written = u.written[:0]
	if c.Cmd.StoreAt != 0 && len(c.Keys) == 1 && !c.Below(realWorkLevel) {
		return 0 // without STORE it changes nothing, and its cost would not pay for weighing its key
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

// after counts the changes of these keys. builds reports whether the call may have replaced them by other values.
func (u *scriptUsage) after(s *Space, c *Call, builds bool) {
	brought := int64(c.Reply.Len()) // it has the element that LMOVE has added
	for _, arg := range c.Args[1:] {
		brought += gainPerElement + int64(len(arg))
	}
	for _, w := range u.written {
		it, exists := s.findAt(w.db, w.key, c.Now)
		large := exists && it.slowToWeigh()
		size := w.size + brought
		if !large || builds {
			size = s.weight(w.db, w.key, c.Now)
		} else {
			u.estimated += brought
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
		if builds && c.Cmd.Flags&DenyOOM == 0 { // a renamed value has been read only for this
			u.gain.Spend(Work(min(size/gainPerElement, renameWork)))
		}
	}
	if c.Cmd.hasPrivate(claims) && c.Cmd.Group == "hash" { // weight leaves out the room for deadlines
		u.own.added += u.own.claim.kept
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

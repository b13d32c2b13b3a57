package cache

import (
	"strconv"

	"duva/persist/rdb"
)

// A command is in the log before it runs. If it took more memory than there is, it would end each replica, and again at
// each start. So an entry has one budget of memory, its bound: see Call.Bound. Everything that takes more than its
// arguments is measured against it while it runs:
//
//	a command      claims each part of its result and of its working memory, before it changes a key: see Call.takes
//	a script       has a Gain, which counts its keys, its commands and its values in Lua
//	the entry      has a Tally of what its commands and scripts have added so far
//
// Memory that is free again after the entry may exceed the bound: see Call.Spare.
//
// Only the content of keys counts, and never their layout in memory, so all replicas refuse the same commands. A change
// of any number here needs a new level.

// budgetLevel is the first level on which commands and the values of Lua count. At level 7 only the keys that scripts
// add do so, and the result of SORT with GET.
const budgetLevel = 8

const (
	spareBytes = 16 << 20 // the least Call.Spare; the server keeps a reserve for them
	indexBytes = 16       // of working memory for each member, while the index of a sorted set is built
)

// spareOf returns the bytes that a Call.Spare allows.
func spareOf(m Mebibytes) int64 { return max(m.Bytes(), spareBytes) }

// elementBytes has the memory of an element beside its text, by the kind that clients know: see package types.
var elementBytes = [...]int{KindList: 2, KindHash: 9, KindSet: 7, KindSortedSet: 21, KindStream: 8}

// deadlineBytes is the further memory of a field in a hash with deadlines.
const deadlineBytes = 21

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
	return cmd.Handler != nil || cmd.Long || cmd.growth != nil || cmd.Reach != 0 || cmd.Has(claims) ||
		cmd.Categories&CategoryBitmap != 0
}

// brings returns the bytes of the arguments.
func (c *Call) brings() (bytes int64) {
	for _, arg := range c.Args[1:] {
		bytes += int64(len(arg))
	}
	return bytes
}

// claim is the memory that a running command has taken, in bytes. It only grows, so a command is refused if and only if
// its whole work does not fit, however it is divided into slices.
type claim struct {
	working int64 // is free again after the command
	kept    int64 // stays in its keys

	room  int64 // limits kept
	total int64 // limits the sum; 0: the command has no limits
}

func (u *claim) fits() bool { return u.total == 0 || u.kept <= u.room && u.kept+u.working <= u.total }

// claim returns the claim of a call with a Tally.
func (c *Call) claim() *claim {
	if c.Job != nil {
		return &c.Job.claim
	}
	return &c.Tally.claim
}

// bounded reports whether takes can fail. A command may skip measurements otherwise.
func (c *Call) bounded() bool { return c.Tally != nil && c.claim().total != 0 }

// takes claims memory, and reports whether all that the command has claimed so far fits into its bound. If not, the
// command must end without a change, and call refuse. Its row must make Amplifies true.
func (c *Call) takes(working, kept int) bool {
	if c.Tally == nil {
		return true
	}
	u := c.claim()
	u.working, u.kept = u.working+int64(working), u.kept+int64(kept)
	return u.fits()
}

// fits reports whether no call of takes has failed.
func (c *Call) fits() bool { return c.Tally == nil || c.claim().fits() }

// refuse replies to a command that has exceeded its bound.
func (c *Call) refuse() {
	if j := c.Job; j != nil && j.prepares { // it had only a part of the bound, so it runs again in its transaction
		j.changed.Store(true)
	}
	c.Reply.Error(Outgrown.Fault(c))
}

// needs is takes and refuse for a command that has not begun its work or its reply.
func (c *Call) needs(working, kept int) bool {
	fits := c.takes(working, kept)
	if !fits {
		c.refuse()
	}
	return fits
}

// lengthens is needs for a string or a module's value that gets at least a length. it may be the zero item. Whether the
// value has to move depends on its history, so the claim assumes that it does.
func (c *Call) lengthens(it item, length int) bool {
	if c.Tally == nil {
		return true
	}
	old := 0
	if it.ok() {
		old = it.length()
	}
	return length <= old || c.needs(old+old/4, length-old)
}

// needsValue is needs for a copy of the value of a key, which stays if kept is set. It may pause.
func (s *Space) needsValue(c *Call, k *Key, kept bool) bool {
	take := func(bytes int) bool {
		if kept {
			return c.needs(0, bytes)
		}
		return c.needs(bytes, 0)
	}
	if !c.bounded() {
		return true
	}
	it, found := s.find(c, k)
	if !found || !it.hasElements() { // copies of a long string share its memory, but only until a restart
		return !found || take(it.length())
	}
	kind, row, v := it.kind().named(), it.row(), s.source(c, it)
	n, part := row.len(&v), jobWork/max(1, row.heavy)
	if kind == KindSortedSet && !c.needs(n*indexBytes, 0) {
		return false
	}
	for rank := 0; rank < n; rank += part {
		bytes := 0
		row.each(&v, rank, min(part, n-rank), func(e *rdb.Element) bool {
			bytes += storedBytes(kind, e)
			return true
		})
		if !take(bytes) {
			return false
		}
		s.pause(c, jobWork/2)
	}
	return true
}

// storedBytes returns the memory of an element in a container of a kind that clients know.
func storedBytes(kind Kind, e *rdb.Element) int {
	bytes := elementBytes[kind] + len(e.Text) + len(e.Value)
	if kind == KindHash && e.Deadline != 0 {
		bytes += deadlineBytes
	}
	return bytes
}

// Tally adds up what the commands and scripts that share a bound have added to the keys. Its zero value is ready.
type Tally struct {
	sums

	claim    claim      // of the command that runs, unless it is a job
	built    *builtKeys // may be nil
	stopped  bool       // the present transaction has exceeded the bound
	overlong bool       // the last reply to a script has exceeded its resp.Bounds
}

// sums is the part of a Tally that a script needs of its predecessors.
type sums struct {
	added     int64
	uncounted int64 // the most that scripts may have added before their Gains began to count
	exceeded  bool
}

// builtKeys has the part of Tally.added that is in each key. It returns when a later command deletes or replaces the
// key. Parts below builtFrom never return, so the bound limits the number of keys.
type builtKeys struct{ bytes map[gainKey]int64 }

const builtFrom = 256

// Exceeded reports whether the bound has ended one of the scripts.
func (t *Tally) Exceeded() bool { return t.exceeded }

const errStopped = "OOM command not allowed: an earlier command of the transaction has needed more than the free " +
	"memory, so the later writes have not run"

// limits returns an empty claim for the next command. If others have used up the bound, small commands still get a
// little, because they may belong to other clients.
func (t *Tally) limits(c *Call) claim {
	if c.Bound == 0 || c.Cmd.Handler != nil || !c.Amplifies() {
		return claim{}
	}
	left := c.Bound.Bytes() - t.added
	room := max(left, min(left+gainLeast, gainSmall), 0) + c.brings()
	return claim{room: room, total: room + spareOf(c.Spare)}
}

// begin precedes a command, and each of its slices. It reports whether the command may run. The writes of a transaction
// end at a refused one, because they may delete the sources of its result.
func (t *Tally) begin(c *Call) bool {
	if c.Marks&Scripted != 0 { // its Gain has set the limits
		return true
	}
	if t.stopped = t.stopped && c.Marks&Joined != 0; t.stopped {
		return false
	}
	t.claim = t.limits(c)
	if j := c.Job; j != nil && j.prepares { // only now is it known what the earlier commands have left
		if j.claim.room, j.claim.total = t.claim.room, t.claim.total; !j.claim.fits() {
			j.changed.Store(true)
		}
	}
	return true
}

// end follows the last slice of a command, before its reply is complete.
func (t *Tally) end(s *Space, c *Call) {
	if c.Marks&Scripted != 0 {
		t.overlong = c.Reply.Over()
		return
	}
	u := &t.claim
	if u.total == 0 && t.built == nil {
		return
	}
	garbage := u.working
	switch {
	case !u.fits():
		t.stopped, garbage = true, u.kept
	case u.kept > 0 && u.total != 0:
		garbage += t.keep(c, max(u.kept-c.brings(), 0))
	case t.built != nil && !(c.Cmd.Has(Transfers) && s.Exists(c.DB, &c.Keys[0], c.Now)):
		garbage += t.follow(c)
	}
	s.freeGarbage(c, garbage)
}

// keep counts the bytes that a command has added. It returns those of an earlier result that it has replaced.
func (t *Tally) keep(c *Call, bytes int64) (replaced int64) {
	last := len(c.Keys) - 1
	switch {
	case last == 0:
		t.put(c.DB, &c.Keys[0], t.take(c.DB, &c.Keys[0])+bytes)
	case c.Cmd.Flags&(DenyOOM|Module) == DenyOOM: // it has built a new value, like COPY
		if c.Alters(0) {
			last = 0
		}
		replaced = t.take(c.Target(), &c.Keys[last])
		t.put(c.Target(), &c.Keys[last], bytes)
	default:
		t.added += bytes
	}
	return replaced
}

// follow notes that a command has deleted or moved keys, if it is of such a kind. It returns the bytes that are free.
func (t *Tally) follow(c *Call) (freed int64) {
	switch cmd := c.Cmd; {
	case cmd.Has(Swaps):
		t.built = nil
	case cmd.Has(Deletes):
		for i := range c.Keys {
			freed += t.take(c.DB, &c.Keys[i])
		}
	case cmd.Has(Transfers) && !cmd.Has(KeepsSource):
		if moved, to := t.take(c.DB, &c.Keys[0]), &c.Keys[len(c.Keys)-1]; moved > 0 {
			freed = t.take(c.Target(), to)
			t.put(c.Target(), to, moved)
		}
	}
	return freed
}

// in returns the part of added that is in a key.
func (t *Tally) in(db int, k *Key) int64 {
	if t.built == nil {
		return 0
	}
	return t.built.bytes[gainKey{db, string(k.Bytes)}]
}

// take subtracts that part, and returns it.
func (t *Tally) take(db int, k *Key) int64 {
	bytes := t.in(db, k)
	if bytes > 0 {
		t.added -= bytes
		delete(t.built.bytes, gainKey{db, string(k.Bytes)})
	}
	return bytes
}

// put adds the part of a key that has none.
func (t *Tally) put(db int, k *Key, bytes int64) {
	if t.added += bytes; bytes < builtFrom {
		return
	}
	if t.built == nil {
		t.built = &builtKeys{map[gainKey]int64{}}
	}
	t.built.bytes[gainKey{db, string(k.Bytes)}] = bytes
}

// Foresee counts a write that has not run yet, by the estimate of Space.Adds, and returns the sum so far. So a proposer
// can refuse a whole transaction that would exceed its bound halfway. The Tally must not be that of an entry.
func (t *Tally) Foresee(s *Space, c *Call) (added int64) {
	if !c.Amplifies() || c.Cmd.Handler != nil {
		if t.built != nil {
			t.follow(c)
		}
		return t.added
	}
	if c.Cmd.Reach != 0 && c.Reach() < gainSmall { // saves the lookup for most calls of SETBIT
		return t.added
	}
	if bytes, to := s.Adds(c); to != nil {
		for i := range c.Keys { // Adds sees the present values, and not those that earlier writes will leave
			bytes = max(bytes, t.in(c.DB, &c.Keys[i]))
		}
		t.take(c.Target(), to)
		t.put(c.Target(), to, bytes)
	}
	return t.added
}

// freeGarbage frees about as many bytes of deleted containers as a call has left, because no sweep runs within a
// transaction or a script.
func (s *Space) freeGarbage(c *Call, bytes int64) {
	const sliceBytes = freeBlocks * 256 // few blocks are smaller
	if bytes >= sliceBytes {
		s.eachStore(c, func(st *store) { st.freeContainers(int(bytes / sliceBytes)) })
	}
}

// Gain counts the bytes that a script adds to the keys, less those that it removes. Like Work it follows
// from the content of keys alone, so all replicas end a script at the same command. A change needs a new level.
//
// Most scripts are too short to get near their bound, so Gain begins to count only when their work and that of their
// Tally allow for a gainSlack-th of it. It then measures each key before and after a write. That would take too long
// for a large container, so there it adds the length of the command, and measures again when the sum exceeds the bound.
//
// From budgetLevel on, the keys share the bound with the claim of the running command and with the values in Lua. The
// bound 1 then means that no memory is left. The writes of an ended script remain, so the retries of an endless one
// would fill any reserve. Therefore each script may then write only about as much as its arguments have.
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
	short  bool  // no memory is left, so all that it writes counts, even if it replaces as much
	spare  int64 // that its values and the working memory of its commands may take beyond room
	reply  int64 // the buffers for the last reply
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
	arguments := g.arguments()
	g.shares, g.short = true, g.bound == 1 || g.others.added > g.bound.Bytes()+gainShared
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
	}
	return max(max(g.room-max(g.own.added, 0), 0)+g.spare-g.reply, 1)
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
	ahead := g.ahead(s, c)
	if !g.counts && (g.short || !g.begins(ahead)) {
		fits := g.run(s, c, cost, 0)
		if fits {
			g.own.added += g.own.claim.kept
		}
		return fits
	}
	switch {
	case c.Cmd.Has(KeepsSource) && !g.shares:
		ahead = s.weight(c.DB, &c.Keys[0], c.Now)
	case c.Cmd.Has(Swaps):
		g.measureLarge(s, c.Now)
		clear(g.large)
	}
	if !g.allows(s, c.Now, ahead) {
		return false
	}
	added, replaced := g.own.added, g.before(s, c)
	if !g.run(s, c, cost, replaced+g.guessed) {
		return false
	}
	g.after(s, c, builds)
	if c.Cmd.Has(claims) && c.Cmd.Group == "hash" { // weight leaves out the room for deadlines
		g.own.added += g.own.claim.kept
	}
	s.freeGarbage(c, g.own.claim.working+g.own.claim.kept+max(added-g.own.added, 0))
	if g.shares && g.guessed > max(g.room/8, spareBytes/4) { // or else the values in Lua would get too little
		g.measureLarge(s, c.Now)
	}
	return g.allows(s, c.Now, 0)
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
	if g.reply = int64(c.Reply.Len()); !c.Cmd.Has(GetsStrings) { // the script joins its parts, which may be copies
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
	g.counts, g.room = true, g.left()+g.arguments() // any command may store its arguments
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

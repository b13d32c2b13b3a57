package cache

import (
	"slices"
	"strconv"

	"duva/cache/internal/glob"
	"duva/resp"
)

// Walk is a running KEYS or SCAN. It visits the shards in the order of their slots, and the keys of a shard in the
// order of their hashes. It does so in slices, so that other commands run in between:
//
//	w := c.Cmd.Walk(layout, c)
//	for !w.Done() {
//		// with the owner of shard w.Shard() held:
//		w.Step(space)
//	}
//	w.Finish()
//
// A key that exists during the whole walk is visited exactly once. A key that is created or deleted meanwhile may
// be missed.
//
// Walk appends the keys that it finds to the reply of the call. Finish completes the reply: it begins with the
// number of keys. resp.Bounds.Most limits its length.
type Walk struct {
	layout *Layout
	db     int
	now    Millis
	globs  Pattern
	only   typeNumber // the type to report, anyKind, or noKind for an unknown name

	shard    int    // the next slice begins in this shard ...
	position uint64 // ... at this position
	left     int64  // number of items still to visit; practically unlimited for KEYS
	slice    int    // number of items in the next slice
	work     int    // of all slices so far, in the unit of Pattern.work
	end      int    // the walk ends with the shard of the slot before this one
	form     cursorForm
	in       func(shard int) bool // see Only

	slots bool // only the keys of slot count: WalkSlot
	slot  int
	most  int64 // number of keys in the reply; further ones are left out

	reply  *resp.Reply
	from   resp.Mark   // the position of the first key in reply
	found  int         // number of keys in reply
	cursor bool        // the reply begins with a cursor: SCAN
	count  bool        // the reply is only the number of keys
	survey *survey     // the reply is this one: MEMORY SURVEY
	census *slotCensus // the reply is this one: CLUSTER SLOT-STATS
	err    string      // the error to reply instead
}

const (
	anyKind = -1
	noKind  = -2

	noShard = -1 // comes after the last one

	// sliceWork limits a slice to 500 items, or fewer if keys are long or the pattern is expensive. 500 items that
	// are not in the processor's cache take about 60 us; a pause for other commands costs 2 us. The first slice has
	// firstSlice items to measure their cost. A slice has at most four times the items of the one before.
	sliceWork  = 500
	firstSlice = 64

	scanCount = 10 // the default of COUNT
)

func newWalk(l *Layout, c *Call) *Walk {
	return &Walk{layout: l, db: c.DB, now: c.Now, globs: glob.All(), only: anyKind, left: 1<<63 - 1, slice: firstSlice, end: slots, most: 1<<63 - 1,
		shard: l.Shard(0), reply: c.Reply, from: c.Reply.Mark()}
}

func walkKeys(l *Layout, c *Call) *Walk {
	w := newWalk(l, c)
	w.globs = NewPattern(slices.Clone(c.Args[1]))
	return w
}

// RunWalk runs a command with a walk to its end, as a transaction requires.
func RunWalk(s *Space, c *Call) {
	w := c.Cmd.Walk(s.layout, c)
	if w.cursor && w.err == "" && c.scansAlike() {
		s.runLoggedScan(c, w)
		return
	}
	w.Only(s.shows)
	for !w.Done() {
		w.Step(s)
	}
	w.Finish()
	s.examined(c, w.work*matchWork)
}

func walkScan(l *Layout, c *Call) *Walk {
	w := newWalk(l, c)
	w.cursor, w.left = true, scanCount
	cursor, ok := parseCursor(c.Args[1])
	if !ok {
		return w.fail(errCursor)
	}
	for args := c.Args[2:]; len(args) > 0; args = args[2:] {
		switch {
		case len(args) < 2:
			return w.fail(ErrSyntax)
		case Is(args[0], "count"):
			if w.left, ok = ParseInt(args[1]); !ok {
				return w.fail(ErrNotInteger)
			}
			if w.left < 1 {
				return w.fail(ErrSyntax)
			}
		case Is(args[0], "match"):
			w.globs = NewPattern(slices.Clone(args[1]))
		case Is(args[0], "type"):
			w.only = typeNamed(args[1])
		default:
			return w.fail(ErrSyntax)
		}
	}
	w.seek(cursor)
	return w
}

// WalkSlot starts CLUSTER COUNTKEYSINSLOT slot, or CLUSTER GETKEYSINSLOT slot count. It visits the keys of one shard.
func WalkSlot(l *Layout, c *Call) *Walk {
	w := newWalk(l, c)
	slot, ok := ParseInt(c.Args[2])
	if ok && len(c.Args) > 3 {
		w.most, ok = ParseInt(c.Args[3])
	}
	switch {
	case !ok:
		return w.fail(ErrNotInteger)
	case len(c.Args) > 3 && (slot < 0 || slot >= slots || w.most < 0):
		return w.fail("ERR Invalid slot or number of keys")
	case slot < 0 || slot >= slots:
		return w.fail("ERR Invalid slot")
	}
	w.slots, w.slot, w.count = true, int(slot), len(c.Args) == 3
	w.shard = l.Shard(w.slot)
	w.end = w.slot + 1
	return w
}

// parseCursor accepts the same text as strtoul: digits up to the first zero byte, with or without a sign. Empty
// text is 0.
func parseCursor(b []byte) (cursor uint64, ok bool) {
	b = untilZero(b)
	negative := len(b) > 1 && b[0] == '-'
	if len(b) > 1 && (negative || b[0] == '+') {
		b = b[1:]
	}
	if len(b) == 0 {
		return 0, true
	}
	cursor, err := strconv.ParseUint(string(b), 10, 64)
	if negative {
		cursor = -cursor
	}
	return cursor, err == nil
}

// Scripts that a log repeats visit the keys in another order. Their cursors are these numbers, which Lua prints with all digits.
const (
	FirstScriptCursor = 1 << 46
	ScriptCursors     = 1 << 44 // their number on level 4

	scriptCursors = ScriptCursors + scanEnd // on all levels
)

// seek moves the walk to a cursor. For one of a script, the walk begins again, so that it misses no key. For a number that cannot be a
// cursor, the walk is complete at once.
func (w *Walk) seek(cursor uint64) {
	if cursor-FirstScriptCursor < scriptCursors {
		cursor = 0
	}
	l := w.layout
	shard, position, ok := w.form.decode(l, cursor)
	if !ok || shard >= l.Shards && l.partition() == nil {
		w.shard, w.left = noShard, 0
		return
	}
	w.shard = l.Shard(l.FirstSlot(shard))
	if l.within(w.shard, shard) {
		w.position = position
	}
}

// next returns the cursor for the current position.
func (w *Walk) next() uint64 {
	if w.shard == noShard {
		return 0
	}
	return w.form.encode(w.layout, w.shard, w.position)
}

func (w *Walk) fail(text string) *Walk {
	w.err = text
	return w
}

// Only limits the walk to the shards for which in returns true, and their descendants. Call it before the first Step.
// A shard that the walk has begun is completed whatever in returns.
func (w *Walk) Only(in func(shard int) bool) {
	w.in = in
	w.skip()
}

// skip moves the walk to the next shard that it has to visit.
func (w *Walk) skip() {
	for w.in != nil && w.position == 0 && !w.ended() && !w.wants(w.shard) {
		w.nextShard()
	}
}

func (w *Walk) wants(shard int) bool {
	parent, later := w.layout.Parent(shard)
	return later && w.wants(parent) || w.in(shard)
}

// nextShard moves the walk behind the slots of its shard. It has visited all of them, even if the shard has split.
func (w *Walk) nextShard() {
	slot := w.layout.EndSlot(w.shard)
	w.shard, w.position = noShard, 0
	if slot < slots {
		w.shard = w.layout.Shard(slot)
	}
}

func (w *Walk) ended() bool { return w.shard == noShard || w.layout.FirstSlot(w.shard) >= w.end }

// Done reports whether only Finish remains to be called.
func (w *Walk) Done() bool {
	return w.err != "" || w.left <= 0 || w.ended() || w.reply.Over()
}

// Shard returns the shard of the next slice. Do not call it when Done returns true.
func (w *Walk) Shard() int { return w.shard }

// Step visits the next slice. s must include the shard that Shard returns.
func (w *Walk) Step(s *Space) {
	visited, work := 0, 0
	slice := scan{shard: w.shard, db: w.db, from: w.position, limit: int(min(w.left, int64(w.slice))), now: w.now}
	slice.coarse = w.form.coarseBits
	next, done := s.scanShard(slice, func(key []byte, it item) {
		visited++
		work += glob.Work(&w.globs, key)
		if w.survey != nil {
			if !w.survey.home || !w.layout.Spreads(key) {
				work += w.survey.add(key, it)
			}
			return
		}
		if w.census != nil {
			w.census.keys[s.layout.Slot(key)]++
			return
		}
		if w.slots && (s.layout.Slot(key) != w.slot || int64(w.found) == w.most) {
			return
		}
		if w.count {
			w.found++
			return
		}
		if (w.only == anyKind || w.only == it.typeNumber()) && w.globs.Match(key) {
			w.found++
			w.reply.Bulk(key)
		}
	})
	w.left -= int64(visited)
	w.work += work
	if int64(w.found) == w.most {
		w.left = 0
	}
	w.position = next
	if done && (w.census != nil || w.survey != nil && w.survey.home) {
		done = w.nextDatabase(s)
	}
	if done {
		w.nextShard()
		w.skip()
	}
	if visited > 0 {
		w.slice = max(1, min(4*w.slice, sliceWork*visited/work))
	}
}

// Finish completes the reply and ends the walk.
func (w *Walk) Finish() {
	if w.err != "" {
		w.reply.Error(w.err)
		return
	}
	if w.count {
		w.reply.Int(int64(w.found))
		return
	}
	if w.survey != nil {
		w.survey.append(w.reply)
		return
	}
	if w.census != nil {
		w.census.append(w.reply)
		return
	}
	var room [64]byte
	head := room[:0]
	if w.cursor {
		var tmp [20]byte
		head = resp.AppendBulk(resp.AppendArray(head, 2), strconv.AppendUint(tmp[:0], w.next(), 10))
	}
	w.reply.Insert(w.from, resp.AppendArray(head, w.found))
}

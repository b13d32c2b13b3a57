package cache

import (
	"strings"

	"duva/cache/stream"
)

// A script or a transaction that ends between two writes may have removed a job and stored it nowhere. So the bound
// limits only its net growth, and moving data is free. This file counts what it removes, and tells the producers, which
// a server at its ceiling refuses before they write, from the consumers, which must go on.

// netLevel is the first level with these rules.
const netLevel = 9

// exhausted is the bound of a server whose keys have reached their ceiling.
const exhausted Mebibytes = 1

// Usable returns the Call.Bound and Call.Spare within which the writes of a server run. They differ from the given ones
// only for the bound 1, which says that the keys have reached their ceiling.
func (m Mebibytes) Usable(spare Mebibytes) (Mebibytes, Mebibytes) {
	if m != exhausted {
		return m, spare
	}
	return max(spare/2, exhausted+1), spare / 2
}

// budget returns the bound and the spare memory within which a call runs.
func (c *Call) budget() (bound, spare Mebibytes) {
	if c.Bound != exhausted || c.Below(netLevel) {
		return c.Bound, c.Spare
	}
	return c.Bound.Usable(c.Spare)
}

// A large container is deleted or trimmed in constant time, so its size is taken from a sample of its elements.
const (
	deleteSamples = 64
	trimSamples   = 8

	// Most scripts of queues and rate limiters trim a key. Above this room, the sample is not worth their time.
	tightRoom = 256 << 20
)

// sampledWeight is weight in constant time.
func (s *Space) sampledWeight(db int, k *Key, now Millis, samples int) int64 {
	if db < 0 || db >= s.Layout().Databases {
		return 0
	}
	it, exists := s.findAt(db, k, now)
	if !exists {
		return 0
	}
	x, _ := it.estimate(samples)
	return int64(x.bytes + x.elements*gainPerElement)
}

// replaces returns the key that a command like COPY gives a new value, or nil.
func (c *Call) replaces() *Key {
	switch {
	case len(c.Keys) < 2 || c.Cmd.Flags&(DenyOOM|Module) != DenyOOM:
		return nil
	case c.Alters(0):
		return &c.Keys[0]
	}
	return &c.Keys[len(c.Keys)-1]
}

// noteOld precedes a command. It notes the values that the command will delete or replace as if the entry had built
// them, so that their memory returns to the bound.
func (t *Tally) noteOld(s *Space, c *Call) {
	note := func(db int, k *Key) {
		if t.in(db, k) != 0 {
			return
		}
		if bytes := s.sampledWeight(db, k, c.Now, deleteSamples); bytes >= oldFrom {
			t.put(db, k, bytes)
			t.added -= bytes
		}
	}
	if c.Cmd.Has(Deletes) && !c.Cmd.Has(upkeep) {
		for i := range c.Keys {
			note(c.DB, &c.Keys[i])
		}
	} else if k := c.replaces(); k != nil && c.Cmd.Handler == nil && c.Amplifies() {
		note(c.Target(), k)
	}
}

// oldFrom is the size of the smallest value that noteOld notes. So the deletion of a usual key allocates nothing.
const oldFrom = 16 << 10

// beginNet is the part of begin that belongs to netLevel.
func (t *Tally) beginNet(s *Space, c *Call) {
	switch {
	case c.Marks&Joined == 0:
		// The sweep frees what earlier clients have deleted, so it is no room for this one yet.
		t.added, t.deleted = max(t.added, 0), 0
	case c.Amplifies():
		// Only now must the memory be free. A transaction that adds nothing does not wait for that.
		s.freeGarbage(c, t.deleted)
		t.deleted = 0
	}
	t.noteOld(s, c)
}

// netGain is the part of a Gain that belongs to netLevel.
type netGain struct {
	net     bool // the script has a bound, and netLevel
	refuses bool // the keys are at their ceiling, and the script may still turn out to be a producer

	read    int64 // bytes of the replies to its commands on keys
	removed int64 // before it began to count
	copied  int64 // that the keys may exceed their room: see mayCopy
	margin  int64 // see firstWrite
	slack   int64 // see allows
	longest int64 // reply
}

// beginNet is the part of Begin that belongs to netLevel.
func (g *Gain) beginNet() {
	// A transaction must not run in part, unless its scripts together would take all the memory.
	full := g.bound == exhausted && !g.script.InTxn
	noReserve := g.bound == exhausted && g.Spare == 0
	g.bound, g.Spare = g.bound.Usable(g.Spare)
	arguments := g.arguments()
	g.shares, g.net, g.refuses = true, true, full || g.others.added > g.bound.Bytes()+gainShared
	g.room, g.spare = g.left()+arguments, spareOf(g.Spare)+arguments
	g.longest = g.room + g.spare
	if noReserve { // an endless script may begin like a consumer, and its retries must not take the last memory
		g.room = gainSmall + arguments
		g.spare = g.longest - g.room
	}
}

// Refuses reports whether a write must fail with OOM because the keys are at their ceiling. That concerns only the
// first write of a producer: a script that adds data before it has taken any element from a key.
func (g *Gain) Refuses(c *Call) bool {
	if !g.refuses || c.Cmd.Flags&DenyOOM == 0 || c.Cmd.takesOut() {
		return false
	}
	// Workers begin some scripts by taking or renewing a lock: a short string with a lifetime or another option.
	locks := c.Cmd.Has(setsStrings) && len(c.Keys) == 1 && len(c.Args) > 3 && c.brings() <= lockBytes
	return !locks && !c.lowersCounter()
}

const lockBytes = 512

// lowersCounter reports whether a call lowers a counter, as the release of a reentrant lock does.
func (c *Call) lowersCounter() bool {
	amount, _ := ParseInt(c.Args[len(c.Args)-1])
	return c.Cmd.Has(increments) && amount < 0 || c.Cmd.Has(decrements) && (amount > 0 || len(c.Args) == 2)
}

// takesOut reports whether a command removes data that it returns or moves, like LPOP and LMOVE.
func (c *Command) takesOut() bool { return strings.HasPrefix(c.KeyAccess, "RW access delete") }

// firstWrite gives the script a margin. If its values nearly fill its room, it is ended before this write, and not for
// the few bytes that it needs afterwards.
func (g *Gain) firstWrite() {
	g.margin, g.refuses = g.room/8+spareBytes/2, false
}

// canHold reports whether the script has room for the elements that a call would pop. If it were ended for that reply,
// they would be lost.
func (g *Gain) canHold(s *Space, c *Call) bool {
	count, ok := ParseInt(c.Args[len(c.Args)-1])
	if !ok || count <= gainElements || len(c.Args) <= 2 || c.Cmd.Flags&(Blocking|MovableKeys) == Blocking {
		return true // the last argument of BLPOP is its timeout
	}
	for i := range c.Keys {
		if n := int64((meter{space: s, call: c}).elements(&c.Keys[i])); n > 0 {
			bytes := s.sampledWeight(c.DB, &c.Keys[i], c.Now, int(min(count, deleteSamples))) / n * min(count, n)
			return bytes+bytes/8 <= min(g.longest, g.Room()+g.reply) // the eighth is for the error of the sample
		}
	}
	return true
}

// noteReply follows each command.
func (g *Gain) noteReply(c *Call) {
	if !g.net {
		return
	}
	length := int64(c.Reply.Len())
	// Replicas cut a reply at different lengths beyond longest, so its length must not count.
	if g.own.overlong = g.own.overlong || length > g.longest; g.own.overlong || len(c.Keys) == 0 {
		return
	}
	g.read += length
	const queues = CategoryList | CategorySet | CategorySortedSet | CategoryStream
	if g.refuses && c.Cmd.Categories&queues != 0 && hasElement(c) {
		g.refuses = false
	}
}

// hasElement reports whether the reply to a call of a script is more than a number, nil or an empty list.
func hasElement(c *Call) bool {
	return c.Reply.HasParts() || c.Reply.Len() > len("$-1\r\n") && c.Reply.Buf[0] != ':' && c.Reply.Buf[0] != '-'
}

// movesMuch reports whether the script has to be measured from the next write on, because it would be charged for too
// much data that it only moves or replaces.
func (g *Gain) movesMuch(s *Space, c *Call, builds bool) bool {
	moved := g.read + g.removed
	if builds && c.replaces() != nil {
		moved += s.sampledWeight(c.Target(), c.replaces(), c.Now, deleteSamples)
	}
	return moved > g.room/4
}

// runUncounted runs a write before the Gain counts. It adds all that the write brings, and subtracts what is cheap to
// know of the data that it removes.
func (g *Gain) runUncounted(s *Space, c *Call, cost Cost) (fits bool) {
	var removed int64
	switch cmd := c.Cmd; {
	case !g.net || cmd.Flags&DenyOOM != 0 || cmd.Has(Transfers):
		fits = g.run(s, c, cost, 0)
	case cmd.Has(Deletes):
		removed = s.deletedBy(c)
		fits = g.run(s, c, cost, 0)
	case cmd.takesOut():
		removed = -g.read
		fits = g.run(s, c, cost, 0)
		removed += g.read
	case cmd.Flags&Fast == 0 && len(c.Keys) == 1 && g.room <= tightRoom:
		bytes, before := s.sampledWeight(c.DB, &c.Keys[0], c.Now, trimSamples), s.elementsOf(c)
		fits = g.run(s, c, cost, 0)
		removed = bytes / max(before, 1) * max(before-s.elementsOf(c), 0)
	default:
		fits = g.run(s, c, cost, 0)
	}
	if fits {
		g.own.added += g.own.claim.kept - removed
		g.removed += removed
	}
	return fits
}

// deletedBy returns the size of the values that a call is about to delete.
func (s *Space) deletedBy(c *Call) (bytes int64) {
	if len(c.Keys) == 1 {
		return s.sampledWeight(c.DB, &c.Keys[0], c.Now, deleteSamples)
	}
	var t Tally // it counts a key once, however often the call names it
	t.noteOld(s, c)
	return t.follow(c)
}

// elementsOf returns the number of elements in the first key of a call.
func (s *Space) elementsOf(c *Call) int64 {
	it, exists := s.find(c, &c.Keys[0])
	if !exists || !it.hasElements() {
		return 0
	}
	v := it.container()
	if it.kind() == KindStream {
		entries, _ := stream.Open(&v, nil)
		return entries.Length
	}
	return int64(v.Len())
}

// mayCopy returns the bytes by which the keys may exceed their room. A script may store all that it has read before it
// removes the source. It then still holds these values, unlike one that writes the same value without end.
func (g *Gain) mayCopy() int64 {
	if g.read == 0 || g.Held == nil {
		return 0
	}
	return max(g.copied, min(2*g.read, g.Held(0))) // a short element weighs twice its length in a reply
}

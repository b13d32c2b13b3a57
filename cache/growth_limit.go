package cache

import (
	"strconv"

	"duva/persist/rdb"
)

// A command is logged before it runs. If it used more memory than the machine has, it would crash every replica, and
// crash it again on every restart. So a log entry that might do so has a memory budget, called its bound (see
// Call.Bound). Anything that can use more memory than its arguments is checked against the bound as it runs:
//
//	a command    claims each part of its result and working memory before it changes a key; see Call.takes
//	a script     has a Gain, which counts its keys, its commands and its Lua values
//	the entry    has a Tally of what its commands and scripts have added so far
//
// The part of the bound that is left for one command or script is its room. Temporary memory, which is free again after
// the entry, may exceed the room by Call.Spare. Memory that a script or transaction frees is credited back to its room;
// see growth_net.go.
//
// The proposer derives the bound from its free memory. The budget is not admission control: only maxmemory rejects
// ordinary writes. A script is always allowed to start, and once it has exceeded its room, it is aborted before its
// next command that adds data. So with a bound of 100 MiB, a script can move a 1 GiB list one element at a time, but an
// endless RPUSH loop is aborted after 100 MiB. Scripts in older entries run under the rules in growth_frozen.go.
//
// Only the logical content of keys counts, never their layout in memory, so all replicas reject the same commands.
// Changing any number here requires a new feature level.

// budgetLevel is the first feature level at which commands and Lua values count toward the bound. At level 7, only the
// keys that scripts add and the result of SORT with GET count.
const budgetLevel = 8

const (
	spareBytes = 16 << 20 // minimum for Call.Spare
	indexBytes = 16       // working memory per member while a sorted set's index is being built
)

// spareOf converts a Call.Spare to bytes, applying the minimum.
func spareOf(m Mebibytes) int64 { return max(m.Bytes(), spareBytes) }

// elementBytes is the memory overhead per element for each client-visible kind. See package types.
var elementBytes = [...]int{KindList: 2, KindHash: 9, KindSet: 7, KindSortedSet: 21, KindStream: 8, kindMap: 2}

// deadlineBytes is the extra memory per field in a hash with field TTLs.
const deadlineBytes = 21

// Mebibytes is an amount of memory.
type Mebibytes uint32

// Bytes returns the amount in bytes.
func (m Mebibytes) Bytes() int64 { return int64(m) << 20 }

// exhausted is a sentinel bound, not a size. A log entry uses it to say that the keys have reached their ceiling, the
// size above which only the server's reserve is left. Call.Spare then holds what remains of that reserve. Usable
// converts the pair to real sizes.
const exhausted Mebibytes = 1

// Usable returns the effective Call.Bound and Call.Spare for the bound m. They equal m and spare unless m is the
// sentinel 1, which means that the keys have reached their ceiling.
func (m Mebibytes) Usable(spare Mebibytes) (Mebibytes, Mebibytes) {
	if m != exhausted {
		return m, spare
	}
	return max(spare/2, exhausted+1), spare / 2
}

// budget returns the call's effective bound and spare memory.
func (c *Call) budget() (bound, spare Mebibytes) {
	if c.Bound != exhausted || c.Below(netLevel) {
		return c.Bound, c.Spare
	}
	return c.Bound.Usable(c.Spare)
}

// Exceeded returns the explanation for a command or script that failed because it exceeded the bound m.
func (m Mebibytes) Exceeded() string {
	return "it would add more than " + strconv.Itoa(int(m)) + " MiB to the keys, too much for the free memory. " +
		"Store less at once, or give the server more memory"
}

// NeedsBound reports whether a write may add much more memory than its arguments. Only such calls need a Bound.
func (c *Call) NeedsBound() bool {
	cmd := c.Cmd
	return cmd.Handler != nil || cmd.Long || cmd.growth != nil || cmd.Reach != 0 || cmd.hasPrivate(claims) ||
		cmd.Categories&CategoryBitmap != 0
}

// brings returns the total length of the call's arguments.
func (c *Call) brings() (bytes int64) {
	for _, arg := range c.Args[1:] {
		bytes += int64(len(arg))
	}
	return bytes
}

// claim is the memory that a running command has claimed, in bytes. It only grows, so whether a command is rejected
// depends only on its total, and not on where the command pauses to let others run.
type claim struct {
	working int64 // freed when the command ends
	kept    int64 // remains in the command's keys

	room  int64 // limit on kept
	total int64 // limit on kept plus working, or 0 if the command is unlimited
}

func (u *claim) fits() bool { return u.total == 0 || u.kept <= u.room && u.kept+u.working <= u.total }

// claim returns the call's claim. The call must have a Tally.
func (c *Call) claim() *claim {
	if c.Job != nil {
		return &c.Job.claim
	}
	return &c.Tally.claim
}

// bounded reports whether takes can fail. If it can't, the command may skip its measurements.
func (c *Call) bounded() bool { return c.Tally != nil && c.claim().total != 0 }

// takes claims memory, and reports whether everything that the command has claimed so far fits within its bound. If
// not, the command must call refuse and return without changing anything. NeedsBound must be true for any command that
// calls takes.
func (c *Call) takes(working, kept int) bool {
	if c.Tally == nil {
		return true
	}
	u := c.claim()
	u.working, u.kept = u.working+int64(working), u.kept+int64(kept)
	return u.fits()
}

// affords returns how many more times a bounded call could claim the given amounts.
func (c *Call) affords(working, kept int) int64 {
	u := c.claim()
	return max(min((u.room-u.kept)/int64(kept), (u.total-u.kept-u.working)/int64(working+kept)), 0)
}

// fits reports whether every call to takes has succeeded.
func (c *Call) fits() bool { return c.Tally == nil || c.claim().fits() }

// refuse writes the error reply for a command that exceeded its bound.
func (c *Call) refuse() {
	// A job (a long call that runs in slices) may start before its transaction, and then has only part of the bound.
	// Make it run again inside the transaction.
	if j := c.Job; j != nil && j.prepares {
		j.changed.Store(true)
	}
	c.Reply.Error(Outgrown.Fault(c))
}

// needs calls takes, and refuse if that fails. The command must not have started its work or its reply.
func (c *Call) needs(working, kept int) bool {
	fits := c.takes(working, kept)
	if !fits {
		c.refuse()
	}
	return fits
}

// lengthens calls needs for a string or module value that will grow to at least length bytes. Pass the zero item if the
// key does not exist. Whether the value has to be reallocated depends on its history, so the claim assumes that it
// does.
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

// needsValue calls needs for a copy of a key's value. The copy is temporary unless kept is set. It may pause the call.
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
	// Copies of a long string share memory, but only until a restart, so claim the full length.
	if !found || !it.hasElements() {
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

// storedBytes returns the memory of an element in a container of the given client-visible kind.
func storedBytes(kind Kind, e *rdb.Element) int {
	bytes := elementBytes[kind] + len(e.Text) + len(e.Value)
	if kind == KindHash && e.Deadline != 0 {
		bytes += deadlineBytes
	}
	return bytes
}

// Tally sums up what the commands and scripts that share a bound have added to the keys. The zero value is ready to
// use.
type Tally struct {
	sums

	claim    claim      // for the running command, unless that is a Job, which has its own claim
	built    *builtKeys // may be nil
	deleted  int64      // bytes that the current transaction deleted but that are not freed yet
	spent    bool       // a script ended with more than 1/8 of the bound used, or with many messages
	stopped  bool       // a command exceeded the bound, so the rest of its transaction must not write
	overlong bool       // a command's reply to the script was too long
}

// sums is the part of a Tally that a script needs to know about the calls before it.
type sums struct {
	added     int64
	uncounted int64 // upper bound on what scripts added before their Gains started measuring
	messages  int64 // size of the messages that scripts have published; see growth_events.go
	exceeded  bool
}

// builtKeys breaks Tally.added down by key, so that the amount can be credited back when a later command deletes or
// replaces the key. Amounts below minBuiltBytes are not tracked or credited, so the bound also limits the size of the
// map.
type builtKeys struct{ bytes map[gainKey]int64 }

const minBuiltBytes = 256

// Exceeded reports whether further scripts need a new bound. They do once a script has exceeded the current bound, or
// once much of it is used up.
func (t *Tally) Exceeded() bool { return t.exceeded || t.spent }

const errStopped = "OOM command not allowed: an earlier command of the transaction has needed more than the free " +
	"memory, so the later writes have not run"

// limits returns an empty claim with the limits for the next command. Even if earlier commands have used up the bound,
// the command still gets a little room, because it may come from a different client. That allowance ends once the
// entry is minRoom over its bound.
func (t *Tally) limits(c *Call) claim {
	if c.Bound == 0 || c.Cmd.Handler != nil || !c.NeedsBound() {
		return claim{}
	}
	bound, spare := c.budget()
	left := bound.Bytes() - t.added
	room := max(left, min(left+minRoom, smallRoom), 0) + c.brings()
	u := claim{room: room, total: room + spareOf(spare)}
	if k := c.replaces(); k != nil && !c.Below(netLevel) { // the old value is freed as soon as the new one is complete
		u.room += t.in(c.Target(), k)
	}
	return u
}

// begin is called before a command and before each of its slices, and reports whether the command may run. Once a write
// in a transaction has exceeded the bound, the later writes don't run, because they might delete the keys from which it
// should have built its result.
func (t *Tally) begin(s *Space, c *Call) bool {
	if c.Marks&Scripted != 0 { // the script's Gain has set the limits
		return true
	}
	if t.stopped = t.stopped && c.Marks&Joined != 0; t.stopped {
		return false
	}
	if !c.Below(netLevel) {
		t.beginNet(s, c)
	}
	t.claim = t.limits(c)
	if j := c.Job; j != nil && j.prepares { // only now do we know how much room the earlier commands left
		if j.claim.room, j.claim.total = t.claim.room, t.claim.total; !j.claim.fits() {
			j.changed.Store(true)
		}
	}
	return true
}

// end is called after a command's last slice, before its reply is complete.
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
		if freed := t.follow(c); c.Below(netLevel) {
			garbage += freed
		} else {
			t.deleted += freed
		}
	}
	s.freeGarbage(c, garbage)
}

// keep counts the bytes that a command added. It returns the size of any earlier result that the command replaced.
func (t *Tally) keep(c *Call, bytes int64) (replaced int64) {
	switch k := c.replaces(); {
	case len(c.Keys) == 1:
		t.put(c.DB, &c.Keys[0], t.take(c.DB, &c.Keys[0])+bytes)
	case k != nil:
		replaced = t.take(c.Target(), k)
		t.put(c.Target(), k, bytes)
	default:
		t.added += bytes
	}
	return replaced
}

// follow updates the tally if the command deleted or moved keys. It returns the bytes freed.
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

// in returns the part of t.added that is attributed to a key.
func (t *Tally) in(db int, k *Key) int64 {
	if t.built == nil {
		return 0
	}
	return t.built.bytes[gainKey{db, string(k.Bytes)}]
}

// take subtracts the part of t.added that is attributed to a key, and returns it.
func (t *Tally) take(db int, k *Key) int64 {
	bytes := t.in(db, k)
	if bytes > 0 {
		t.added -= bytes
		delete(t.built.bytes, gainKey{db, string(k.Bytes)})
	}
	return bytes
}

// put adds bytes to t.added and attributes them to a key, which must not have an amount yet.
func (t *Tally) put(db int, k *Key, bytes int64) {
	if t.added += bytes; bytes < minBuiltBytes {
		return
	}
	if t.built == nil {
		t.built = &builtKeys{map[gainKey]int64{}}
	}
	t.built.bytes[gainKey{db, string(k.Bytes)}] = bytes
}

// Foresee counts a write that has not run yet, using the estimate from Space.Adds, and returns the running total. This
// lets a proposer reject a whole transaction that would exceed its bound halfway through. It must not be called on a
// log entry's Tally.
func (t *Tally) Foresee(s *Space, c *Call) (added int64) {
	if !c.Below(netLevel) {
		t.noteOld(s, c)
	}
	if !c.NeedsBound() || c.Cmd.Handler != nil {
		if t.built != nil {
			t.follow(c)
		}
		return t.added
	}
	if c.Cmd.Reach != 0 && c.Reach() < smallRoom { // skips the lookup for most SETBIT calls
		return t.added
	}
	if bytes, to := s.Adds(c); to != nil {
		for i := range c.Keys { // Adds sees the current values, not the results of earlier writes
			if k := &c.Keys[i]; k != c.replaces() {
				bytes = max(bytes, t.in(c.DB, k))
			}
		}
		_, spare := c.budget()
		peak := t.added + bytes - spareOf(spare) // the old and new values exist at the same time
		t.take(c.Target(), to)
		t.put(c.Target(), to, bytes)
		return max(t.added, peak)
	}
	return t.added
}

// freeGarbage frees roughly the given number of bytes from deleted containers. This is needed because the periodic
// sweep doesn't run during a transaction or script.
func (s *Space) freeGarbage(c *Call, bytes int64) {
	const sliceBytes = freeBlocks * 256 // few blocks are smaller than 256 bytes
	if bytes >= sliceBytes {
		s.eachStore(c, func(st *store) { st.freeContainers(int(bytes / sliceBytes)) })
	}
}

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
// The part of the bound that is left for one command or script is its room. Memory that is free again after the entry
// may exceed the room by the spare memory: see Call.Spare. Memory that a script or a transaction frees returns to its
// room: see growth_net.go.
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

// exhausted is no size, but the form in which a log entry states that the keys have reached their ceiling. Its
// Call.Spare is then what remains of the server's reserve. Usable turns both into sizes.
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

// Exceeded describes why a command or a script with this bound has failed.
func (m Mebibytes) Exceeded() string {
	return "it would add more than " + strconv.Itoa(int(m)) + " MiB to the keys, too much for the free memory. " +
		"Store less at once, or give the server more memory"
}

// Amplifies reports whether a write may add much more than its arguments. Only such a call needs a Bound.
func (c *Call) Amplifies() bool {
	cmd := c.Cmd
	return cmd.Handler != nil || cmd.Long || cmd.growth != nil || cmd.Reach != 0 || cmd.hasPrivate(claims) ||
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

// affords returns how often a bounded call could take some memory.
func (c *Call) affords(working, kept int) int64 {
	u := c.claim()
	return max(min((u.room-u.kept)/int64(kept), (u.total-u.kept-u.working)/int64(working+kept)), 0)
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
	deleted  int64      // by the present transaction, and not freed yet
	spent    bool       // the scripts have added a good part of the bound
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

// Exceeded reports whether further scripts need a new bound: this one has ended a script, or much of it is used up.
func (t *Tally) Exceeded() bool { return t.exceeded || t.spent }

const errStopped = "OOM command not allowed: an earlier command of the transaction has needed more than the free " +
	"memory, so the later writes have not run"

// limits returns an empty claim for the next command. If others have used up the bound, small commands still get a
// little, because they may belong to other clients.
func (t *Tally) limits(c *Call) claim {
	if c.Bound == 0 || c.Cmd.Handler != nil || !c.Amplifies() {
		return claim{}
	}
	bound, spare := c.budget()
	left := bound.Bytes() - t.added
	room := max(left, min(left+leastRoom, smallRoom), 0) + c.brings()
	u := claim{room: room, total: room + spareOf(spare)}
	if k := c.replaces(); k != nil && !c.Below(netLevel) { // the old value is free as soon as the new one is complete
		u.room += t.in(c.Target(), k)
	}
	return u
}

// begin precedes a command, and each of its slices. It reports whether the command may run. The writes of a transaction
// end at a refused one, because they may delete the sources of its result.
func (t *Tally) begin(s *Space, c *Call) bool {
	if c.Marks&Scripted != 0 { // its Gain has set the limits
		return true
	}
	if t.stopped = t.stopped && c.Marks&Joined != 0; t.stopped {
		return false
	}
	if !c.Below(netLevel) {
		t.beginNet(s, c)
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
		if freed := t.follow(c); c.Below(netLevel) {
			garbage += freed
		} else {
			t.deleted += freed
		}
	}
	s.freeGarbage(c, garbage)
}

// keep counts the bytes that a command has added. It returns those of an earlier result that it has replaced.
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
	if !c.Below(netLevel) {
		t.noteOld(s, c)
	}
	if !c.Amplifies() || c.Cmd.Handler != nil {
		if t.built != nil {
			t.follow(c)
		}
		return t.added
	}
	if c.Cmd.Reach != 0 && c.Reach() < smallRoom { // saves the lookup for most calls of SETBIT
		return t.added
	}
	if bytes, to := s.Adds(c); to != nil {
		for i := range c.Keys { // Adds sees the present values, and not those that earlier writes will leave
			if k := &c.Keys[i]; k != c.replaces() {
				bytes = max(bytes, t.in(c.DB, k))
			}
		}
		_, spare := c.budget()
		peak := t.added + bytes - spareOf(spare) // the old value and the new one exist side by side
		t.take(c.Target(), to)
		t.put(c.Target(), to, bytes)
		return max(t.added, peak)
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

package lua

// With Limits.Live, the memory budget only applies to the values that a script can still reach. When the budget runs
// out, the state walks those values, like a garbage collector's mark phase, and continues with their total size. Go's
// collector frees the rest. The state never consults that collector or a clock, because every replica must abort a
// script at the same point.
//
// The total must cover everything that Go's collector has to keep. One live value keeps a whole pool chunk (a "piece")
// alive, and a substring keeps its original string alive. So values only share memory during the first part of the
// budget. That part is never refunded, and everything in its pieces counts as reachable.

// Values share memory during the first 1/sharedPart of the budget.
const sharedPart = 16

// The work charged for garbage collection. None is charged before the first walk, because until then the memory budget
// itself limits that work.
const (
	objectWork   = Step / 2 // per object created or visited
	bytesPerWork = 4        // bytes of a new object per unit of work
)

// ledger tracks a run's memory budget.
type ledger struct {
	live  bool  // Limits.Live
	limit int64 // the budget, minus the bytes that are never refunded
	floor int64 // State.charge takes its slow path when fewer bytes than this are left
	walks mark

	budget, room int64 // Limits.Bytes, and the current Limits.Room (the server's free memory)
	whole        int64 // the effective budget: budget, or room if that is set and lower
	counted      int64 // the bytes in use after the last walk

	// A native function may hold values that no walk can find, so everything that it has allocated counts as live.
	inNative     bool
	beforeNative int64 // the bytes that were left when the native function started
}

// mark is the number of the last walk that visited an object. Unless Limits.Room is very small, a script runs out of
// steps before this number can overflow.
type mark uint16

// unseen marks a new string. A walk skips strings with mark 0, such as constants, which are shared between states and
// must not be modified.
const unseen mark = 1

// charge counts bytes that the script has allocated.
func (s *State) charge(n int) error {
	s.bytes -= int64(n)
	if s.bytes < s.floor {
		return s.settle(n)
	}
	return nil
}

// chargeForGood is like charge, but for bytes that no walk can find, and that are therefore never refunded.
func (s *State) chargeForGood(n int) error {
	err := s.charge(n)
	s.limit -= int64(n)
	return err
}

// settle is the slow path of charge.
func (s *State) settle(n int) error {
	switch {
	case !s.live:
		return s.final(errMemory)
	case !s.memory.separate():
		s.memory.stopSharing()
		s.limit, s.floor = s.limit-s.limit/sharedPart, 0
	case s.walks > unseen:
		s.slice -= int64(objectWork + n/bytesPerWork)
	}
	if s.bytes < 0 {
		s.recount(int64(n))
	}
	return s.overdrawn()
}

// overdrawn returns the error that aborts the script if its budget is exceeded, or nil.
func (s *State) overdrawn() error {
	switch {
	case s.bytes >= 0:
		return nil
	case s.whole < s.budget:
		return s.final(errRoom)
	}
	return s.final(errMemory)
}

const (
	errMemory = "script ended: it has used up its memory"
	errRoom   = errMemory + ", because the server has too little free. Keep fewer values at once, or give the server " +
		"more memory"
)

// Confine changes Limits.Room during a run. If the script's values exceed the new room, it panics like Spend.
func (s *State) Confine(room int64) {
	if room != s.room && s.live && s.setRoom(room) {
		s.raise(s.charge(0))
	}
}

// raise aborts the script if err is not nil. It is for code that cannot return an error.
func (s *State) raise(err error) {
	if err != nil && s.trying {
		panic(err)
	}
}

// setRoom sets the room, and reports whether that changed the effective budget.
func (s *State) setRoom(room int64) bool {
	more := s.budget - s.whole
	if s.room = room; room != 0 {
		more = min(more, room-s.whole)
	}
	if more == 0 {
		return false
	}
	s.whole, s.limit, s.bytes, s.beforeNative = s.whole+more, s.limit+more, s.bytes+more, s.beforeNative+more
	if !s.memory.separate() {
		s.floor = s.whole - s.whole/sharedPart
	} else if s.walks > unseen {
		s.floor = s.limit
	}
	return true
}

// expect precedes a large allocation. If Limits.Room is set, it aborts the script unless the room can hold this many
// bytes on top of the script's values. Sizes up to keptBuffer are not checked.
//
// Charging alone would miss this peak. A growing table is only charged for the difference, and only afterwards,
// although its old and new memory exist at the same time.
func (s *State) expect(bytes int) {
	if bytes > keptBuffer {
		s.expectMany(bytes)
	}
}

// expectMany is the slow path of expect. It is separate so that expect can be inlined.
func (s *State) expectMany(bytes int) {
	if room := s.room; room != 0 {
		s.Confine(max(room-int64(bytes), 1))
		s.Confine(room)
	}
}

// Held returns the bytes charged to the running script, which may include garbage. If the script has allocated more
// than tolerance bytes since the last walk, Held may first walk its values again. It may panic like Spend.
func (s *State) Held(tolerance int64) int64 {
	if s.live && s.whole-s.bytes-s.counted > tolerance && s.memory.separate() {
		s.recount(0)
		s.raise(s.overdrawn())
	}
	return s.whole - s.bytes
}

// Afford returns the error that aborts the script if fewer than n bytes of its budget are left. It doesn't charge them.
func (t *Thread) Afford(n int) error {
	s := t.state
	if int64(n) <= s.bytes {
		return nil
	}
	err := s.charge(n)
	s.bytes += int64(n)
	return err
}

// recount walks the reachable values to recompute the remaining budget. held is the number of bytes that have been
// charged but don't belong to a value yet.
func (s *State) recount(held int64) {
	if s.inNative {
		held = s.beforeNative - s.bytes
	}
	s.walks++
	w := walk{mark: s.walks}
	w.add(threadValue(&s.main))
	w.addPieces(&s.memory)
	if s.instance != nil {
		s.instance.addTo(&w)
	}
	for len(w.open) > 0 {
		last := w.open[len(w.open)-1]
		w.open = w.open[:len(w.open)-1]
		w.enter(last)
	}
	s.beforeNative = s.limit - int64(w.bytes)
	s.bytes, s.floor = s.beforeNative-held, s.limit
	// With so little left, the script would spend most of its time on walks, so treat its budget as exceeded.
	if s.bytes < s.limit/sharedPart {
		s.bytes = -1
		return
	}
	s.counted = s.whole - s.bytes
	s.Spend(w.work)
}

// walk adds up the memory of reachable values.
type walk struct {
	mark        mark
	open        []Value // objects whose contents have not been added yet
	bytes, work int
}

// firstVisit marks an object, and reports whether this is the walk's first visit to it.
func (w *walk) firstVisit(m *mark) bool {
	if *m == w.mark {
		return false
	}
	*m = w.mark
	w.work += objectWork
	return true
}

// add adds a value to the walk. It skips shared objects, such as constants and built-in functions.
func (w *walk) add(v Value) {
	isNew := false
	switch v.n {
	case kindString:
		if s := v.str(); s.mark != 0 && w.firstVisit(&s.mark) {
			w.bytes += stringSize + len(s.s)
		}
	case kindBox:
		w.bytes += valueSize
		w.addAt(v.box())
	case kindTable:
		isNew = v.table().state != nil && w.firstVisit(&v.table().mark)
	case kindFunction:
		isNew = v.function().id != 0 && w.firstVisit(&v.function().mark)
	case kindNative:
		isNew = v.native().holds != nil && w.firstVisit(&v.native().mark)
	case kindThread:
		isNew = v.thread() != nil && w.firstVisit(&v.thread().mark)
	}
	if isNew {
		w.open = append(w.open, v)
	}
}

// addAt adds the value stored at v. A number may still hold an earlier value's pointer, which would keep that value
// alive, so addAt clears it.
func (w *walk) addAt(v *Value) {
	w.work += elementWork / 4
	if v.isObject() {
		w.add(*v)
	} else {
		v.p = nil
	}
}

func (w *walk) addAll(values []Value) {
	for i := range values {
		w.addAt(&values[i])
	}
}

func (w *walk) addPlaces(places []place) {
	for i := range places {
		w.addAt(&places[i].key)
		w.addAt(&places[i].value)
	}
}

// addPieces adds the values that the shared pieces refer to.
func (w *walk) addPieces(m *memory) {
	for piece := range m.tables.pieces {
		for i := range piece {
			w.add(tableValue(&piece[i]))
		}
	}
	for piece := range m.values.pieces {
		w.addAll(piece)
	}
	for piece := range m.places.pieces {
		w.addPlaces(piece)
	}
}

// enter counts an object's size and adds its contents.
func (w *walk) enter(v Value) {
	switch v.n {
	case kindTable:
		t := v.table()
		w.bytes += tableSize + len(t.list)*valueSize + len(t.places)*placeSize
		w.addAll(t.list)
		w.addPlaces(t.places)
		if t.meta != nil {
			w.add(tableValue(t.meta))
		}
	case kindFunction:
		w.bytes += functionSize + len(v.function().outer)*valueSize
		w.addAll(v.function().outer)
	case kindNative:
		w.bytes += matcherSize
		w.addAll(v.native().holds)
	case kindThread:
		w.enterThread(v.thread())
	}
}

// enterThread counts a thread's size and adds its contents. It ignores capacity that may be left over from an earlier
// run, because different replicas have run different scripts.
func (w *walk) enterThread(t *Thread) {
	w.bytes += threadSize + (slack+2*t.used+len(t.yielded))*valueSize
	if t != &t.state.main {
		w.bytes += cap(t.frames) * frameSize
		w.addAll(t.results)
		clear(t.results[len(t.results):cap(t.results)])
		clear(t.yielded[len(t.yielded):cap(t.yielded)])
	}
	w.addAll(t.stack[:min(t.used, len(t.stack))])
	w.addAll(t.yielded)
	w.add(t.body)
	for i := range t.frames {
		w.add(functionValue(t.frames[i].function))
	}
}

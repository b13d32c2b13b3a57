package lua

// With Limits.Live, the budget of bytes holds for the values that a script can still reach. When the budget runs out,
// the state walks through these values, and continues with their sum. Go's collector frees the others. The state never
// asks that collector or a clock, because all replicas must end a script at the same point.
//
// The sum must cover all that the collector has to keep. One live value keeps a whole piece of a pool, and a substring
// keeps the string that it was cut from. So values share memory only during the first part of the budget. That part
// is never returned, and the content of its pieces counts as reachable.

// sharedPart is that part of the budget.
const sharedPart = 16

// Work of the collector, for which the budget of bytes pays until the first walk.
const (
	objectWork   = Step / 2 // for an object that is created or found
	bytesPerWork = 4        // of a new object
)

// ledger is the state of the budget of bytes in a run.
type ledger struct {
	live  bool  // Limits.Live
	limit int64 // the budget, less the bytes that are never returned
	floor int64 // when fewer bytes are left, charge calls settle
	walks mark

	budget, room int64 // Limits.Bytes and the present Limits.Room
	whole        int64 // the lower one of them
	counted      int64 // the bytes in use after the last walk

	// A native function may hold values that no walk finds, so all that it has created counts.
	inNative     bool
	beforeNative int64 // the bytes that were left when it began
}

// mark is the number of the last walk that has found an object. The steps end long before it overflows.
type mark uint16

// unseen marks a new string. Strings with the mark 0 are constants, which states share, and which no walk changes.
const unseen mark = 1

// charge counts bytes that the script has allocated.
func (s *State) charge(n int) error {
	s.bytes -= int64(n)
	if s.bytes < s.floor {
		return s.settle(n)
	}
	return nil
}

// chargeForGood is charge for bytes that no walk finds.
func (s *State) chargeForGood(n int) error {
	err := s.charge(n)
	s.limit -= int64(n)
	return err
}

// settle is the slow part of charge.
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

// overdrawn returns the error that ends the script if no bytes are left.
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

// Confine changes Limits.Room during a run. If the values take more, it panics like Spend.
func (s *State) Confine(room int64) {
	if room != s.room && s.live && s.setRoom(room) {
		s.raise(s.charge(0))
	}
}

// raise ends the script with an error, if there is one, from code that returns no errors.
func (s *State) raise(err error) {
	if err != nil && s.trying {
		panic(err)
	}
}

// setRoom reports whether the new room changes the budget.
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

// expect ends the script unless the room has some bytes beside its values. The budget counts only by how much a table
// grows, and only afterwards, but its new memory exists beside the old one.
func (s *State) expect(bytes int) {
	if bytes > keptBuffer {
		s.expectMany(bytes)
	}
}

// expectMany is the rare part of expect, which lets the compiler inline the rest.
func (s *State) expectMany(bytes int) {
	if room := s.room; room != 0 {
		s.Confine(max(room-int64(bytes), 1))
		s.Confine(room)
	}
}

// Held returns the bytes of the values of the running script, with garbage up to a tolerance. It may panic like Spend.
func (s *State) Held(tolerance int64) int64 {
	if s.live && s.whole-s.bytes-s.counted > tolerance && s.memory.separate() {
		s.recount(0)
		s.raise(s.overdrawn())
	}
	return s.whole - s.bytes
}

// Afford returns the error that ends the script if its budget has fewer than n bytes left. It does not count them.
func (t *Thread) Afford(n int) error {
	s := t.state
	if int64(n) <= s.bytes {
		return nil
	}
	err := s.charge(n)
	s.bytes += int64(n)
	return err
}

// recount sets the bytes that are left by a walk. held are bytes that have been charged, but belong to no value yet.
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
	if s.bytes < s.limit/sharedPart { // the script would do little else than walk
		s.bytes = -1
		return
	}
	s.counted = s.whole - s.bytes
	s.Spend(w.work)
}

// walk adds up the memory of reachable values.
type walk struct {
	mark        mark
	open        []Value // objects whose content has not been added
	bytes, work int
}

// first marks an object, and reports whether the walk has not found it before.
func (w *walk) first(m *mark) bool {
	if *m == w.mark {
		return false
	}
	*m = w.mark
	w.work += objectWork
	return true
}

// add notes a value. It skips the objects that outlive the run.
func (w *walk) add(v Value) {
	isNew := false
	switch v.n {
	case kindString:
		if s := v.str(); s.mark != 0 && w.first(&s.mark) {
			w.bytes += stringSize + len(s.s)
		}
	case kindBox:
		w.bytes += valueSize
		w.addAt(v.box())
	case kindTable:
		isNew = v.table().state != nil && w.first(&v.table().mark)
	case kindFunction:
		isNew = v.function().id != 0 && w.first(&v.function().mark)
	case kindNative:
		isNew = v.native().holds != nil && w.first(&v.native().mark)
	case kindThread:
		isNew = v.thread() != nil && w.first(&v.thread().mark)
	}
	if isNew {
		w.open = append(w.open, v)
	}
}

// addAt adds the value at a place. A number may still have the pointer of an earlier value, and keep that alive.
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

// addPieces adds the values to which shared pieces refer.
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

// enter counts an object and adds its content.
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

// enterThread counts no capacity that may be left from an earlier run, because replicas have run other scripts.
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

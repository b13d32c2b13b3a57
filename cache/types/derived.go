package types

// Derived is state that its owner computes from a large map, such as an index. It belongs to the map's history, so it
// follows the map to another key and ends when the map is cleared or its blocks move to another memory.
type Derived interface {
	Bytes() int
	Advance(m *Map) (more bool) // does a slice of background work
}

// derivation is the Derived of one map.
type derivation struct {
	state  Derived // nil once the map has lost it
	value  []byte  // the map's current value
	bytes  int     // its share of derivations.bytes
	queued bool
}

// derivations tracks the derived states of a store.
type derivations struct {
	bytes int
	last  *derivation   // the most recently used, whose size may have changed since
	queue []*derivation // those that may have background work
}

// Derived returns the map's derived state, or nil. It schedules the state for Store.AdvanceDerived.
func (m *Map) Derived() Derived {
	d := m.derivation()
	if d == nil {
		return nil
	}
	m.s.derived.use(d)
	return d.state
}

// HasDerived reports whether the map has derived state.
func (m *Map) HasDerived() bool { return m.derivation() != nil }

// SetDerived gives a large map without derived state its state. It updates the value that was passed to Open in place.
func (m *Map) SetDerived(state Derived) {
	h := m.needHistory()
	h.derivation = &derivation{state: state}
	h.derivation.follow(m.Value())
	m.s.derived.use(h.derivation)
}

// DerivedBytes returns the memory of the container's derived state.
func (t *Container) DerivedBytes() int {
	if d := t.derivation(); d != nil {
		return d.state.Bytes()
	}
	return 0
}

func (t *Container) derivation() *derivation {
	if h := t.s.histories[t.history]; h != nil {
		return h.derivation
	}
	return nil
}

func (d *derivation) follow(value []byte) { d.value = append(d.value[:0], value...) }

// DerivedBytes returns the memory of all derived states.
func (s *Store) DerivedBytes() int {
	s.derived.recount()
	return s.derived.bytes
}

// AdvanceDerived gives the next derived state a slice of background work, and reports whether any may need more.
func (s *Store) AdvanceDerived() (more bool) {
	all := &s.derived
	if len(all.queue) == 0 {
		return false
	}
	d := all.queue[0]
	all.queue[0], d.queued = nil, false
	all.queue = all.queue[1:]
	if d.state != nil {
		all.recount()
		all.last = d
		if v := s.Open(d.value); d.state.Advance(v.AsMap()) {
			all.use(d)
		}
	}
	return len(all.queue) > 0
}

func (all *derivations) use(d *derivation) {
	all.recount()
	if all.last = d; !d.queued {
		all.queue, d.queued = append(all.queue, d), true
	}
}

func (all *derivations) recount() {
	if d := all.last; d != nil && d.state != nil {
		all.bytes -= d.bytes
		d.bytes = d.state.Bytes()
		all.bytes += d.bytes
	}
}

func (all *derivations) drop(d *derivation) {
	all.bytes -= d.bytes
	d.state = nil
}

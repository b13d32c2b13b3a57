package lua

import "slices"

// Instance holds the values created by a library's top-level code. Every function call starts from those values,
// because Release undoes the call's changes. So a script cannot tell whether its Instance is new, not even from its
// budget.
//
// An Instance belongs to the State that created it.
type Instance struct {
	functions []Value
	boxes     []savedBox   // all variables that the functions can assign to
	tables    []savedTable // the tables that the current call has changed
	ids       uint32
	bytes     int64
	spoiled   bool // a call leaves changes that undo cannot revert
}

type savedBox struct {
	box   *Value
	value Value
}

type savedTable struct {
	table   *Table
	content Table
}

// Instantiate runs a library's top-level code with the given globals, and then calls exports to get the Instance's
// functions. Limits.Live must not be set.
func (s *State) Instantiate(library *Script, globals *Table, limits Limits, exports func() []Value) (*Instance, error) {
	s.memory.stopSharing() // so the values outlive Release
	stop := func(*Thread) (Value, []Value, error) { return Nil, nil, nil }
	if _, err := s.RunFunction(library, globals, 0, limits, stop); err != nil {
		return nil, err
	}
	in := &Instance{functions: exports(), ids: s.ids, bytes: limits.Bytes - s.bytes}
	in.protect()
	s.Release()
	return in, nil
}

// Bytes returns an upper bound on the memory used by the Instance's values.
func (in *Instance) Bytes() int64 { return in.bytes }

// Reusable reports whether the Instance can serve another call after the last one.
func (in *Instance) Reusable() bool { return !in.spoiled }

// protect finds everything that the functions can change, so that undo can restore it.
func (in *Instance) protect() {
	seen, open := map[Value]bool{}, []Value(nil)
	add := func(values ...Value) {
		for _, v := range values {
			if v.isObject() && v.n != kindString && !seen[v] {
				seen[v], open = true, append(open, v)
			}
		}
	}
	add(in.functions...)
	for i := 0; i < len(open); i++ {
		switch v := open[i]; v.n {
		case kindBox:
			in.boxes = append(in.boxes, savedBox{v.box(), *v.box()})
			add(*v.box())
		case kindFunction:
			add(v.function().outer...)
		case kindTable:
			t := v.table()
			if t.access == writable {
				t.access = copyOnWrite
			}
			add(t.list...)
			for _, p := range t.places {
				add(p.key, p.value)
			}
			if t.meta != nil {
				add(tableValue(t.meta))
			}
		default: // coroutines and gmatch iterators have hidden state; built-ins, with ids up to firstID, don't
			in.spoiled = in.spoiled || idOf(v) > firstID
		}
	}
}

// RunIn calls the Instance's function at index, with the arguments returned by prepare. The caller must call Release
// afterwards.
func (s *State) RunIn(
	in *Instance, index int, seed uint32, limits Limits, prepare func(*Thread) ([]Value, error),
) (results []Value, err error) {
	t := s.begin(seed, limits)
	s.instance, s.ids = in, in.ids
	err = s.Try(func() error {
		arguments, err := prepare(t)
		if err == nil {
			results, err = t.Call(in.functions[index], arguments...)
		}
		return err
	})
	t.rest()
	return results, err
}

// change must be called before modifying a table that the current run may not have created.
func (s *State) change(t *Table) {
	if t.access == copyOnWrite {
		s.instance.save(t)
	}
}

// save keeps a table's original contents, and gives the table a private copy for the rest of the call.
func (in *Instance) save(t *Table) {
	in.tables = append(in.tables, savedTable{t, *t})
	t.list, t.places, t.access = slices.Clip(slices.Clone(t.list)), slices.Clone(t.places), writable
}

// undo reverts a call's changes.
func (in *Instance) undo() {
	for _, saved := range in.boxes {
		*saved.box = saved.value
	}
	for _, saved := range in.tables {
		*saved.table = saved.content
	}
	in.tables = in.tables[:0]
}

// addTo adds the Instance's variables and changed tables to a walk of the live values (see live.go). The walk leaves
// its marks on them, so the Instance cannot be reused.
func (in *Instance) addTo(w *walk) {
	in.spoiled = true
	for _, saved := range in.boxes {
		w.addAt(saved.box)
	}
	for _, saved := range in.tables {
		w.add(tableValue(saved.table))
	}
}

package cache

import (
	"duva/cache/module"
	"duva/cache/types"
)

// mapRun adapts the command function of a module.MapType to Command.Run.
func mapRun(run func(*module.MapCall)) func(*Space, *Call) {
	return func(s *Space, c *Call) {
		if c.Cmd.growth != nil && c.bounded() && !c.needs(0, int(c.Cmd.growth(s, c))) {
			return
		}
		m, from := s.mapCall(c), c.Reply.Mark()
		run(&m.call)
		m.end()
		c.settleClaim(from)
	}
}

// mapGrowth is like moduleGrowth for a module.MapType. mapRun claims the estimate, so the command need not call Takes
// for it.
func mapGrowth(estimate func(*module.MapCall) int) func(*Space, *Call) int64 {
	return func(s *Space, c *Call) int64 {
		m := s.mapCall(c)
		defer m.end()
		m.peeks, m.call.Reply = true, &m.dropped
		m.dropped.Reset()
		return int64(estimate(&m.call))
	}
}

// mapCall implements module.Maps for one call at a time. It shares the request and the buffers of a moduleCall.
type mapCall struct {
	*moduleCall
	call module.MapCall

	found, linked mapValue  // from Find and valueOf
	linkedKey     Key       // see Linked
	open          *mapValue // between Write and Close
	opened        opened
	isDraft       bool // opened is a draft
}

// mapCall prepares a mapCall in the same way as Space.moduleCall.
func (s *Space) mapCall(c *Call) *mapCall {
	in := s.storeOf(c).containers
	m := in.mapCall
	if m == nil || c.Job != nil {
		m = new(mapCall)
		m.call.Maps, m.found.m, m.linked.m = m, m, m
		if c.Job == nil {
			in.mapCall = m
		}
	}
	m.moduleCall = s.moduleCall(c)
	m.call.Request = &m.moduleCall.call.Request
	return m
}

// end drops the references to the call.
func (m *mapCall) end() {
	m.moduleCall.end()
	m.found.k, m.linked.k = nil, nil
}

// Find implements module.Maps.
func (m *mapCall) Find(key int, t *module.MapType) (module.MapValue, bool) {
	c := m.c
	if !m.peeks {
		m.s.reach(c, key)
	}
	k, it, found := &c.Keys[key], item{}, false
	if m.peeks || c.Cmd.Flags&Write != 0 {
		if it, found = m.s.find(c, k); found && !m.peeks {
			it.use(c)
		}
	} else {
		it, found = m.s.lookupRead(c, k)
	}
	if !found {
		it = item{}
	}
	return &m.found, m.found.init(k, it, t)
}

// valueOf returns the value of any key in the call's database. it is zero if the key does not exist. The result is nil
// if the key holds another type. It is valid until the next valueOf, and doesn't affect the value from Find.
func (m *mapCall) valueOf(k *Key, it item, t *module.MapType) module.MapValue {
	if !m.linked.init(k, it, t) {
		return nil
	}
	return &m.linked
}

// Pause implements module.Maps.
func (m *mapCall) Pause(work int) {
	if m.peeks {
		return
	}
	m.s.examined(m.c, work*copyWork)
	switch {
	case m.c.Job == nil || m.writing:
	case m.open != nil && m.s.store(m.open.k).containers.Visiting():
	case m.open != nil:
		m.opened.Rest(work) // this lets the job free the draft if it is dropped
	default:
		m.s.pause(m.c, work)
		m.findAgain()
	}
}

// TakesLong implements module.Maps.
func (m *mapCall) TakesLong() bool {
	if m.peeks || m.writing || m.open != nil || !m.c.stops || m.c.Job != nil {
		return false
	}
	if len(m.c.Keys) == 1 && m.found.k != nil && m.found.Exists() {
		return m.s.takesLong(m.c, jobFrom) // also undoes the hit that Find counted
	}
	m.c.long = true
	return true
}

// Scripted implements module.Maps.
func (m *mapCall) Scripted() bool { return m.c.scansAlike() }

// write is like moduleCall.write.
func (m *mapCall) write() {
	if m.c.Job != nil && !m.writing {
		m.s.ready(m.c)
		m.findAgain()
	}
	m.writing = true
}

// findAgain must be called after other calls have run or a key has changed, because items may have moved.
func (m *mapCall) findAgain() {
	m.found.stale, m.linked.stale = true, true
}

// mapEdit is the greatest change that a call has made to the map of one of its keys.
type mapEdit uint8

const (
	notEdited     mapEdit = iota
	editedInPlace         // the map takes as much memory as before
	resized
)

// mapValue implements module.MapValue.
type mapValue struct {
	m *mapCall
	k *Key
	t *module.MapType

	it     item      // zero if the key does not exist; use it through mapValue.item
	stored types.Map // aliases the stored value
	head   []byte    // the head in stored, or nil if it has to be looked up
	stale  bool      // it and stored must be found again
	edited bool      // beginEdit has notified the watcher

	detached types.Map // from Map, in a job
}

// init points v to a key, and reports whether the key is missing or holds the type t.
func (v *mapValue) init(k *Key, it item, t *module.MapType) bool {
	v.k, v.t, v.it, v.stale, v.edited = k, t, it, false, false
	if it.ok() && it.kind() != kindMap {
		return false
	}
	v.load()
	if !it.ok() {
		return true
	}
	var tag []byte
	tag, v.head = v.stored.Last()
	return len(tag) > 0 && module.MapNumber(tag[0]) == t.Number
}

// load opens the stored value.
func (v *mapValue) load() {
	if v.head = nil; v.it.ok() {
		st := v.it.d.st
		st.containers.OpenMap(&v.stored, st.value(v.it.s))
	} else {
		in := v.m.s.store(v.k).containers
		in.OpenMap(&v.stored, in.none[:0])
	}
}

// item returns the key's item, and brings stored up to date.
func (v *mapValue) item() item {
	if v.stale {
		v.findAgain()
	}
	return v.it
}

func (v *mapValue) findAgain() {
	var found bool
	if v.it, found = v.m.s.find(v.m.c, v.k); !found {
		v.it = item{}
	}
	v.stale = false
	v.load()
}

func (v *mapValue) Exists() bool { return v.item().ok() }
func (v *mapValue) Key() []byte  { return v.k.Bytes }

func (v *mapValue) Head() []byte {
	if v.Exists() && v.head == nil {
		v.head = module.Head(&v.stored)
	}
	return v.head
}

func (v *mapValue) Map() *types.Map {
	if v.item(); v.m.c.Job == nil {
		return &v.stored
	}
	v.detached = v.stored
	v.detached.Detach()
	return &v.detached
}

// beginEdit prepares stored for a change in place.
func (v *mapValue) beginEdit() *types.Map {
	if !v.edited {
		v.m.write()
		it := v.item()
		if it.change(); len(it.d.st.cuts) > 0 {
			v.load() // a cut may have noted a view in the value
		}
		v.m.s.changed(v.m.c, v.k)
		v.edited, v.k.edit = true, max(v.k.edit, editedInPlace)
	}
	v.item()
	return &v.stored
}

func (v *mapValue) EditHead() []byte {
	if m := v.beginEdit(); v.head == nil || m.Shared() {
		v.head = m.EditLast()
	}
	return v.head
}

func (v *mapValue) EditInPlace() bool {
	if it := v.item(); v.m.c.Job != nil || len(it.d.st.cuts) > 0 || v.stored.Shared() {
		return false
	}
	v.beginEdit()
	v.head = nil // it may move within its leaf
	return true
}

func (v *mapValue) Edit(k uint64, name []byte) []byte {
	if v.item(); !v.edited {
		if _, ok := v.stored.Get(k, name); !ok {
			return nil
		}
	}
	value, _ := v.beginEdit().Edit(k, name)
	v.head = nil // its leaf may have moved
	return value
}

func (v *mapValue) Write() *types.Map {
	m, it := v.m, v.item()
	if it.ok() {
		it.d.touchItem(it.pn, it.i)
	}
	m.s.open(&m.opened, v.k, it, kindMap)
	m.open, m.opened.event = v, noEvent
	result := m.opened.AsMap()
	if m.isDraft = m.c.Job != nil && !m.writing; m.isDraft {
		result.Draft()
	}
	if !it.ok() {
		v.t.Init(result)
	}
	return result
}

func (v *mapValue) Close() {
	m, o := v.m, &v.m.opened
	if m.isDraft {
		m.s.store(v.k).containers.ready(&o.Container)
		if v.findAgain(); v.it.ok() {
			v.it.d.touchItem(v.it.pn, v.it.i)
			old := v.it.container()
			o.it = v.it
			o.Merge(&old)
		}
	}
	m.open, m.writing, v.edited, v.k.edit = nil, true, false, resized
	m.s.closeWrite(m.c, v.k, o, 1)
	if m.findAgain(); v.t.NewDerived != nil && v.Exists() {
		v.it.derive()
		v.load()
	}
}

func (v *mapValue) Delete() {
	v.m.write()
	v.m.s.remove(v.m.c, v.k)
	v.m.findAgain()
	v.edited, v.k.edit = false, resized
}

var eventClasses = [...]EventClass{
	module.ModuleEvent: EventModule, module.ArrayEvent: EventArray, module.GenericEvent: EventGeneric,
}

func (v *mapValue) Event(class module.EventClass, name string) {
	v.m.s.event(v.m.c, v.k, eventClasses[class], name)
}

func (v *mapValue) Scan(read func(*module.Scan)) {
	v.m.s.scan(v.m.c, v.k, v.item(), read)
	v.m.findAgain()
}

func (v *mapValue) Derived() module.Derived {
	v.item()
	return v.stored.Derived()
}

func (v *mapValue) Derive() module.Derived {
	if v.item(); !v.stored.Large() {
		return v.t.NewDerived()
	}
	v.it.derive()
	v.load()
	return v.Derived()
}

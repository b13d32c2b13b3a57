// Package moduletest runs the commands of a module.MapType without package cache, so that the type's tests build
// quickly. It is stricter than the real keyspace: every pause moves all blocks and overwrites their old memory.
package moduletest

import (
	"bytes"
	"errors"
	"slices"

	"duva/cache/module"
	"duva/cache/types"
	"duva/persist/rdb"
	"duva/resp"
)

// Keyspace implements module.Maps.
type Keyspace struct {
	Request  module.Request // Do sets Args and Reply; a test may set the rest
	Proto    int8
	InScript bool
	Keys     []int    // positions of the keys among the arguments; the default is {1}
	Events   []string // "name key", for all calls so far
	Work     int      // reported to Pause so far

	memory  memory
	store   *types.Store
	values  map[string]*Value
	scratch []byte
}

// New returns an empty keyspace.
func New() *Keyspace {
	s := &Keyspace{Keys: []int{1}, values: map[string]*Value{}, memory: memory{nil}}
	s.store = types.NewStore(&s.memory, nil, nil)
	return s
}

// Do runs a command, and returns its encoded reply.
func (s *Keyspace) Do(run func(*module.MapCall), args ...string) string {
	s.Request.Args, s.Request.Reply = nil, &resp.Reply{Proto: s.Proto}
	if s.Request.Settings == nil {
		s.Request.Settings = module.DefaultSettings()
	}
	for _, arg := range args {
		s.Request.Args = append(s.Request.Args, []byte(arg))
	}
	run(&module.MapCall{Request: &s.Request, Maps: s})
	for s.store.Free(1000) {
	}
	return string(s.Request.Reply.Bytes())
}

// Find implements module.Maps.
func (s *Keyspace) Find(key int, t *module.MapType) (module.MapValue, bool) {
	return s.Named(string(s.Request.Args[s.Keys[key]]), t)
}

// Named is like Find for any key.
func (s *Keyspace) Named(name string, t *module.MapType) (*Value, bool) {
	v := s.values[name]
	if v == nil || !v.Exists() {
		v = &Value{s: s, key: name, t: t, m: s.store.Open(nil)}
		s.values[name] = v
	}
	return v, v.t == t
}

// Pause implements module.Maps.
func (s *Keyspace) Pause(work int) {
	slice := s.Work / module.SliceWork
	if s.Work += work; s.Work/module.SliceWork != slice && !s.store.Visiting() {
		for block := range s.memory {
			s.memory.Resize(uint32(block), len(s.memory[block]))
		}
	}
}

// Below implements module.Maps.
func (s *Keyspace) Below(int) bool { return false }

// TakesLong implements module.Maps.
func (s *Keyspace) TakesLong() bool { return false }

// Takes implements module.Maps.
func (s *Keyspace) Takes(int, int) bool { return true }

// Scripted implements module.Maps.
func (s *Keyspace) Scripted() bool { return s.InScript }

// Scratch implements module.Maps.
func (s *Keyspace) Scratch() *[]byte {
	s.scratch = s.scratch[:0]
	return &s.scratch
}

// Restore replaces a key with a value in Redis's form, and validates the result with the type's Check.
func (s *Keyspace) Restore(name string, t *module.MapType, m *rdb.Module) error {
	v := &Value{s: s, key: name, t: t, m: s.store.Open(nil)}
	b := builder{v: v}
	if err := t.Restore(&b, m.Version, module.FieldsOf(m), s.Pause); err != nil {
		return err
	}
	if b.duplicate {
		return errors.New("an entry was added twice")
	}
	if err := v.Check(); err != nil {
		panic("moduletest: Check rejects a value that Load accepted: " + err.Error())
	}
	s.values[name] = v
	return nil
}

type builder struct {
	v         *Value
	duplicate bool
}

func (b *builder) Add(k uint64, name, value []byte) {
	b.duplicate = !b.v.Map().Set(k, name, value) || b.duplicate
}

func (b *builder) SetHead(head []byte) {
	tag := b.v.t.Tag()
	b.Add(module.HeadKey, tag[:], head)
}

// Value implements module.MapValue.
type Value struct {
	s       *Keyspace
	key     string
	t       *module.MapType
	m       types.Container
	derived module.Derived
}

// Dump returns the value in Redis's form. alone is used as module.MapWriter.Alone.
func (v *Value) Dump(alone bool) *rdb.Module {
	m := &rdb.Module{Name: v.t.Name, Version: v.t.Version}
	v.t.Save(&module.MapWriter{Key: v.Key(), Alone: alone, Pause: v.s.Pause, Put: func(f rdb.ModuleField) {
		f.Bytes = bytes.Clone(f.Bytes)
		m.Fields = append(m.Fields, f)
	}}, v.Map())
	return m
}

// Check validates the value with its type's Check.
func (v *Value) Check() error { return v.t.Check(v.Map(), v.s.Pause) }

// Bytes returns the memory of the entries.
func (v *Value) Bytes() int { return len(v.m.Value()) + v.m.Bytes() }

// Settle finishes the background work of the derived state.
func (v *Value) Settle() {
	for v.derived != nil && v.derived.Advance(v.Map()) {
		v.s.Pause(module.SliceWork)
	}
}

// The remaining methods implement module.MapValue.

func (v *Value) Exists() bool            { return v.m.Len() > 0 }
func (v *Value) Key() []byte             { return []byte(v.key) }
func (v *Value) Map() *types.Map         { return v.m.AsMap() }
func (v *Value) EditHead() []byte        { return v.Map().EditLast() }
func (v *Value) EditInPlace() bool       { return !v.Map().Shared() }
func (v *Value) Derived() module.Derived { return v.derived }

func (v *Value) Head() []byte {
	if !v.Exists() {
		return nil
	}
	return module.Head(v.Map())
}

func (v *Value) Edit(k uint64, name []byte) []byte {
	value, _ := v.Map().Edit(k, name)
	return value
}

func (v *Value) Write() *types.Map {
	if !v.Exists() {
		v.t.Init(v.Map())
	}
	return v.Map()
}

func (v *Value) Close() {
	if !v.Exists() {
		v.derived = nil
	}
}

func (v *Value) Delete() {
	v.m.Clear()
	v.Close()
}

func (v *Value) Event(_ module.EventClass, name string) {
	v.s.Events = append(v.s.Events, name+" "+v.key)
}

func (v *Value) Scan(read func(*module.Scan)) {
	for _, arg := range v.s.Request.Args {
		spoil(arg)
	}
	read(&module.Scan{Map: v.Map(), Reply: v.s.Request.Reply, Pause: v.s.Pause, Send: v.s.Pause})
}

func (v *Value) Derive() module.Derived {
	if v.derived == nil {
		v.derived = v.t.NewDerived()
	}
	return v.derived
}

// memory implements types.Memory. Block 0 is unused.
type memory [][]byte

func (m *memory) Alloc(n int) uint32 {
	*m = append(*m, make([]byte, n))
	return uint32(len(*m) - 1)
}

func (m *memory) At(block uint32) []byte { return (*m)[block] }
func (m *memory) Free(block uint32)      { m.Resize(block, 0) }
func (m *memory) Swap(a, b uint32)       { (*m)[a], (*m)[b] = (*m)[b], (*m)[a] }

func (m *memory) Resize(block uint32, n int) {
	moved := make([]byte, n)
	copy(moved, (*m)[block])
	spoil((*m)[block])
	(*m)[block] = slices.Clip(moved)
}

// spoil overwrites memory that nobody may read any more.
func spoil(b []byte) {
	for i := range b {
		b[i] = 0xa5
	}
}

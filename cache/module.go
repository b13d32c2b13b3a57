package cache

import (
	"bytes"
	"fmt"
	"slices"

	"duva/cache/json"
	"duva/cache/module"
	"duva/persist/rdb"
	"duva/resp"
)

// moduleNumber returns the index of the named type in moduleTypes, or -1.
func moduleNumber(name string) int {
	return slices.IndexFunc(moduleTypes, func(t *module.Type) bool { return t.Name == name })
}

// LoadsModule reports whether the cache supports the named module type. It can be used as rdb.Options.Modules.
func LoadsModule(name string) bool { return moduleNumber(name) >= 0 }

// moduleNumber returns a kindModule value's index in moduleTypes.
func (it item) moduleNumber() int {
	if it.d.st.compressed(it.s) {
		return slices.Index(moduleTypes, json.Type)
	}
	return int(it.from(0)[0])
}

// from returns a kindModule value's stored bytes, starting at offset. If the value has copy-on-write patches (see
// patch.go), the result stops at the end of the piece that contains offset.
func (it item) from(offset int) []byte {
	if b := it.patched(); b != nil {
		return b.piece(offset / pieceBytes)[offset%pieceBytes:]
	}
	return it.d.st.value(it.s)[offset:]
}

// holds reports whether the value has module type t.
func (it item) holds(t *module.Type) bool {
	return it.kind() == kindModule && moduleTypes[it.moduleNumber()] == t
}

// moduleBytes returns the value's bytes, and reports whether it has module type t. The bytes are valid until the next
// change.
func (it item) moduleBytes(t *module.Type) ([]byte, bool) {
	if it.kind() != kindModule || it.patched() != nil && !it.holds(t) { // don't join the pieces of another type's value
		return nil, false
	}
	if b := it.d.st.value(it.s); moduleTypes[b[0]] == t {
		return b[1:], true
	}
	return nil, false
}

// dumpModule returns a stored value's RDB representation, which aliases stored.
func dumpModule(stored []byte) *rdb.Module { return moduleTypes[stored[0]].Dump(stored[1:]) }

// restoreModule is the inverse of dumpModule. The result does not alias m. pause is used as module.Reader.Pause.
func restoreModule(m *rdb.Module, pause func(work int)) (stored []byte, err error) {
	n := moduleNumber(m.Name)
	if n < 0 {
		return nil, fmt.Errorf("%v of the type %s: %w", rdb.TypeModule, m.Name, rdb.ErrType)
	}
	return moduleTypes[n].Restore([]byte{byte(n)}, m, pause)
}

// OwnForm converts a module value to a form that RESTORE accepts at level 4 and above.
func OwnForm(m *rdb.Module) (*rdb.Module, error) {
	if m.Name != json.Type.Name || m.Version != json.CBORVersion {
		return m, nil
	}
	stored, err := restoreModule(m, nil)
	if err != nil {
		return nil, err
	}
	return dumpModule(stored), nil
}

// holdsCBOR reports whether a DUMP payload holds a JSON document in the format of Redis 8.8.
func holdsCBOR(payload []byte) bool { return bytes.HasPrefix(payload, cborHead) }

// cborHead is the prefix of a CBOR payload: the RDB type, and nine bytes that encode the module's name and version.
var cborHead = new(rdb.Encoder).AppendModulePayload(nil,
	&rdb.Module{Name: json.Type.Name, Version: json.CBORVersion})[:10]

// parseModule decodes the DUMP payload of a module value.
func (m *containers) parseModule(c *Call, payload []byte) (value, error) {
	var pause func(int)
	if m.job != nil {
		pause = m.job.did
	}
	r, err := rdb.NewPayloadReader(payload, c.longestUnpacked(), rdb.Options{Modules: LoadsModule, Rest: m.restRead})
	if err != nil {
		return value{}, err
	}
	item, err := r.Next()
	if err == nil {
		_, err = r.Next() // read the end of the payload
	}
	if err != nil {
		return value{}, err
	}
	stored, err := restoreModule(item.Module, pause)
	if err != nil {
		return value{}, &rdb.Error{Err: fmt.Errorf("%w: %w", rdb.ErrModule, err)}
	}
	return moduleValue(stored), nil
}

// moduleValue wraps the bytes of a kindModule value. If stored is at least resp.OwnedBytes long, the cache may keep it
// without copying, so nobody may modify it afterwards. Types that commands edit in place are always copied, because
// edits to shared memory would accumulate as patches.
func moduleValue(stored []byte) value {
	return value{
		b: stored, flags: uint32(kindModule), keep: len(stored) >= resp.OwnedBytes && moduleTypes[stored[0]].Parsed,
	}
}

// moduleRun adapts a module's command function to Command.Run.
func moduleRun(run func(*module.Call)) func(*Space, *Call) {
	return func(s *Space, c *Call) {
		if c.bounded() && !s.claimGrowth(c) {
			return
		}
		m, from := s.moduleCall(c), c.Reply.Mark()
		run(&m.call)
		m.end()
		c.settleClaim(from)
	}
}

// claimGrowth claims memory for the growth of a value that is edited in place, such as a Bloom filter, and reports
// whether the claim fits. Other module commands claim their own memory.
func (s *Space) claimGrowth(c *Call) bool {
	if c.Cmd.growth == nil || c.Cmd.Group == "json" {
		return true
	}
	bytes := c.Cmd.growth(s, c)
	if bytes == 0 || bytes > maxStringBytes { // above maxStringBytes, the command will fail
		return true
	}
	it, found := s.find(c, &c.Keys[0])
	if !found {
		return c.needs(0, int(bytes))
	}
	return c.lengthens(it, it.length()+int(bytes))
}

// settleClaim replaces the reply of a module or stream command with an error if the command exceeded its memory bound.
// The argument from marks the start of that reply.
func (c *Call) settleClaim(from resp.Mark) {
	if !c.fits() && !c.long {
		c.Reply.Truncate(from)
		c.refuse()
	}
}

// moduleGrowth adapts a module's estimate function to Command.growth. estimate returns the bytes that a call adds, not
// counting its arguments. It may read values, and any reply that it writes is discarded.
func moduleGrowth(estimate func(*module.Call) int) func(*Space, *Call) int64 {
	return func(s *Space, c *Call) int64 {
		m := s.moduleCall(c)
		defer m.end()
		m.peeks, m.call.Reply = true, &m.dropped
		m.dropped.Reset()
		return int64(estimate(&m.call))
	}
}

// moduleCall implements module.Keyspace for one call at a time.
type moduleCall struct {
	call module.Call
	s    *Space
	c    *Call

	peeks   bool // the call is only estimating its growth, so accesses are not recorded
	writing bool // the call has started to change keys, so it can't pause
	value   openedValue

	scratch, stored []byte
	workspaces      []module.Workspace // indexed like moduleTypes
	dropped         resp.Reply
}

// moduleCall prepares the store's reusable moduleCall for c. A job (a call that runs in slices) gets its own, because
// other calls run while it is paused.
func (s *Space) moduleCall(c *Call) *moduleCall {
	st := s.storeOf(c)
	m := &st.module
	if c.Job != nil {
		m = new(moduleCall)
	}
	r := &m.call.Request // a literal would be built on the stack, and copying it stalls the CPU
	r.Args, r.Reply, r.Now, r.Seed, r.Settings = c.Args, c.Reply, c.Now, c.chance(), st.settings()
	m.call.Keyspace = m
	m.s, m.c, m.peeks, m.writing = s, c, false, false
	return m
}

const keptWorkspace = 256 << 10

// end drops the references to the call, and any buffers that have grown large.
func (m *moduleCall) end() {
	m.call.Args, m.call.Reply, m.c, m.value = nil, nil, nil, openedValue{}
	if cap(m.scratch) > keptRun {
		m.scratch = nil
	}
	for i, w := range m.workspaces {
		if w != nil && w.Held() > keptWorkspace {
			m.workspaces[i] = nil
		}
	}
}

// Below implements module.Keyspace.
func (m *moduleCall) Below(level int) bool { return m.c.Below(level) }

// Find implements module.Keyspace.
func (m *moduleCall) Find(key int, t *module.Type) (module.Value, bool) {
	c := m.c
	k, it, found := &c.Keys[key], item{}, false
	if m.peeks || c.Cmd.Flags&Write != 0 {
		if it, found = m.s.find(c, k); found && !m.peeks {
			it.use(c)
		}
	} else {
		it, found = m.s.lookupRead(c, k)
	}
	if found && !it.holds(t) {
		return nil, false
	}
	m.value = openedValue{m: m, k: k, t: t, it: it}
	return &m.value, true
}

// Event implements module.Keyspace.
func (m *moduleCall) Event(key int, name string) { m.s.event(m.c, &m.c.Keys[key], EventModule, name) }

// Pause implements module.Keyspace.
func (m *moduleCall) Pause(work int) {
	if m.peeks {
		return
	}
	m.s.examined(m.c, work*copyWork)
	m.rest(work)
}

// rest yields to other calls if this call is a job that has done enough work and has not changed anything yet.
func (m *moduleCall) rest(work int) {
	if m.c.Job != nil && !m.writing {
		m.s.pause(m.c, work)
		m.value.findAgain()
	}
}

// TakesLong implements module.Keyspace.
func (m *moduleCall) TakesLong() bool {
	c := m.c
	if m.peeks || m.writing || !c.stops || c.Job != nil {
		return false
	}
	if len(c.Keys) == 1 && m.value.Exists() {
		return m.s.takesLong(c, jobFrom) // also undoes the hit that Find counted
	}
	c.long = true
	return true
}

// Takes implements module.Keyspace.
func (m *moduleCall) Takes(working, kept int) bool { return m.peeks || m.c.takes(working, kept) }

// Workspace implements module.Keyspace.
func (m *moduleCall) Workspace(t *module.Type) module.Workspace {
	if m.workspaces == nil {
		m.workspaces = make([]module.Workspace, len(moduleTypes))
	}
	w := &m.workspaces[slices.Index(moduleTypes, t)]
	if *w == nil {
		*w = t.NewWorkspace()
	}
	return *w
}

// Scratch implements module.Keyspace.
func (m *moduleCall) Scratch() *[]byte {
	m.scratch = m.scratch[:0]
	return &m.scratch
}

// write must be called before a change. If the call is a job that started before its transaction, write waits for the
// transaction to begin.
func (m *moduleCall) write() {
	if m.c.Job != nil && !m.writing {
		m.s.ready(m.c)
		m.value.findAgain()
	}
	m.writing = true
}

// openedValue implements module.Value. Its offsets exclude the leading type byte.
type openedValue struct {
	m      *moduleCall
	k      *Key
	t      *module.Type
	it     item // zero if the key does not exist
	edited bool // Edit has notified the watcher
}

// findAgain must be called after other calls have run or the key was created, because the item may have moved.
func (v *openedValue) findAgain() {
	if v.k != nil {
		v.it, _ = v.m.s.find(v.m.c, v.k)
	}
}

func (v *openedValue) Exists() bool { return v.it.ok() }

func (v *openedValue) Len() int {
	if !v.it.ok() {
		return 0
	}
	return v.it.length() - 1
}

func (v *openedValue) Bytes() []byte {
	if !v.it.ok() {
		return nil
	}
	b, _ := v.it.moduleBytes(v.t)
	if v.m.c.Job != nil && v.it.shared() == nil { // a value stored in a record may move when other calls run
		return bytes.Clone(b)
	}
	return slices.Clip(b)
}

func (v *openedValue) At(offset int) []byte { return v.it.from(offset + 1) }

func (v *openedValue) Edit(offset int) []byte {
	if !v.edited {
		v.m.write()
		v.it.change() // a snapshot may be sharing the value
		v.m.s.changed(v.m.c, v.k)
		v.edited = true
	}
	st := v.it.d.st
	if st.compressed(v.it.s) {
		v.it.makeEditable()
		v.it.endEdit()
	} else if warm := v.it.rawWarm(); warm != nil {
		st.compression.warm.use(warm)
	}
	if v.it.s.meta&metaBlob == 0 {
		return st.value(v.it.s)[offset+1:]
	}
	return st.writable(st.valueBlob(v.it.s), offset+1)
}

func (v *openedValue) Set(b []byte) { v.store(b, len(b)) }

func (v *openedValue) Extend(length int) {
	if v.m.write(); !v.it.ok() || length > v.Len() {
		v.store(v.Bytes(), length)
	}
}

// store sets the value to b, padded with zeros to length.
func (v *openedValue) store(b []byte, length int) {
	m := v.m
	result := value{flags: uint32(kindModule), own: 1+length >= resp.OwnedBytes}
	if result.own {
		result.b = make([]byte, 1+length)
	} else {
		m.stored = extend(slices.Grow(m.stored[:0], 1+length)[:1+len(b)], 1+length)
		result.b = m.stored
	}
	result.b[0] = byte(slices.Index(moduleTypes, v.t))
	for at := 0; at < len(b); {
		n := copy(result.b[1+at:], b[at:min(at+pieceBytes, len(b))])
		if at += n; n == pieceBytes {
			m.rest(jobWork / 8)
		}
	}
	m.write()
	m.s.examined(m.c, length/bytesPerWork)
	if !v.it.ok() {
		m.s.put(m.c, m.c.DB, v.k, result, 0)
		v.findAgain()
		return
	}
	v.it.change()
	edits := v.it.d.st.compression != nil && v.t == json.Type
	if edits {
		v.it.beginEdit()
	}
	v.it.d.setValue(v.it.pn, v.it.i, v.k.Bytes, result)
	if edits {
		v.it.endEdit()
	}
	m.s.changed(m.c, v.k)
}

func (v *openedValue) Delete() {
	v.m.write()
	v.m.s.remove(v.m.c, v.k)
	v.it, v.edited = item{}, false
}

func (v *openedValue) Reply(from, to int) { v.it.appendRange(v.m.call.Reply, from+1, to+1) }

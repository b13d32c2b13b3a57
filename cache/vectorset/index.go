package vectorset

import (
	"unsafe"

	"duva/cache/module"
	"duva/cache/types"
	"duva/cache/vector"
)

// index is a set's derived state.
type index struct {
	*sketches // nil while the set is small
}

// sketches narrows down the slots that a search must compare.
type sketches struct {
	engine  *vector.Index
	covered int // engine has the slots below this one

	// changed is a ring of the slots whose vectors changed last, for the searches that were paused meanwhile.
	changed [1024]uint32
	changes int

	set       set // during a call to engine
	load      vector.Loader
	direction []float32
	spare     *search // the memory of the last search
}

// nanosPerWork converts the work that package vector reports to the units of module.Pause.
const nanosPerWork = 50

// plainWork returns the cost of comparing a query with n records.
func (h *header) plainWork(n int) int { return 1 + n*(h.recordBytes()+64)/(4*bytesPerWork) }

// indexFrom is the cost of a plain scan from which a set gets an index. The set keeps it down to half of that.
const indexFrom = module.SliceWork / 4

func (h *header) needsIndex() bool { return h.plainWork(h.count) >= indexFrom }

// partitionFrom is early enough for searches with a third of the default EF.
var partitionFrom = vector.SkipsFrom(defaultEffort / 3)

// indexingWork and indexBytes estimate the time and memory that the index needs for one element. The real figures
// differ between replicas, so they must not count against a script's budget or a log entry's memory.

func (h *header) indexingWork() int {
	if !h.needsIndex() {
		return 0
	}
	return 400 + h.dim/2
}

func (h *header) indexBytes() int { return h.dim/4 + 64 }

// indexOf returns the sketches of an existing value with the given header, or nil if it has none and needs none.
func indexOf(v module.MapValue, h *header) *sketches {
	if h.needsIndex() {
		return v.Derive().(*index).adapt(h)
	}
	if x, ok := v.Derived().(*index); ok {
		return x.adapt(h)
	}
	return nil
}

// adapt creates or drops the sketches if the set's size calls for it, and returns them.
func (x *index) adapt(h *header) *sketches {
	switch {
	case x.sketches == nil && h.needsIndex():
		k := &sketches{
			engine:    vector.NewIndex(vector.Spec{Dim: h.dim, Metric: vector.Cosine, PartitionFrom: partitionFrom}),
			direction: make([]float32, h.dim),
		}
		k.load = func(slot uint32, dst []float32) bool {
			k.set.direction(dst, k.set.record(int(slot)))
			return true
		}
		x.sketches = k
	case h.plainWork(h.count) < indexFrom/2:
		x.sketches = nil
	}
	return x.sketches
}

// Bytes implements module.Derived.
func (x *index) Bytes() int {
	if x.sketches == nil {
		return int(unsafe.Sizeof(*x))
	}
	const bytesPerDim = 32 // of direction and spare, at most
	return int(unsafe.Sizeof(*x.sketches)) + x.engine.Bytes() + bytesPerDim*len(x.direction)
}

// Advance implements module.Derived.
func (x *index) Advance(m *types.Map) (more bool) {
	s := open(m)
	k := x.adapt(&s.header)
	if k == nil {
		return false
	}
	k.set = s
	return k.catchUp(module.SliceWork)
}

// catchUp spends some work on slots that the engine lacks, and then on its cells. It reports whether more remains.
func (k *sketches) catchUp(work int) (more bool) {
	for nanos := work * nanosPerWork; nanos > 0; nanos -= lookupWork * nanosPerWork {
		switch {
		case k.covered < k.set.count:
			k.load(uint32(k.covered), k.direction)
			nanos -= k.engine.Restore(uint32(k.covered), k.direction, k.load)
			k.covered++
		case k.engine.Untidy():
			nanos -= k.engine.Tidy(k.load)
		default:
			return false
		}
	}
	return true
}

func (k *sketches) noteChange(slot int) {
	k.changed[k.changes%len(k.changed)] = uint32(slot)
	k.changes++
}

// stored must be called after a vector has been written to a new or existing slot.
func (k *sketches) stored(m *types.Map, slot int) {
	k.set = open(m)
	if slot <= k.covered {
		k.noteChange(slot)
		k.load(uint32(slot), k.direction)
		k.engine.Set(uint32(slot), k.direction, k.load)
		k.covered = max(k.covered, slot+1)
	}
	k.catchUp(module.SliceWork / 10) // so that a stream of writes can't outrun Advance
}

// removing must be called before the element in a slot is removed.
func (k *sketches) removing(m *types.Map, slot int) {
	k.set = open(m)
	k.noteChange(slot)
	k.engine.Delete(uint32(slot), k.load)
}

// removed must be called afterwards, when the last element has moved to that slot.
func (k *sketches) removed(m *types.Map, slot int) {
	switch last := open(m).count; {
	case last < k.covered:
		if k.covered = last; slot != last {
			k.noteChange(last)
			k.engine.Renumber(uint32(last), uint32(slot))
		}
	case slot < k.covered:
		k.stored(m, slot)
	}
}

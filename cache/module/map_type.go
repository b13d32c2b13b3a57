package module

import (
	"duva/cache/types"
	"duva/persist/rdb"
)

// MapType is a value type whose values grow without limit, such as a time series. A value is a [types.Map] that ends
// with its head: an entry with the key HeadKey, whose name identifies the type. The type chooses the head's content and
// all other entries, whose keys must be below HeadKey.
//
// The entries are a stored format: see "Exact encoding" in the package comment.
type MapType struct {
	Name    string // shown by TYPE; also the module's name in an RDB file, unless the type is the array
	Version int    // encoding version of the fields that Save writes; at most 1023

	Number MapNumber
	Layout byte // version of the entries' layout, from 1

	// Save writes a value in Redis's form. m does not change while Save is paused. Save must call w.Pause regularly,
	// because only a pause lets other calls run and passes the fields on.
	Save func(w *MapWriter, m *types.Map)

	// SlowSave reports whether Save would take seconds. A save that nobody has asked for, such as the one at shutdown,
	// then uses the exact encoding, and so does DUMP in a script. It may be nil.
	SlowSave func(m *types.Map) bool

	// SaveBytes estimates the peak working memory of Save. It may be nil if that does not grow with the value.
	SaveBytes func(m *types.Map) int

	// Load converts a value from Redis's form. It may run outside any shard. The fields come from a client or a file, so
	// Load must validate the version and everything that the commands rely on, and must not allocate more memory than
	// the fields that it has read justify. A loop over a count from a field must stop when r.Failed is true. A string is
	// valid until the next field is read.
	Load func(b Builder, r *Reader) error

	// Check validates the entries of an exact encoding, which may be damaged or forged. It must reject any value that
	// would make a command or Save panic or loop. The head exists and has the type's Number and Layout.
	Check func(m *types.Map, pause Pause) error

	// Copied removes whatever COPY omits from a new copy. It may be nil.
	Copied func(m *types.Map)

	// NewDerived creates the state for MapValue.Derive. It may be nil if the commands don't use that.
	NewDerived func() Derived
}

// MapNumber identifies a MapType in memory and in files.
type MapNumber byte

// The numbers are stored, so they must never change.
const (
	ArrayNumber MapNumber = 1 + iota
	TimeSeriesNumber
	VectorSetNumber
)

// Pause reports work done, in the units of Keyspace.Pause, and may let other calls run. Blocks move meanwhile, so it
// invalidates all slices that a map has returned. Inside a callback of a map's method, it only counts the work.
type Pause func(work int)

// SliceWork is the work that fits in one time slice, which is about 0.2 ms.
const SliceWork = 4_000

// Builder receives the entries of a value that is being loaded. It copies its arguments.
type Builder interface {
	// Add adds an entry. Any order works, and ascending order is fastest. A duplicate makes the load fail.
	Add(k uint64, name, value []byte)

	// SetHead sets the head. It must be called exactly once, after the last Add.
	SetHead(head []byte)
}

// Derived is state that a type computes from one value, such as an index. It is neither replicated nor saved, so it
// must not affect a write or any reply to a logged script. The keyspace drops it when the value is deleted or replaced,
// and may replace it with a new one at any Close. A value of up to about 1 KiB keeps none between calls. Commands
// that change the value must keep it up to date.
type Derived interface {
	// Bytes returns the memory to count. It is called after each use, so it must take constant time.
	Bytes() int

	// Advance does about SliceWork of background work, and reports whether more remains. After a call has used the
	// state, the shard calls Advance between commands until it returns false. It must not modify or retain m.
	Advance(m *types.Map) (more bool)
}

// HeadKey is the key of a value's head.
const HeadKey = rdb.LastKey

// Tag returns the name of the head in the type's values.
func (t *MapType) Tag() [2]byte { return [2]byte{byte(t.Number), t.Layout} }

// Init adds an empty head to an empty map.
func (t *MapType) Init(m *types.Map) {
	tag := t.Tag()
	m.Set(HeadKey, tag[:], nil)
}

// Head returns a value's head. It needs no search. Use [types.Map.EditLast] to modify it in place.
func Head(m *types.Map) []byte {
	_, head := m.Last()
	return head
}

// SetHead replaces a value's head. head may alias the old one.
func SetHead(m *types.Map, head []byte) {
	name, _ := m.Last()
	tag := [2]byte(name)
	m.Set(HeadKey, tag[:], head)
}

// Entries returns the number of entries before the head. Their ranks start at 0.
func Entries(m *types.Map) int { return max(m.Len()-1, 0) }

// Walk calls visit for n entries, starting at rank and going forward or back, until it returns false. It pauses between
// entries, after the work that visit has reported. It returns false if visit did.
func Walk(m *types.Map, rank, n int, back bool, pause Pause,
	visit func(k uint64, name, value []byte) (work int, more bool),
) bool {
	for more := true; n > 0; {
		visited, done := 0, 0
		m.Each(rank, n, back, func(k uint64, name, value []byte) bool {
			var work int
			work, more = visit(k, name, value)
			visited, done = visited+1, done+max(work, 1)
			return more && done < SliceWork/4
		})
		if pause(done); !more {
			return false
		}
		if n -= visited; back {
			rank -= visited
		} else {
			rank += visited
		}
	}
	return true
}

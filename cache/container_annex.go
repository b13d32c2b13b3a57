package cache

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"duva/cache/types"
)

// annexBytes is the approximate size at which a container moves into its own arena (an annex). It limits how much
// RENAME has to copy between shard actors. A lower value would waste more memory, because each annex has about 300 KiB
// of free cells.
const annexBytes = 4 << 20

// annexes holds a store's annexes, and implements types.Annexes. Only a keyspace with several owners (shard actors)
// uses annexes.
type annexes struct {
	home    *containers
	changed []*annex // annexes modified since the last settle, without duplicates
	total   footprint
	all     []*annex
	lastID  uint32
}

// annex is a per-container arena: a store without keys that holds the blocks of a single container. RENAME can hand it
// to another owner without copying.
type annex struct {
	containers // used only to allocate blocks
	owner      *annexes
	id         uint32    // unique among the annexes that its owner has had; never 0
	counted    footprint // this annex's contribution to annexes.total
	changed    bool
}

// footprint describes the memory of one or more annexes. A store may have thousands, so it keeps a running total.
type footprint struct {
	allocated, spare, used, blobBytes, tables int // bytes
	chunks, blobs                             int
	exhausted                                 int // number of annexes that must not grow
	overdrawn                                 int // number of annexes so far over their limit that a load must stop

	compressed CompressionStats
}

// add adds o to f, or subtracts it if sign is -1.
func (f *footprint) add(o footprint, sign int) {
	f.allocated += sign * o.allocated
	f.spare += sign * o.spare
	f.used += sign * o.used
	f.blobBytes += sign * o.blobBytes
	f.tables += sign * o.tables
	f.chunks += sign * o.chunks
	f.blobs += sign * o.blobs
	f.exhausted += sign * o.exhausted
	f.overdrawn += sign * o.overdrawn
	f.compressed.Values += sign * o.compressed.Values
	f.compressed.Raw += sign * o.compressed.Raw
	f.compressed.Stored += sign * o.compressed.Stored
}

// annexed returns the footprint of the store's annexes as of the end of the last call.
func (st *store) annexed() *footprint { return &st.containers.annexes.total }

// New implements types.Annexes.
func (x *annexes) New() types.Memory {
	a := new(annex)
	a.annex = a
	x.add(a)
	a.st = &store{containers: &a.containers, recycler: x.home.st.recycler}
	a.st.slabs.Init(a.st.recordMoved)
	a.st.slabs.SetDense(true) // makes the annex grow in small steps
	return a
}

func (x *annexes) add(a *annex) {
	x.lastID = max(x.lastID+1, 1)
	a.owner, a.id = x, x.lastID
	x.all = append(x.all, a)
}

func (x *annexes) remove(a *annex) {
	x.all = slices.DeleteFunc(x.all, func(other *annex) bool { return other == a })
}

// Bytes implements types.Annexes.
func (x *annexes) Bytes(m types.Memory) int {
	blocks := blocksOf(m)
	return blocks.st.slabs.Used + blocks.st.blobBytes + blocks.leaves.raw - blocks.leaves.stored
}

// Take implements types.Annexes for a block that is a blob.
func (x *annexes) Take(to, from types.Memory, block uint32) uint32 {
	source := blocksOf(from)
	cell := source.st.slabs.At(*source.cells.at(block - 1))
	if binary.LittleEndian.Uint32(cell[4:])&^blockTried != blockMark {
		return 0
	}
	b := source.st.blobs.at(binary.LittleEndian.Uint32(cell[blockHeader:]))
	target, taken := blocksOf(to), to.Alloc(4) // 4 bytes for the blob's number
	cell = target.st.slabs.At(*target.cells.at(taken - 1))
	binary.LittleEndian.PutUint32(cell[4:], blockMark)
	binary.LittleEndian.PutUint32(cell[blockHeader:], target.st.newBlob(*b))
	source.st.blobBytes -= b.memory()
	*b = blob{}
	if a, ok := from.(*annex); ok {
		a.change()
	}
	return taken
}

// blocksOf returns the containers value behind m, which is either a store's or an annex's.
func blocksOf(m types.Memory) *containers {
	if a, ok := m.(*annex); ok {
		return &a.containers
	}
	return m.(*containers)
}

// Alloc implements types.Memory.
func (a *annex) Alloc(n int) uint32 { return a.change().Alloc(n) }

// Resize implements types.Memory.
func (a *annex) Resize(block uint32, n int) { a.change().Resize(block, n) }

// Free implements types.Memory.
func (a *annex) Free(block uint32) { a.change().Free(block) }

// change marks the annex as needing to be settled, and returns its blocks.
func (a *annex) change() *containers {
	if !a.changed {
		a.changed = true
		a.owner.changed = append(a.owner.changed, a)
	}
	return &a.containers
}

// settle frees the cells that the annexes have released, drops empty annexes, and updates the total.
func (x *annexes) settle() {
	for _, a := range x.changed {
		x.total.add(a.counted, -1)
		a.settle(x.home.st)
		if a.cells.live > 0 {
			x.total.add(a.counted, 1)
		} else {
			x.home.st.dropped += uint64(a.counted.allocated)
			x.home.DropAnnex(a)
			x.remove(a)
		}
	}
	clear(x.changed)
	x.changed = x.changed[:0]
}

// settle frees released cells and measures the annex. It transfers the annex's counters to home, the store that owns
// it.
func (a *annex) settle(home *store) {
	st, slabs := a.st, &a.st.slabs
	from := min(slabs.Density.From, home.slabs.Density.From)
	slabs.Density = home.slabs.Density
	slabs.Density.From = from
	slabs.Settle()
	slabs.LimitSpare(slabs.Used / 8)
	st.recycle()
	home.dropped += st.dropped + slabs.Dropped
	home.slabs.Moved += slabs.Moved
	st.dropped, slabs.Dropped, slabs.Moved, a.changed = 0, 0, 0, false
	chunks, spare := slabs.Chunks()
	a.counted = footprint{allocated: slabs.Allocated, spare: spare, used: slabs.Used, blobBytes: st.blobBytes,
		tables: st.tableBytes() + int(unsafe.Sizeof(*a)+unsafe.Sizeof(*st)),
		chunks: chunks, blobs: st.blobs.live, exhausted: int(oneIf(slabs.Exhausted())),
		overdrawn: int(oneIf(st.chunksOverdrawn())), compressed: a.leaves.stats()}
}

// adopt takes over an annex from another store.
func (x *annexes) adopt(a *annex) {
	old := a.owner
	old.total.add(a.counted, -1)
	old.changed = slices.DeleteFunc(old.changed, func(other *annex) bool { return other == a })
	old.remove(a)
	x.add(a)
	a.counted, a.changed = footprint{}, false
	if a.leaves.values > 0 {
		x.home.UseCompressor(leafCompressor{})
	}
	a.st.recycler = x.home.st.recycler
	a.change()
}

// handOver moves a key's large container to another store. It returns the value to store there, which is valid until
// the next call to containers.begin. The caller must call dict.touchItem before, and item.disown afterwards.
func (it item) handOver(k *Key, to *store) []byte {
	st := it.d.st
	// A job (a long call that runs in slices) may have built unpublished changes to the container. Normally, such a job
	// lists this key's hash. But if any of the job's keys has changed, the container may have been renamed from it, so
	// assume that the job refers to the container.
	drafts := slices.ContainsFunc(st.jobs, func(j *Job) bool {
		return j.built && (j.changed.Load() || j.hashes[k.Hash])
	})
	v := st.containers.begin(st.value(it.s))
	it.row().open(&v)
	if a, ok := v.MoveTo(to.containers.Store, drafts).(*annex); ok {
		to.containers.annexes.adopt(a)
	}
	return v.Value()
}
